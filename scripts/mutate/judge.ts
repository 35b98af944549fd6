/** Runs tests against mutants, and remembers each result, so that a later run needs only the tests that are new. */
import type { Copy } from "./copy.ts"
import { idOf, type Mutant } from "./mutant.ts"
import type { MappedTest } from "./testMap.ts"

/** The results for a mutant so far. Tests are named by their keys, so a changed test file runs again. */
export interface Verdict {
  readonly caughtBy?: string
  readonly passed: ReadonlyArray<string>
  /** The hash of all code except the test files. `passed` is valid only for this code. */
  readonly codeVersion: string
}

export interface JudgeOptions {
  readonly tests: ReadonlyArray<MappedTest>
  readonly codeVersion: string
  readonly read: (id: string) => Verdict | undefined
  readonly write: (id: string, verdict: Verdict) => void
  readonly warn: (message: string) => void
}

export type Runner = Pick<Copy, "run">

/** Mutants that are applied together, each with the tests that it must pass to survive. */
export type Group = ReadonlyMap<Mutant, ReadonlyArray<string>>

export class Judge {
  /** How often a test file has passed in this run. */
  passedFiles = 0
  readonly #options: JudgeOptions
  readonly #tests: ReadonlyMap<string, MappedTest>
  readonly #verdicts = new Map<Mutant, Verdict>()
  /** Whether a test passes without a mutant. It is checked when the test first fails with one. */
  readonly #isSound = new Map<string, boolean>()

  constructor(options: JudgeOptions) {
    this.#options = options
    this.#tests = new Map(options.tests.map((test) => [test.path, test]))
  }

  /** Returns the test file that has caught a mutant, if that file is unchanged since. */
  catcherOf(mutant: Mutant): string | undefined {
    const { caughtBy } = this.#verdictOf(mutant)
    return caughtBy === undefined ? undefined : this.#options.tests.find(({ key }) => key === caughtBy)?.path
  }

  /** Returns the number of test files that have passed with a mutant. */
  passedCountOf(mutant: Mutant): number {
    const passed = new Set(this.#verdictOf(mutant).passed)
    return this.#options.tests.filter(({ key }) => passed.has(key)).length
  }

  /** Runs tests until each mutant of the group is caught, or has passed all of its tests. */
  async judge(runner: Runner, group: Group): Promise<void> {
    while (true) {
      const open = new Map([...group].map(([mutant, tests]) => [mutant, this.#openTests(mutant, tests)]))
      const mutants = [...open.keys()].filter((mutant) => open.get(mutant)!.length > 0)
      if (mutants.length === 0) return
      // The best tests of all mutants come first.
      const ranked = [...open.values()].flatMap((tests) => [...tests.entries()]).sort(([a], [b]) => a - b)
      const failed = await this.#run(runner, mutants, [...new Set(ranked.map(([, test]) => test))])
      if (failed === undefined || !await this.#passesUnmutated(runner, failed)) continue
      if (mutants.length === 1) this.#update(mutants[0]!, { caughtBy: this.#tests.get(failed)!.key })
      else await this.#bisect(runner, mutants, failed)
    }
  }

  /** Finds the mutants that make a test fail, given that it fails with all of them. */
  async #bisect(runner: Runner, mutants: ReadonlyArray<Mutant>, test: string): Promise<void> {
    if (mutants.length === 1) return this.#update(mutants[0]!, { caughtBy: this.#tests.get(test)!.key })
    for (const half of [mutants.slice(0, mutants.length >> 1), mutants.slice(mutants.length >> 1)]) {
      if (await this.#run(runner, half, [test]) !== undefined) await this.#bisect(runner, half, test)
    }
  }

  /** Runs tests, notes those that pass, and returns the one that has failed. */
  async #run(
    runner: Runner,
    mutants: ReadonlyArray<Mutant>,
    tests: ReadonlyArray<string>
  ): Promise<string | undefined> {
    // The limit allows for the import of all modules.
    const limitMsOf = (test: string): number => 15_000 + 5 * this.#tests.get(test)!.durationMs
    const { failed, passed } = await runner.run({ tests, mutants, limitMsOf, onPassed: () => this.passedFiles++ })
    const keys = (failed === undefined ? tests : passed).map((test) => this.#tests.get(test)!.key)
    for (const mutant of mutants) {
      this.#update(mutant, { passed: [...new Set([...this.#verdictOf(mutant).passed, ...keys])] })
    }
    return failed
  }

  async #passesUnmutated(runner: Runner, test: string): Promise<boolean> {
    if (!this.#isSound.has(test)) {
      this.#isSound.set(test, await this.#run(runner, [], [test]) === undefined)
      if (!this.#isSound.get(test)) this.#options.warn(`${test} fails without a mutant, and is left out.`)
    }
    return this.#isSound.get(test)!
  }

  #openTests(mutant: Mutant, tests: ReadonlyArray<string>): ReadonlyArray<string> {
    if (this.catcherOf(mutant) !== undefined) return []
    const passed = new Set(this.#verdictOf(mutant).passed)
    return tests.filter((test) => !passed.has(this.#tests.get(test)!.key) && this.#isSound.get(test) !== false)
  }

  #verdictOf(mutant: Mutant): Verdict {
    if (!this.#verdicts.has(mutant)) {
      const { codeVersion, read } = this.#options
      const stored = read(idOf(mutant))
      const passed = stored?.codeVersion === codeVersion ? stored.passed : []
      this.#verdicts.set(mutant, { ...stored, passed, codeVersion })
    }
    return this.#verdicts.get(mutant)!
  }

  #update(mutant: Mutant, change: Partial<Verdict>): void {
    const verdict = { ...this.#verdictOf(mutant), ...change }
    this.#verdicts.set(mutant, verdict)
    this.#options.write(idOf(mutant), verdict)
  }
}
