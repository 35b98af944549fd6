/**
 * Runs in a worker of vitest, and reports each file to `copy.ts`. It writes synchronously, because a mutant can send the
 * worker into an endless loop before a reporter would receive any message.
 */
import { writeSync } from "node:fs"
import { flushCompileCache } from "node:module"
import { relative } from "node:path"
import process from "node:process"
import { type RunnerTask, type RunnerTestSuite, TestRunner } from "vitest"
import { root } from "../run.ts"
import { Recorder } from "./recorder.ts"

const recorder = process.env["SWORM_MUTATE_RECORD"] === "1" ? new Recorder() : undefined
await recorder?.start()

const nameOf = (path: string): string => relative(root, path).replaceAll("\\", "/")

const report = (event: "started" | "passed" | "failed", path: string): void => {
  writeSync(1, `\nsworm-mutate ${process.pid} ${event} ${nameOf(path)}\n`)
}

export default class MutationRunner extends TestRunner {
  override async importFile(...args: Parameters<TestRunner["importFile"]>): Promise<void> {
    report("started", args[0])
    await super.importFile(...args)
    // The process is killed at the first failure, and would then never write its cache.
    flushCompileCache()
    await recorder?.onImported()
  }

  override onAfterRunTask(test: RunnerTask): void {
    super.onAfterRunTask(test)
    if (test.result?.state === "fail") report("failed", test.file.filepath)
  }

  override async onAfterRunSuite(suite: RunnerTestSuite): Promise<void> {
    await super.onAfterRunSuite(suite)
    if (suite !== suite.file) return
    if (suite.result?.state === "fail") return report("failed", suite.file.filepath)
    await recorder?.onPassed(nameOf(suite.file.filepath))
    report("passed", suite.file.filepath)
  }

  /** A file that throws during its import never reaches the other hooks. */
  override onAfterRunFiles(...args: Parameters<TestRunner["onAfterRunFiles"]>): void {
    super.onAfterRunFiles(...args)
    for (const file of args[0]) if (file.result?.state === "fail") report("failed", file.filepath)
  }
}
