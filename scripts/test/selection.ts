/** Turns the arguments of `npm test` into the stages to run. */
import { suiteOf, suites } from "../../test/suites.ts"
import { type RuntimeName, runtimeNames } from "../runtimes.ts"
import { allPlan, ciPlan, type Stage, stagesOn } from "./plans.ts"

export interface TestSelection {
  /** The files that match the paths, or all files. */
  readonly files: ReadonlyArray<string>
  readonly stages: ReadonlyArray<Stage>
  /** Whether `--runtime` was given, so that no other runtime may take Node's place. */
  readonly hasRuntime: boolean
  /** The remaining options, which go to vitest. */
  readonly options: ReadonlyArray<string>
}

export class InvalidTestArguments extends Error {}

/** Removes `--name value` or `--name=value` from `args`, and returns the value. */
const takeFlag = <A extends string>(args: Array<string>, name: string, values: ReadonlyArray<A>): A | undefined => {
  const at = args.findIndex((arg) => arg === name || arg.startsWith(`${name}=`))
  if (at < 0) return undefined
  const given = args[at] === name ? args.splice(at, 2)[1] : args.splice(at, 1)[0]!.slice(name.length + 1)
  const value = values.find((one) => one === given)
  if (value === undefined) throw new InvalidTestArguments(`${name} must be one of: ${values.join(", ")}`)
  return value
}

const matches = (file: string, path: string): boolean => file.includes(path.replaceAll("\\", "/").replace(/^\.\//, ""))

export const selectTests = (given: ReadonlyArray<string>, allFiles: ReadonlyArray<string>): TestSelection => {
  const args = [...given]
  const chosenSuite = takeFlag(args, "--suite", [...suites, "ci", "all"])
  const runtime = takeFlag(args, "--runtime", [...runtimeNames, "all"])
  const firstOption = args.findIndex((arg) => arg.startsWith("-"))
  const [paths, options] = firstOption < 0 ? [args, []] : [args.slice(0, firstOption), args.slice(firstOption)]
  const unmatched = paths.find((path) => !allFiles.some((file) => matches(file, path)))
  if (unmatched !== undefined) throw new InvalidTestArguments(`no test file has "${unmatched}" in its path`)
  const files = allFiles.filter((file) => paths.length === 0 || paths.some((path) => matches(file, path)))

  const stagesOf = (): ReadonlyArray<Stage> => {
    if (chosenSuite === "ci") {
      if (runtime !== undefined) throw new InvalidTestArguments("--suite ci chooses its own runtimes")
      return ciPlan(files)
    }
    if (chosenSuite === "all" && runtime === undefined && paths.length === 0) return allPlan(files)
    const isPlain = chosenSuite === undefined && paths.length === 0
    const suite = isPlain ? "quick" : chosenSuite ?? "all"
    const runtimes: ReadonlyArray<RuntimeName> = runtime === "all" || (runtime === undefined && chosenSuite === "all")
      ? runtimeNames
      : [runtime ?? "node"]
    const inSuite = files.filter((file) => suite === "all" || suiteOf(file) === suite)
    return runtimes.flatMap((name) => stagesOn(name, inSuite).map((stage) => ({ ...stage, hasOneVariant: isPlain })))
  }
  return { files, stages: stagesOf(), hasRuntime: runtime !== undefined && runtime !== "all", options }
}
