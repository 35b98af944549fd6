// `node scripts/test.ts COMMAND [PATH …] [OPTION …]` runs tests. Paths select the test files that contain them, and options
// go to vitest. The last line is `N passed, N failed`, with `, N skipped` if there are any.
//   quick             the quick suite, or the selected files of any suite; this is `npm test`
//   long, real        that suite
//   ci                the tests that `.ci/run` adds to `npm test`
//   all               all suites and the simulations, or the selected files on all runtimes
//   node, deno, bun   all suites on that runtime
import process from "node:process"
import { suiteOf, suites, testFiles } from "../test/suites.ts"
import { toolRuntime } from "./run.ts"
import { runtimeNames } from "./runtimes.ts"
import { allPlan, ciPlan, type Stage, stagesOn, withoutNode } from "./test/plans.ts"
import type { Result } from "./test/result.ts"
import { runSimulation, runTests } from "./test/stages.ts"

const stop = (message: string): never => {
  console.error(`test: ${message}`)
  return process.exit(2)
}

const [command = "", ...args] = process.argv.slice(2)
const firstOption = args.findIndex((arg) => arg.startsWith("-"))
const [paths, options] = firstOption < 0 ? [args, []] : [args.slice(0, firstOption), args.slice(firstOption)]

const matches = (file: string, path: string): boolean => file.includes(path.replaceAll("\\", "/").replace(/^\.\//, ""))
const files = testFiles().filter((file) => paths.length === 0 || paths.some((path) => matches(file, path)))
for (const path of paths) if (!files.some((file) => matches(file, path))) stop(`no test file has "${path}" in its path`)

const runtime = runtimeNames.find((name) => name === command)

const planOf = (): ReadonlyArray<Stage> => {
  if (runtime !== undefined) return stagesOn(runtime, files)
  if (command === "ci") return ciPlan(files)
  if (command === "all") {
    return paths.length === 0 ? allPlan(files) : runtimeNames.flatMap((name) => stagesOn(name, files))
  }
  if (command === "quick" && paths.length > 0) return stagesOn("node", files)
  if (!suites.some((suite) => suite === command)) return stop(`there is no command "${command}"`)
  return stagesOn("node", files.filter((file) => suiteOf(file) === command))
}

const titleOf = (stage: Stage): string => "runtime" in stage ? `${stage.runtime}, ${stage.title}` : stage.title

type TimedResult = Result & { readonly title: string; readonly seconds: number }

const runInOrder = async <S extends Stage>(
  stages: ReadonlyArray<S>,
  runStage: (stage: S) => Promise<Result>
): Promise<ReadonlyArray<TimedResult>> => {
  const results: Array<TimedResult> = []
  for (const stage of stages) {
    const since = performance.now()
    const result = await runStage(stage)
    results.push({ ...result, title: titleOf(stage), seconds: Math.round((performance.now() - since) / 1000) })
  }
  return results
}

const sumOf = (results: ReadonlyArray<Result>): string => {
  const count = (of: (result: Result) => number): number => results.reduce((sum, result) => sum + of(result), 0)
  const skipped = count(({ skipped }) => skipped.length)
  return `${count(({ passed }) => passed)} passed, ${count(({ failures }) => failures.length)} failed` +
    (skipped > 0 ? `, ${skipped} skipped` : "")
}

const printCounts = (title: string, reasons: ReadonlyArray<string>): void => {
  if (reasons.length > 0) console.log(`\n${title}`)
  for (const reason of new Set(reasons)) {
    console.log(`${String(reasons.filter((one) => one === reason).length).padStart(6)}  ${reason}`)
  }
}

const substitute = toolRuntime().name
const replacesNode = substitute !== "node" && runtime === undefined
const stages = replacesNode ? withoutNode(planOf(), substitute) : planOf()
const plan = stages.filter((stage) => !("files" in stage) || stage.files.length > 0)
const planned = new Set(plan.flatMap((stage) => "files" in stage ? stage.files : []))
if (planned.size < files.length) {
  console.log(`Running ${planned.size} of ${files.length} test files. The task "test:all" runs all of them.`)
}
if (replacesNode) console.log(`The tests run on ${substitute}. With Node 22.18 or later, they would run on Node.`)
const [tested, simulated] = await Promise.all([
  runInOrder(plan.filter((stage) => "files" in stage), (stage) => {
    console.log(`\n=== ${titleOf(stage)} ===`)
    return runTests(stage, options)
  }),
  runInOrder(plan.filter((stage) => "args" in stage), runSimulation)
])
const results = [...tested, ...simulated]

printCounts("Tests skipped:", results.flatMap(({ skipped }) => skipped))
// The end of a long output is read first. `.ci/run` repeats the lines from the first "Failed (" to "Totals:".
for (const { failures, title } of results) {
  for (const failure of new Set(failures)) console.log(`\nFailed (${title}): ${failure}`)
}
console.log("\nTotals:")
for (const result of results) {
  console.log(`${String(result.seconds).padStart(6)} s  ${result.title}: ${sumOf([result])}`)
}
console.log(sumOf(results))
const isGood = results.some(({ passed }) => passed > 0) && results.every(({ failures }) => failures.length === 0)
process.exitCode = isGood ? 0 : 1
