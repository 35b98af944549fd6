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
import type { BranchFiber } from "./fiberTree.ts"
import type { Journal } from "./journal.ts"
import { deferredKey, pauseKey, RACE_PREFIX, retriedKey, timedOutKey } from "./journalEntries.ts"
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

/** One call of a workflow step. `Effect.retry` and loops can call a step with the same journal key many times. */
interface StepCall {
  readonly id: string
  readonly key: string
  /**
   * The call of the enclosing race, if that race stores its winner in the journal. A replay skips the steps inside a
   * race whose winner is stored.
   */
  readonly race: StepCall | undefined
  readonly ancestry: ReadonlyArray<BranchFiber>
  readonly levels: ReadonlyArray<SiblingSleeps>
}

const RACE_KEY_PREFIX = deferredKey(RACE_PREFIX)

/** Records in the journal which steps a timeout has interrupted, and reproduces those timeouts in a replay. */
export class Timeouts {
  readonly #pass: TimedPass
  readonly #sleeps: Sleeps
  readonly #callCounts = new Map<string, number>()
  /** The latest race that each fiber has begun, among the races that store their winners in the journal. */
  readonly #races = new WeakMap<BranchFiber, StepCall>()
  /** The key of the step that has ended most recently in each fiber or its descendants. */
  readonly #latestStepKeys = new WeakMap<BranchFiber, string>()
  /** The ids of the step calls that have timed out since the last step started. */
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
      return Effect.ensuring(this.#recordIfTimedOut(call, work), recordAsLatest)
    })
  }

  /**
   * Runs a sleep of the workflow's body. If the sleep follows a step, a timeout that interrupts the sleep is recorded
   * in the journal, as for a step. A replay reaches the sleep sooner, so the sleep could otherwise finish before the
   * timeout fires.
   */
  sleep(fiber: BranchFiber, ms: number, timer: Effect.Effect<void>): Effect.Effect<void> {
    const [sleep, latestStepKey] = [this.#sleeps.run(fiber, ms, timer), this.#latestStepKeys.get(fiber)]
    if (latestStepKey === undefined || this.#pass.isBody(fiber)) return sleep
    return this.#recordIfTimedOut(this.#callOf(fiber, pauseKey(latestStepKey)), sleep)
  }

  /**
   * Cancels the journal entries of the timeouts that have made the workflow's body fail, so that resuming the execution
   * tries the timed-out steps again.
   */
  readonly revokeUnhandled: Effect.Effect<void> = Effect.suspend(() =>
    Effect.forEach(this.#unhandledTimeouts, (id) => this.#pass.journal.record(retriedKey(id), "null"), {
      concurrency: "unbounded",
      discard: true
    })
  )

  /** Returns the innermost race around a branch, among those that store their winner and have none yet. */
  raceAround(fiber: BranchFiber): { readonly key: string } | undefined {
    return this.#pass.isBody(fiber) ? undefined : this.#raceAmong(this.#pass.branches.fibers.ancestryOf(fiber))
  }

  #raceAmong(ancestry: ReadonlyArray<BranchFiber>): StepCall | undefined {
    const { branches: { fibers }, journal } = this.#pass
    return ancestry.map((ancestor) => this.#races.get(fibers.parentOf(ancestor)!))
      .find((race) => race !== undefined && journal.get(race.key) === undefined)
  }

  #callOf(fiber: BranchFiber, key: string): StepCall {
    const { branches: { fibers }, journal } = this.#pass
    const ancestry = fibers.ancestryOf(fiber)
    const race = this.#raceAmong(ancestry)
    const name = race === undefined ? key : `${race.key}/${key}`
    const count = this.#callCounts.get(name) ?? 0
    this.#callCounts.set(name, count + 1)
    let retries = 0
    const id = (): string => `${count}.${retries}/${name}`
    while (journal.get(retriedKey(id())) !== undefined) retries++
    return { id: id(), key, race, ancestry, levels: ancestry.map((ancestor) => this.#sleeps.siblingsOf(ancestor)) }
  }

  #recordIfTimedOut<A, E, R>(call: StepCall, work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> {
    const pass = this.#pass
    const { branches, journal, suspensions } = pass
    const key = timedOutKey(call.id)
    const isTimeoutRecorded = journal.get(key) !== undefined
    const endedCountsBefore = call.levels.map(({ endedCount }) => endedCount)
    return Effect.onInterrupt(isTimeoutRecorded ? Effect.andThen(this.#repeatTimeout(call), work) : work, () => {
      const endedSleeps = call.levels.map((
        { endedCount, lastMs },
        level
      ): EndedSleeps => [level, endedCount - endedCountsBefore[level]!, lastMs])
        .filter(([, count]) => count > 0)
      const isBodyStopping = pass.isAbandoned || pass.awaitsReplay || pass.isOver || pass.suspensions > suspensions
      if (endedSleeps.length === 0 || isBodyStopping) return Effect.void
      // The enclosing fibers are watched for failures, because the timeout may fail a branch of a race that has never
      // waited for a result, and is therefore not watched yet.
      for (const fiber of call.ancestry) if (!pass.isBody(fiber)) pass.observe(fiber)
      const recordTimeout = Effect.andThen(
        branches.step(journal.record(key, JSON.stringify(endedSleeps)), key),
        branches.wait(key)
      )
      return Effect.map(isTimeoutRecorded ? Effect.void : recordTimeout, () => {
        for (
          let enclosingCall: StepCall | undefined = call;
          enclosingCall !== undefined;
          enclosingCall = enclosingCall.race
        ) {
          this.#unhandledTimeouts.push(enclosingCall.id)
        }
      })
    })
  }

  /**
   * Reproduces a recorded timeout in a replay, by cutting short the sleeps that originally interrupted this step call.
   * The caller is normally interrupted as a result. This method returns only if that doesn't happen, for example after
   * a deploy has removed the timeout.
   */
  readonly #repeatTimeout = Effect.fnUntraced({ self: this }, function* (this: Timeouts, call: StepCall) {
    const key = timedOutKey(call.id)
    const pass = this.#pass
    const awaitJournalPosition = Effect.andThen(
      pass.branches.awaitDeliveryOf(pass.journal.stored.indexes.get(key) ?? Infinity),
      () => pass.isAbandoned ? Effect.interrupt : Effect.void
    )
    yield* awaitJournalPosition
    for (const [level, count, ms] of JSON.parse(pass.journal.get(key)!) as ReadonlyArray<EndedSleeps>) {
      for (let remaining = count; remaining > 0 && call.levels[level]?.endNearest(ms) === true; remaining--) {
        yield* awaitJournalPosition
      }
    }
  })
}
