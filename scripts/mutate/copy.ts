/** A temporary copy of the project, in which test files run with mutants applied. */
import { type ChildProcess, spawn } from "node:child_process"
import { copyFileSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs"
import { availableParallelism, loadavg, tmpdir } from "node:os"
import { dirname, join } from "node:path"
import process from "node:process"
import { createInterface } from "node:readline"
import { clearTimeout, setTimeout } from "node:timers"
import { root } from "../run.ts"
import { largeHeapFlags } from "../runtimes.ts"
import { MutateError } from "./arguments.ts"
import { cacheFolder } from "./cache.ts"
import { type Mutant, mutated } from "./mutant.ts"

export interface Run {
  readonly tests: ReadonlyArray<string>
  readonly mutants?: ReadonlyArray<Mutant>
  /** Whether to record which code each file executes. */
  readonly records?: boolean
  /** Returns the time after which a file counts as failed on an idle machine. */
  readonly limitMsOf: (test: string) => number
  readonly onPassed?: (test: string) => void
}

export interface Outcome {
  readonly passed: ReadonlyArray<string>
  /** The file that has ended the run, by a failure, a crash or a timeout. */
  readonly failed: string | undefined
}

/** The time that vitest may take before its first file and after each file. */
const IDLE_LIMIT_MS = 120_000

/** Stretches a time limit on a busy machine, where a slow test must not count as a catch. */
const stretched = (limitMs: number): number => limitMs * Math.max(1, 2 * loadavg()[0]! / availableParallelism())

export class Copy {
  readonly #folder = realpathSync(mkdtempSync(join(tmpdir(), "sworm-mutate-")))
  readonly #node: string
  #child: ChildProcess | undefined
  /** The process of vitest that is running a file. In an endless loop, it would outlive its parent. */
  #workerPid: number | undefined

  constructor(node: string, files: ReadonlyArray<string>) {
    this.#node = node
    process.once("exit", () => {
      this.#kill()
      rmSync(this.#folder, { recursive: true, force: true, maxRetries: 5 })
    })
    for (const folder of new Set(files.map((file) => dirname(file)))) {
      mkdirSync(join(this.#folder, folder), { recursive: true })
    }
    for (const file of files) copyFileSync(join(root, file), join(this.#folder, file))
    symlinkSync(join(root, "node_modules"), join(this.#folder, "node_modules"), "junction")
    mkdirSync(join(this.#folder, ".reports/tmp"), { recursive: true })
  }

  /** Runs the test files in their order, until the first failure. */
  async run(run: Run): Promise<Outcome> {
    if (run.tests.length === 0) return { passed: [], failed: undefined }
    const { mutants = [] } = run
    for (const { path, source } of mutants) {
      writeFileSync(join(this.#folder, path), mutated(source, mutants.filter((mutant) => mutant.path === path)))
    }
    const outcome = await this.#watch(this.#start(run), run)
    for (const { path, source } of mutants) writeFileSync(join(this.#folder, path), source)
    return outcome
  }

  #kill(): void {
    this.#child?.kill("SIGKILL")
    this.#killWorker()
  }

  #killWorker(): void {
    try {
      if (this.#workerPid !== undefined) process.kill(this.#workerPid, "SIGKILL")
    } catch {
      // The worker has already ended.
    }
    this.#workerPid = undefined
  }

  #start({ records = false, tests }: Run): ChildProcess {
    const reports = join(this.#folder, ".reports")
    writeFileSync(join(reports, "files.json"), JSON.stringify(tests))
    const vitest = ["node_modules/vitest/vitest.mjs", "run", "--config", "scripts/mutate/vitest.config.ts"]
    const args = [...vitest, "--configLoader", "native", ...tests]
    const env = {
      ...process.env,
      // Code from the compile cache has no counters for its blocks.
      ...records ? { NODE_DISABLE_COMPILE_CACHE: "1" } : { NODE_COMPILE_CACHE: join(reports, "compiled") },
      NO_COLOR: "1",
      // A killed test cannot remove its temporary files.
      TMPDIR: join(reports, "tmp"),
      SWORM_VARIANTS: "one",
      SWORM_MUTATE_CACHE: cacheFolder,
      SWORM_MUTATE_FILES: join(reports, "files.json"),
      SWORM_MUTATE_RECORD: records ? "1" : "0",
      SWORM_WORKER_FLAGS: JSON.stringify(largeHeapFlags("node")),
      VITEST_MAX_WORKERS: "1"
    }
    return this.#child = spawn(this.#node, args, {
      cwd: this.#folder,
      env,
      stdio: ["ignore", "pipe", "pipe"]
    })
  }

  #watch(child: ChildProcess, { limitMsOf, onPassed, tests }: Run): Promise<Outcome> {
    const passed: Array<string> = []
    let current: string | undefined
    let errors = ""
    const kill = (): void => this.#kill()
    let timer = setTimeout(kill, IDLE_LIMIT_MS)
    child.stderr!.setEncoding("utf8").on("data", (chunk: string) => errors = (errors + chunk).slice(-20_000))
    createInterface({ input: child.stdout! }).on("line", (line) => {
      const [, pid, event, test] = /^sworm-mutate (\d+) (\w+) (.*)$/.exec(line) ?? []
      if (test === undefined || child.killed) return
      // After the crash of a worker, vitest would go on with the next project.
      const hasCrashed = event === "started" && this.#workerPid !== undefined
      this.#workerPid = event === "passed" ? undefined : Number(pid)
      if (hasCrashed) return kill()
      current = test
      clearTimeout(timer)
      timer = setTimeout(kill, stretched(event === "started" ? limitMsOf(test) : IDLE_LIMIT_MS))
      if (event === "failed") kill()
      if (event !== "passed") return
      passed.push(test)
      onPassed?.(test)
    })
    return new Promise((resolve, reject) => {
      child.on("error", (error) => reject(new MutateError(`cannot start vitest: ${error.message}`)))
      child.on("close", (code, signal) => {
        clearTimeout(timer)
        this.#killWorker()
        if (code === 0 && !child.killed) return resolve({ passed, failed: undefined })
        // Ctrl+C also reaches vitest, and must not count as a failed test.
        const isInterrupted = signal === "SIGINT" || signal === "SIGTERM" || code === 130 || code === 143
        if (isInterrupted) return reject(new MutateError("vitest was interrupted. Repeat the command to continue."))
        if (current === undefined) return reject(new MutateError(`vitest has run no test:\n${errors}`))
        // Vitest reports an unhandled error only after the last file.
        const failed = tests.find((test) => errors.includes(`originated in "${test}"`)) ?? current
        resolve({ passed: passed.filter((test) => test !== failed), failed })
      })
    })
  }
}

/** Calls `work` for each item, with one item at a time in each copy. */
export const inCopies = async <C, A>(
  copies: ReadonlyArray<C>,
  items: ReadonlyArray<A>,
  work: (copy: C, item: A) => Promise<void>
): Promise<void> => {
  const waiting = items.values()
  await Promise.all(copies.map(async (copy) => {
    for (const item of waiting) await work(copy, item)
  }))
}
