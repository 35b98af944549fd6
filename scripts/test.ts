// `node scripts/test.ts COMMAND [PATH …] [OPTION …]` runs tests. Paths select test files from all there are; options go to
// vitest. The last line is `N passed, N failed`, with `, N skipped` if there are any.
//   quick             `npm test`
//   ci                what `.ci/run` adds to that; `SWORM_SHARE=3/32` repeats the share of another commit
//   all               everything
//   node, deno, bun   every test file on that runtime
import { execFileSync } from "node:child_process"
import process from "node:process"
import { currentShare } from "../test/support/share.ts"
import { testFiles } from "../test/suites.ts"
import { root, toolRuntime } from "./run.ts"
import { runtimeNames } from "./runtimes.ts"
import { allPlan, ciPlan, filesPlan, leftOutBy, quickPlan, SHARES, type Stage, withoutNode } from "./test/plans.ts"
import type { Result } from "./test/result.ts"
import { runStage } from "./test/stages.ts"
import { changedPaths, MAX_TOUCHED, touchedBy } from "./test/touched.ts"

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

const planOfCommit = (): ReadonlyArray<Stage> => {
  const commit = execFileSync("git", ["rev-parse", "HEAD"], { cwd: root, encoding: "utf8" })
  const number = parseInt(commit.slice(0, 7), 16)
  const share = "SWORM_SHARE" in process.env ? currentShare() : { index: number % SHARES, of: SHARES }
  const touched = touchedBy(changedPaths(), files, number)
  if (touched.length > MAX_TOUCHED) {
    console.log(
      `The change concerns more tests than fit into this run. Also run: npm test -- ${
        touched.slice(MAX_TOUCHED).join(" ")
      }`
    )
  }
  return ciPlan(files, share, number, touched.slice(0, MAX_TOUCHED))
}

const planOf = (): ReadonlyArray<Stage> => {
  if (command === "quick") return paths.length === 0 ? quickPlan(files) : filesPlan(files, ["node"])
  if (command === "all") return paths.length === 0 ? allPlan(files) : filesPlan(files, runtimeNames)
  if (command === "ci") return planOfCommit()
  const runtime = runtimeNames.find((name) => name === command)
  return runtime === undefined ? stop(`there is no command "${command}"`) : filesPlan(files, [runtime])
}

const titleOf = (stage: Stage): string => "runtime" in stage ? `${stage.runtime}, ${stage.title}` : stage.title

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
const replacesNode = substitute !== "node" && ["quick", "ci", "all"].includes(command)
const stages = replacesNode ? withoutNode(planOf(), substitute) : planOf()
const plan = stages.filter((stage) => !("files" in stage) || stage.files.length > 0)
const results: Array<Result & { readonly title: string; readonly seconds: number }> = []
for (const stage of plan) {
  const [title, since] = [titleOf(stage), performance.now()]
  console.log(`\n=== ${title} ===`)
  results.push({ ...await runStage(stage, options), title, seconds: Math.round((performance.now() - since) / 1000) })
}

// the end of a long output is read first
for (const { failures, title } of results) {
  for (const failure of new Set(failures)) console.log(`\nFailed (${title}): ${failure}`)
}
printCounts("Files left out:", leftOutBy(plan, files))
printCounts("Tests skipped:", results.flatMap(({ skipped }) => skipped))
if (replacesNode) console.log(`\nSkipped: all runs on Node, which need 22.18 or later. The tests ran on ${substitute}.`)
console.log()
for (const result of results) {
  console.log(`${String(result.seconds).padStart(6)} s  ${result.title}: ${sumOf([result])}`)
}
console.log(sumOf(results))
const isGood = results.some(({ passed }) => passed > 0) && results.every(({ failures }) => failures.length === 0)
process.exitCode = isGood ? 0 : 1
