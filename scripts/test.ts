// `node scripts/test.ts [PATH …] [OPTION …]` is `npm test`. It runs the quick suite with one variant of each scenario, or
// the test files of any suite whose paths contain a PATH. The last line is `N passed, N failed`, with `, N skipped` if there are any.
//   --suite quick|long|real       that suite, with all variants
//   --suite ci                    the tests that `.ci/run` adds to the quick suite
//   --suite all                   all suites and the simulations, or the selected files on all runtimes
//   --runtime node|deno|bun|all   the runtime of the tests (default: node)
// All other options go to vitest.
import process from "node:process"
import { testFiles } from "../test/suites.ts"
import { toolRuntime } from "./run.ts"
import { type Stage, withoutNode } from "./test/plans.ts"
import type { Result } from "./test/result.ts"
import { InvalidTestArguments, selectTests, type TestSelection } from "./test/selection.ts"
import { runSimulation, runTests } from "./test/stages.ts"

const select = (): TestSelection => {
  try {
    return selectTests(process.argv.slice(2), testFiles())
  } catch (error) {
    if (!(error instanceof InvalidTestArguments)) throw error
    console.error(`test: ${error.message}`)
    return process.exit(2)
  }
}

const { files, hasRuntime, options, stages: selected } = select()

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
const replacesNode = substitute !== "node" && !hasRuntime
const stages = replacesNode ? withoutNode(selected, substitute) : selected
const plan = stages.filter((stage) => !("files" in stage) || stage.files.length > 0)
const planned = new Set(plan.flatMap((stage) => "files" in stage ? stage.files : []))
if (planned.size < files.length) {
  console.log(`Running ${planned.size} of ${files.length} test files. The option "--suite all" runs all of them.`)
}
if (replacesNode) console.log(`The tests run on ${substitute}. With Node 26 or later, they would run on Node.`)
const [tested, simulated] = await Promise.all([
  runInOrder(plan.filter((stage) => "files" in stage), (stage) => {
    console.log(`\n=== ${titleOf(stage)} ===`)
    return runTests(stage, options)
  }),
  runInOrder(plan.filter((stage) => "args" in stage), runSimulation)
])
const results = [...tested, ...simulated]

printCounts("Tests skipped:", results.flatMap(({ skipped }) => skipped))
// The end of a long output is read first. `.ci/run` repeats the first lines of each "Failed (".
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
