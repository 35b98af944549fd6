/**
 * Gives a timeout the same outcome in every replay.
 *
 * - If a sibling sleep ends and a step is then interrupted, the step is marked as timed out before the fallback starts.
 *   A replay blocks that step, even if its result has arrived since, and ends the sleep at the mark's position in the
 *   journal.
 * - A timeout that has not fired leaves no trace: a suspension cancels it, and a replay starts it over.
 */
import { Effect } from "effect"
import { type Branches, isInStep } from "./branches.ts"
import { deferredKey, pauseKey, RACE_PREFIX, retriedKey, timedOutKey } from "./entries.ts"
import type { BranchFiber } from "./fibers.ts"
import type { Journal } from "./journal.ts"
import { type EndedSleeps, type SiblingSleeps, Sleeps } from "./sleeps.ts"

/** The parts of a pass that `Timeouts` uses. */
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
  /** The call of the enclosing stored race. A replay skips the calls inside a decided race. */
  readonly race: StepCall | undefined
  readonly ancestry: ReadonlyArray<BranchFiber>
  readonly levels: ReadonlyArray<SiblingSleeps>
}

const RACE_KEY_PREFIX = deferredKey(RACE_PREFIX)

export class Timeouts {
  readonly #pass: TimedPass
  readonly #sleeps: Sleeps
  readonly #callCounts = new Map<string, number>()
  /** The latest stored race that each fiber has begun. */
  readonly #races = new WeakMap<BranchFiber, StepCall>()
  /** The key of the step that has ended most recently in each fiber or its descendants. */
  readonly #latestStepKeys = new WeakMap<BranchFiber, string>()
  /** The ids of the calls that have timed out since the last step started. */
  #unhandledTimeouts: Array<string> = []

  constructor(pass: TimedPass) {
    this.#pass = pass
    this.#sleeps = new Sleeps(pass.branches)
  }

  /** Runs a step that a timeout may interrupt. A nested step is not tracked, since only the outermost step counts. */
  step<A, E, R>(key: string, work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    return Effect.withFiber((fiber) => {
      if (isInStep(fiber)) return work
      this.#unhandledTimeouts = []
      const isRace = key.startsWith(RACE_KEY_PREFIX)
      if (this.#pass.isBody(fiber) && !isRace) return work
      const call = this.#callOf(fiber, key)
      if (isRace) this.#races.set(fiber, call)
      const recordAsLatest = Effect.sync(() =>
        call.ancestry.forEach((ancestor) => this.#latestStepKeys.set(ancestor, key))
      )
      return Effect.ensuring(this.#markIfTimedOut(call, work), recordAsLatest)
    })
  }

  /**
   * Runs a sleep. A sleep that follows a step is marked like a step, since a replay reaches it sooner, and would
   * otherwise beat the timeout.
   */
  sleep(fiber: BranchFiber, ms: number, timer: Effect.Effect<void>): Effect.Effect<void> {
    const [sleep, latest] = [this.#sleeps.run(fiber, ms, timer), this.#latestStepKeys.get(fiber)]
    if (latest === undefined || this.#pass.isBody(fiber)) return sleep
    return this.#markIfTimedOut(this.#callOf(fiber, pauseKey(latest)), sleep)
  }

  /** Revokes the marks of the timeouts that have failed the body, so that a resume tries their steps again. */
  readonly revokeUnhandled: Effect.Effect<void> = Effect.suspend(() =>
    Effect.forEach(this.#unhandledTimeouts, (id) => this.#pass.journal.record(retriedKey(id), "null"), {
      concurrency: "unbounded",
      discard: true
    })
  )

  #callOf(fiber: BranchFiber, key: string): StepCall {
    const { branches: { fibers }, journal } = this.#pass
    const ancestry = fibers.ancestryOf(fiber)
    const race = ancestry.map((ancestor) => this.#races.get(fibers.parentOf(ancestor)!))
      .find((race) => race !== undefined && journal.get(race.key) === undefined)
    const name = race === undefined ? key : `${race.key}/${key}`
    const count = this.#callCounts.get(name) ?? 0
    this.#callCounts.set(name, count + 1)
    let retries = 0
    const id = (): string => `${count}.${retries}/${name}`
    while (journal.get(retriedKey(id())) !== undefined) retries++
    return { id: id(), key, race, ancestry, levels: ancestry.map((ancestor) => this.#sleeps.siblingsOf(ancestor)) }
  }

  #markIfTimedOut<A, E, R>(call: StepCall, work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    const pass = this.#pass
    const { branches, journal, suspensions } = pass
    const key = timedOutKey(call.id)
    const isMarked = journal.get(key) !== undefined
    const endedBefore = call.levels.map(({ endedCount }) => endedCount)
    return Effect.onInterrupt(isMarked ? Effect.andThen(this.#repeatTimeout(call), work) : work, () => {
      const endedSleeps = call.levels.map((
        { endedCount, lastMs },
        level
      ): EndedSleeps => [level, endedCount - endedBefore[level]!, lastMs])
        .filter(([, count]) => count > 0)
      const endsPass = pass.isAbandoned || pass.awaitsReplay || pass.isOver || pass.suspensions > suspensions
      if (endedSleeps.length === 0 || endsPass) return Effect.void
      // The timeout may fail a branch of a race that has not requested any result itself.
      for (const fiber of call.ancestry) if (!pass.isBody(fiber)) pass.observe(fiber)
      const mark = Effect.andThen(
        branches.step(journal.record(key, JSON.stringify(endedSleeps)), key),
        branches.wait(key)
      )
      return Effect.map(isMarked ? Effect.void : mark, () => {
        for (let enclosing: StepCall | undefined = call; enclosing !== undefined; enclosing = enclosing.race) {
          this.#unhandledTimeouts.push(enclosing.id)
        }
      })
    })
  }

  /**
   * Ends the sleeps that originally interrupted a call. Returns only if they no longer interrupt it, as after a deploy
   * that has removed the timeout.
   */
  readonly #repeatTimeout = Effect.fnUntraced({ self: this }, function* (this: Timeouts, call: StepCall) {
    const key = timedOutKey(call.id)
    const pass = this.#pass
    const awaitTurn = Effect.andThen(
      pass.branches.awaitDeliveryOf(pass.journal.stored.indexes.get(key) ?? Infinity),
      () => pass.isAbandoned ? Effect.interrupt : Effect.void
    )
    yield* awaitTurn
    for (const [level, count, ms] of JSON.parse(pass.journal.get(key)!) as ReadonlyArray<EndedSleeps>) {
      for (let remaining = count; remaining > 0 && call.levels[level]?.endNearest(ms) === true; remaining--) {
        yield* awaitTurn
      }
    }
  })
}
