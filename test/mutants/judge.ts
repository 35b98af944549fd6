/** Decides whether a mutant is caught, and by what: simulations first, then tests. */
import { type ChildProcess, spawn } from "node:child_process"
import { readFileSync, rmSync } from "node:fs"
import { join } from "node:path"
import process from "node:process"
import { toolRuntime } from "../../scripts/run.ts"
import { FULL_SERIES } from "../simulation/programs/simulate.ts"
import { apply, type Copy, copyOf, restore } from "./copy.ts"
import type { Mutant } from "./mutant.ts"
import type { Probed } from "./probe.ts"
import { findStale, staleErrorIn } from "./stale.ts"

export type Verdict =
  | { readonly _tag: "Simulation"; readonly seed: number; readonly violation: string; readonly repeat: string }
  | { readonly _tag: "Test"; readonly file: string; readonly title: string }
  | { readonly _tag: "Missed"; readonly detail: string }
  /** The mutant no longer fits the code, so a failure with it proves nothing. */
  | { readonly _tag: "Broken"; readonly detail: string }

/** Timeout, for a busy machine. */
const LIMIT_MS = 300_000
const BATCH = 250

/** Child processes, which end with this program. */
const children = new Set<ChildProcess>()

export const endChildren = (): void => {
  for (const child of children) child.kill("SIGKILL")
}

/** Runs a script in a copy; returns `undefined` if it doesn't end in time. */
const runIn = (folder: string, script: string, args: ReadonlyArray<string>): Promise<string | undefined> =>
  new Promise((resolve) => {
    const { argsFor, command } = toolRuntime()
    const child = spawn(command, argsFor(join(folder, script), args), {
      cwd: folder,
      env: { ...process.env, NODE_COMPILE_CACHE: join(folder, ".compiled") },
      stdio: ["ignore", "pipe", "ignore"],
      timeout: LIMIT_MS,
      killSignal: "SIGKILL"
    })
    children.add(child)
    let text = ""
    child.stdout.setEncoding("utf8").on("data", (chunk: string) => void (text += chunk))
    child.on("error", () => resolve(undefined))
    child.on("close", (_, signal) => {
      children.delete(child)
      resolve(signal === null ? text : undefined)
    })
  })

const parsed = <A>(text: string | undefined): A | undefined => {
  try {
    return JSON.parse(text ?? "") as A
  } catch {
    return undefined
  }
}

/** Returns the result of `probe.ts`. It is the last line, since a simulated program may have logged before. */
const probedIn = (text: string | undefined): Probed | undefined => parsed<Probed>(text?.trimEnd().split("\n").at(-1))

/** The part of vitest's JSON report that is read. */
interface Report {
  readonly testResults: ReadonlyArray<{
    readonly assertionResults: ReadonlyArray<
      { readonly status: string; readonly title: string; readonly failureMessages?: ReadonlyArray<string> | null }
    >
    /** The error of a file that can't be loaded. */
    readonly message?: string
  }>
}

interface Tested {
  readonly passed: number
  /** The title of the first failed test. */
  readonly failed: string | undefined
  readonly staleError: string | undefined
}

/** Matches the titles that contain one of these texts. */
const patternOf = (texts: ReadonlyArray<string>): string =>
  texts.map((text) => text.replace(/[.*+?^${}()|[\]\\]/g, "\\$&")).join("|")

const VITEST = "node_modules/vitest/vitest.mjs"
const REPORT = ".mutant-report.json"

/**
 * Runs the tests of a file with one of these texts in their titles, up to the first failure.
 * A file that can't be loaded has no tests, and catches nothing.
 */
const testIn = async (folder: string, file: string, titles: ReadonlyArray<string>): Promise<Tested | undefined> => {
  const reporters = ["--reporter=json", `--outputFile=${REPORT}`]
  rmSync(join(folder, REPORT), { force: true })
  await runIn(folder, VITEST, ["run", file, "-t", patternOf(titles), "--bail=1", ...reporters])
  let report: Report | undefined
  try {
    report = parsed<Report>(readFileSync(join(folder, REPORT), "utf8"))
  } catch {
    return undefined
  }
  const results = report?.testResults.flatMap(({ assertionResults }) => assertionResults) ?? []
  const errors = [
    ...report?.testResults.map(({ message }) => message) ?? [],
    ...results.flatMap(({ failureMessages }) => failureMessages)
  ]
  return {
    passed: results.filter(({ status }) => status === "passed").length,
    failed: results.find(({ status }) => status === "failed")?.title,
    staleError: staleErrorIn(errors.join("\n"))
  }
}

export interface JudgeOptions {
  /** Number of other seeds to try for a mutant that neither its seeds nor its test show. */
  readonly search: number
  /** All mutants that will be judged. The tests that they name in one file run together on the unchanged project. */
  readonly mutants: ReadonlyArray<Mutant>
}

export class Judge {
  /** A copy of the unchanged project, made once, since the checkout may change during the run. */
  readonly #pristine: Copy = copyOf()
  /** Idle copies. They are reused, since compiled code is cached by path, and compiling takes longer than most tests. */
  readonly #idle: Array<Copy> = []
  readonly #options: JudgeOptions
  readonly #sound = new Map<string, Promise<boolean>>()
  #stale: Promise<ReadonlyMap<string, string>> | undefined

