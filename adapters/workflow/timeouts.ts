/**
 * Gives a timeout the same outcome in every replay.
 *
 * - A step that is cut off after a sleep beside it has ended gets a mark, before the fallback begins. A replay holds that step back,
 *   even if its result has come since, and ends the sleep at the mark's place in the journal.
 * - A timeout that has not fired leaves no trace: a suspension cancels it, and a replay starts it over.
 */
import { Effect } from "effect"
import { type Branches, isInStep } from "./branches.ts"
import { cutOffKey, deferredKey, pauseKey, RACE, retriedKey } from "./entries.ts"
import type { BranchFiber } from "./fibers.ts"
import type { Journal } from "./journal.ts"
import { type EndedSleeps, type SiblingSleeps, Sleeps } from "./sleeps.ts"

/** A pass, as far as its timeouts depend on it. */
export interface TimedPass {
  readonly branches: Branches
  readonly journal: Journal
  readonly awaitsReplay: boolean
  readonly isAbandoned: boolean
  readonly isOver: boolean
  readonly suspensions: number
  isBody(fiber: BranchFiber): boolean
  observe(fiber: BranchFiber): void
}

/** One call of a step. `Effect.retry` and loops call the same key many times. */
interface StepCall {
  readonly id: string
  readonly key: string
  /** The stored race around it. A replay skips the calls within one that is decided. */
  readonly race: StepCall | undefined
  readonly line: ReadonlyArray<BranchFiber>
  readonly levels: ReadonlyArray<SiblingSleeps>
}

const RACES = deferredKey(RACE)

export class Timeouts {
  readonly #pass: TimedPass
  readonly #sleeps: Sleeps
  readonly #counts = new Map<string, number>()
  /** The latest stored race that each fiber has begun. */
  readonly #races = new WeakMap<BranchFiber, StepCall>()
  /** The step that has ended last in each fiber or below it. */
  readonly #latest = new WeakMap<BranchFiber, string>()
  /** The calls that have timed out, and that no step has followed. */
  #unhandled: Array<string> = []

  constructor(pass: TimedPass) {
    this.#pass = pass
    this.#sleeps = new Sleeps(pass.branches)
  }

  /** Runs a step that a timeout may cut off. Within another step, only that one counts. */
  step<A, E, R>(key: string, work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    return Effect.withFiber((fiber) => {
      if (isInStep(fiber)) return work
      this.#unhandled = []
      const isRace = key.startsWith(RACES)
      if (this.#pass.isBody(fiber) && !isRace) return work
      const call = this.#callOf(fiber, key)
      if (isRace) this.#races.set(fiber, call)
      const end = Effect.sync(() => call.line.forEach((one) => this.#latest.set(one, key)))
      return Effect.ensuring(this.#marking(call, work), end)
    })
  }

  /** Runs a sleep. One that follows a step is marked like a step: a replay gets to it sooner, and would beat the timeout. */
  sleep(fiber: BranchFiber, ms: number, timer: Effect.Effect<void>): Effect.Effect<void> {
    const [sleep, latest] = [this.#sleeps.run(fiber, ms, timer), this.#latest.get(fiber)]
    if (latest === undefined || this.#pass.isBody(fiber)) return sleep
    return this.#marking(this.#callOf(fiber, pauseKey(latest)), sleep)
  }

  /** Revokes the marks of the timeouts that have failed the body, so that a resume tries their steps again. */
  readonly revokeUnhandled: Effect.Effect<void> = Effect.suspend(() =>
    Effect.forEach(this.#unhandled, (id) => this.#pass.journal.record(retriedKey(id), "null"), {
      concurrency: "unbounded",
      discard: true
    })
  )

  #callOf(fiber: BranchFiber, key: string): StepCall {
    const { branches: { fibers }, journal } = this.#pass
    const line = fibers.lineOf(fiber)
    const race = line.map((one) => this.#races.get(fibers.parentOf(one)!))
      .find((race) => race !== undefined && journal.get(race.key) === undefined)
    const name = race === undefined ? key : `${race.key}/${key}`
    const count = this.#counts.get(name) ?? 0
    this.#counts.set(name, count + 1)
    let retries = 0
    const id = (): string => `${count}.${retries}/${name}`
    while (journal.get(retriedKey(id())) !== undefined) retries++
    return { id: id(), key, race, line, levels: line.map((one) => this.#sleeps.beside(one)) }
  }

  #marking<A, E, R>(call: StepCall, work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    const pass = this.#pass
    const { branches, journal, suspensions } = pass
    const key = cutOffKey(call.id)
    const isMarked = journal.get(key) !== undefined
    const before = call.levels.map(({ ended }) => ended)
    return Effect.onInterrupt(isMarked ? Effect.andThen(this.#repeatTimeout(call), work) : work, () => {
      const ended = call.levels.map(({ ended, lastMs }, level): EndedSleeps => [level, ended - before[level]!, lastMs])
        .filter(([, count]) => count > 0)
      const endsPass = pass.isAbandoned || pass.awaitsReplay || pass.isOver || pass.suspensions > suspensions
      if (ended.length === 0 || endsPass) return Effect.void
      // the timeout may fail a branch of a race that has asked for no result itself
      for (const fiber of call.line) if (!pass.isBody(fiber)) pass.observe(fiber)
      const mark = Effect.andThen(branches.step(journal.record(key, JSON.stringify(ended)), key), branches.wait(key))
      return Effect.map(isMarked ? Effect.void : mark, () => {
        for (let one: StepCall | undefined = call; one !== undefined; one = one.race) this.#unhandled.push(one.id)
      })
    })
  }

  /** Ends the sleeps that have cut off a call. Returns only if they no longer do, as after a deploy that has removed the timeout. */
  readonly #repeatTimeout = Effect.fnUntraced({ self: this }, function* (this: Timeouts, call: StepCall) {
    const key = cutOffKey(call.id)
    const pass = this.#pass
    const turn = Effect.andThen(
      pass.branches.behind(pass.journal.known.indexes.get(key) ?? Infinity),
      () => pass.isAbandoned ? Effect.interrupt : Effect.void
    )
    yield* turn
    for (const [level, count, ms] of JSON.parse(pass.journal.get(key)!) as ReadonlyArray<EndedSleeps>) {
      for (let left = count; left > 0 && call.levels[level]?.endNearest(ms) === true; left--) yield* turn
    }
  })
}
