/**
 * The sleeps of a pass outside its steps. `Effect.timeout` reaches an engine only as such a sleep, in a branch beside the code that
 * it limits. It has no name, so it is found from a step, by its level: the number of forks between that step and their common parent.
 */
import { Clock, Deferred, Effect } from "effect"
import { DurableClock } from "effect/workflow"
import type { Branches } from "./branches.ts"
import type { BranchFiber } from "./fibers.ts"

/** The sleeps of one level that have ended during a step: their number, and the duration of the last. */
export type EndedSleeps = readonly [level: number, count: number, lastMs: number]

export class Sleep {
  readonly ms: number
  /** The durable clock that has replaced it in an earlier pass. */
  clock: string | undefined
  /** Completed with the name of the durable clock that replaces it, or with `undefined` to end it at once. */
  readonly replaced: Deferred.Deferred<string | undefined> = Deferred.makeUnsafe()

  constructor(ms: number) {
    this.ms = ms
  }

  /** Returns `false` if it was replaced before. */
  replaceBy(clock: string | undefined): boolean {
    return Deferred.doneUnsafe(this.replaced, Effect.succeed(clock))
  }
}

/** The sleeps of the fibers that one parent has forked. */
export class SiblingSleeps {
  readonly running: Set<Sleep> = new Set()
  /** The first sleep of each branch of a race, by its lane. Later ones may be a heartbeat, which would wake the execution for ever. */
  readonly timeouts: Map<number, Sleep> = new Map()
  /** The number of races that have had such a sleep. */
  races = 0
  ended = 0
  lastMs = 0

  /** Ends the sleep with the nearest duration, since a replay may compute another. Returns whether there was any. */
  endNearest(ms: number): boolean {
    const nearestFirst = [...this.running].sort((a, b) => Math.abs(a.ms - ms) - Math.abs(b.ms - ms))
    return nearestFirst.some((sleep) => sleep.replaceBy(undefined))
  }
}

export class Sleeps {
  readonly #branches: Branches
  readonly #byParent = new WeakMap<BranchFiber, SiblingSleeps>()
  readonly #haveSlept = new WeakSet<BranchFiber>()

  constructor(branches: Branches) {
    this.#branches = branches
  }

  beside(fiber: BranchFiber): SiblingSleeps {
    const parent = this.#branches.fibers.parentOf(fiber) ?? fiber
    if (!this.#byParent.has(parent)) this.#byParent.set(parent, new SiblingSleeps())
    return this.#byParent.get(parent)!
  }

  /** Waits for the timer of a sleep, or for what replaces it. */
  run(fiber: BranchFiber, ms: number, timer: Effect.Effect<void>): Effect.Effect<void> {
    return Effect.flatMap(Clock.currentTimeMillis, (startMs) => {
      const { behindOwed, fibers } = this.#branches
      const [sleep, siblings] = [new Sleep(ms), this.beside(fiber)]
      const lane = this.#haveSlept.has(fiber) ? undefined : fibers.laneOf(fiber)
      const begin = Effect.sync(() => {
        this.#haveSlept.add(fiber)
        siblings.running.add(sleep)
        if (lane === undefined) return
        if (siblings.timeouts.size === 0) siblings.races++
        siblings.timeouts.set(lane, sleep)
      })
      const end = Effect.sync(() => {
        siblings.running.delete(sleep)
        if (lane !== undefined) siblings.timeouts.delete(lane)
      })
      const replacement = Effect.map(
        Deferred.await(sleep.replaced),
        (name) => name === undefined ? Effect.void : Effect.andThen(sleepDurably(name, startMs + ms), behindOwed)
      )
      const first = Effect.raceFirst(Effect.as(timer, behindOwed), replacement)
      return Effect.map(Effect.flatten(Effect.acquireUseRelease(begin, () => first, () => end)), () => {
        siblings.ended++
        siblings.lastMs = ms
      })
    })
  }
}

/** The cast is safe on a fiber of a pass, which has the services of its workflow. */
const sleepDurably = (name: string, untilMs: number): Effect.Effect<void> =>
  Effect.flatMap(
    Clock.currentTimeMillis,
    (nowMs) => DurableClock.sleep({ name, duration: Math.max(1, untilMs - nowMs), inMemoryThreshold: 0 })
  ) as Effect.Effect<void>