  constructor(options: JudgeOptions) {
    this.#options = options
  }

  close(): void {
    for (const copy of [this.#pristine, ...this.#idle]) copy.remove()
  }

  async judge(mutant: Mutant): Promise<Verdict> {
    const { edits, seeds = [], test } = mutant
    // The engine catches many errors, so a run alone would not reveal every stale identifier.
    const stale = await (this.#stale ??= findStale(this.#options.mutants, this.#pristine.folder))
    if (stale.has(mutant.id)) return { _tag: "Broken", detail: stale.get(mutant.id)! }
    return await this.#inCopy(edits, async (copy) => {
      if (mutant.programs === true) return await this.#generate(copy.folder, mutant)
      const simulated = await this.#simulate(copy.folder, mutant, seeds)
      if (simulated !== undefined) return simulated
      const tested: Verdict = test === undefined
        ? { _tag: "Missed", detail: "no simulation shows it, and no test is named" }
        : await this.#test(copy.folder, test)
      if (tested._tag !== "Missed") return tested
      // CI runs only the seeds that a mutant names, so another one doesn't count
      const found = await this.#simulate(copy.folder, mutant, this.#options.search)
      return found?._tag === "Simulation"
        ? { _tag: "Missed", detail: `${tested.detail}; add seed ${found.seed} to the mutant, which shows it` }
        : tested
    })
  }

  /** Runs generated programs until one fails, in batches that fit into the time limit of a child process. */
  async #generate(folder: string, mutant: Mutant): Promise<Verdict> {
    for (let from = 1; from <= FULL_SERIES; from += BATCH) {
      const found = await this.#simulate(folder, mutant, Array.from({ length: BATCH }, (_, at) => from + at))
      if (found !== undefined) return found
    }
    return { _tag: "Missed", detail: `${FULL_SERIES} generated programs pass in spite of it` }
  }

  async #inCopy<A>(edits: Mutant["edits"], use: (copy: Copy) => Promise<A>): Promise<A> {
    const copy = this.#idle.pop() ?? copyOf(this.#pristine.folder)
    try {
      apply(copy.folder, edits)
      return await use(copy)
    } finally {
      restore(copy.folder, this.#pristine.folder, edits)
      this.#idle.push(copy)
    }
  }

  /** Simulates the given seeds, or a number of them from the first. */
  async #simulate(
    folder: string,
    mutant: Mutant,
    seeds: ReadonlyArray<number> | number
  ): Promise<Verdict | undefined> {
    if (typeof seeds === "object" && seeds.length === 0) return undefined
    const workload = (["programs", "lives", "rooms"] as const).find((name) => mutant[name] === true)
    const flags = workload === undefined ? [] : [`--${workload}`]
    const which = typeof seeds === "number" ? ["--from", "1", "--count", `${seeds}`] : ["--seeds", seeds.join()]
    const text = await runIn(folder, PROBE, [...which, ...flags])
    const probed = probedIn(text)
    if (probed === undefined) {
      return {
        _tag: "Missed",
        detail: text === undefined ? "the simulation does not end" : "the simulation does not run"
      }
    }
    const staleError = staleErrorIn(probed.violation ?? "")
    if (staleError !== undefined) return { _tag: "Broken", detail: `the simulation throws: ${staleError}` }
    if (probed.seed === undefined) return undefined
    const { seed, violation = "" } = probed
    const repeat = ["seed", seed, ...flags].join(" ")
    const isSound = await this.#once(repeat, async () => {
      const same = probedIn(await runIn(this.#pristine.folder, PROBE, ["--seeds", `${seed}`, ...flags]))
      return same !== undefined && same.seed === undefined
    })
    if (!isSound) return { _tag: "Missed", detail: `seed ${seed} fails without it, too` }
    return { _tag: "Simulation", seed, violation, repeat }
  }

  async #test(folder: string, [file, title]: NonNullable<Mutant["test"]>): Promise<Verdict> {
    const tested = await testIn(folder, file, [title])
    if (tested === undefined) return { _tag: "Missed", detail: `${file} does not end` }
    if (tested.staleError !== undefined) return { _tag: "Broken", detail: `${file} throws: ${tested.staleError}` }
    if (tested.failed === undefined) {
      return { _tag: "Missed", detail: `${tested.passed} tests of ${file} with "${title}" pass in spite of it` }
    }
    const isSound = await this.#once(file, async () => {
      const titles = this.#options.mutants.flatMap(({ test }) => test?.[0] === file ? [test[1]] : [])
      // a copy of its own keeps two jobs from writing one report
      const same = await this.#inCopy([], (copy) => testIn(copy.folder, file, titles))
      return same !== undefined && same.failed === undefined && same.passed > 0
    })
    return isSound
      ? { _tag: "Test", file, title: tested.failed }
      : { _tag: "Missed", detail: `${file} fails without it, too` }
  }

  #once(key: string, check: () => Promise<boolean>): Promise<boolean> {
    const known = this.#sound.get(key) ?? check()
    this.#sound.set(key, known)
    return known
  }
}

const PROBE = "test/mutants/probe.ts"
