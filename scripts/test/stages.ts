/**
 * This module runs one stage of a plan, and shows its output.
 *
 * With `--suite ci` and `--suite all`, the simulations run beside the tests at the lowest priority. Each simulation
 * prints its output when it ends, and its time in the totals includes the wait for a processor.
 */
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs"
import { join } from "node:path"
import process from "node:process"
import { root, run, runScript } from "../run.ts"
import { findRuntime, largeHeapFlags } from "../runtimes.ts"
import type { SimulationStage, TestStage } from "./plans.ts"
import type { Result } from "./result.ts"

/** Timeout of a stage: several times the duration of the longest on two busy cores. */
const LIMIT_MS = 240 * 60_000

const reports = join(root, ".reports")

/** Caches of compiled code, which halve the start of a program. They would be written to the home folder otherwise. */
const caches = {
  NODE_COMPILE_CACHE: join(reports, "compiled/node"),
  DENO_DIR: join(reports, "compiled/deno"),
  DENO_NO_UPDATE_CHECK: "1",
  BUN_RUNTIME_TRANSPILER_CACHE_PATH: join(reports, "compiled/bun")
}

/** vitest would write colour codes into files and pipes, too. */
const colors: Record<string, string> = process.stdout.isTTY || "FORCE_COLOR" in process.env ? {} : { NO_COLOR: "1" }

const failed = (why: string): Result => ({ passed: 0, failures: [why], skipped: [] })

/** Tests of real processes keep the heap that users have. Deno's `fork` accepts Node's flags, and Bun has no V8. */
const workerFlags = ({ runtime, title }: TestStage): ReadonlyArray<string> =>
  title === "real" || runtime === "bun" ? [] : largeHeapFlags("node")

export const runTests = async (stage: TestStage, vitestArgs: ReadonlyArray<string>): Promise<Result> => {
  const runtime = findRuntime(stage.runtime)
  if (runtime === undefined) return failed(`no ${stage.runtime} that starts and runs TypeScript was found`)
  const file = join(reports, `result-${process.pid}.json`)
  mkdirSync(reports, { recursive: true })
  const args = runtime.argsFor(join(root, "node_modules/vitest/vitest.mjs"), [
    "run",
    ...["failures", "progress", "result"].map((name) => `--reporter=./scripts/test/${name}.ts`),
    ...vitestArgs,
    ...stage.files
  ])
  const { code } = await run(runtime.command, stage.runtime === "bun" ? ["--bun", ...args] : args, {
    timeout: LIMIT_MS,
    env: {
      ...caches,
      ...colors,
      ...stage.hasOneVariant ? { SWORM_VARIANTS: "one" } : {},
      ...stage.workers === undefined ? {} : { VITEST_MAX_WORKERS: `${stage.workers}` },
      SWORM_RESULT: file,
      SWORM_WORKER_FLAGS: JSON.stringify(workerFlags(stage))
    }
  })
  if (!existsSync(file)) return failed("vitest ended without a result")
  const result = JSON.parse(readFileSync(file, "utf8")) as Result
  rmSync(file)
  return code === 0 || result.failures.length > 0 ? result : { ...result, failures: [`vitest ended with ${code}`] }
}

/** Runs a simulation at the lowest priority. Its output is shown in one piece, since tests print at the same time. */
export const runSimulation = async ({ args, title }: SimulationStage): Promise<Result> => {
  const script = "scripts/sim.ts"
  const { code, output, stdout = "" } = await runScript(script, args, {
    capture: true,
    lowPriority: true,
    timeout: LIMIT_MS,
    env: caches
  })
  console.log(`\n=== ${title} ===\n${output}`)
  const [, passed = 0, failures = 0] = (/^(\d+) passed, (\d+) failed\n$/m.exec(stdout) ?? []).map(Number)
  const failure = `see the output of "${[script, ...args].join(" ")}" above`
  return { passed, failures: Array(Math.max(failures, code === 0 ? 0 : 1)).fill(failure), skipped: [] }
}
