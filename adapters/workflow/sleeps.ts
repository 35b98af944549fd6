/**
 * Tracks the sleeps of a pass that are outside of its steps. An engine sees `Effect.timeout` only as such a sleep, in a
 * sibling branch of the code that it limits. A sleep has no name, so it is identified relative to a step by its
 * _level_: the number of forks between the step and their common parent.
 */
import { Deferred, Effect } from "effect"
import type { Branches } from "./branches.ts"
import type { BranchFiber } from "./fiberTree.ts"

/**
 * Describes the sleeps that have finished during a step, at one level of the fiber tree above the step: how many have
 * finished, and the duration of the last one.
 */
export type EndedSleeps = readonly [level: number, count: number, lastMs: number]

interface Sleep {
  readonly ms: number
  /** Completing this deferred ends the sleep before its timer fires. */
  readonly skipped: Deferred.Deferred<void>
}

/** The running and finished sleeps of sibling fibers, which the same parent fiber has forked. */
export class SiblingSleeps {
  readonly running: Set<Sleep> = new Set()
  endedCount = 0
  lastMs = 0

  /**
   * Cuts short the running sleep whose duration is nearest to `ms`. An exact match isn't required, since a replay may
   * compute a different duration. Returns whether a sleep was cut short.
   */
  endNearest(ms: number): boolean {
    const nearestFirst = [...this.running].sort((a, b) => Math.abs(a.ms - ms) - Math.abs(b.ms - ms))
    return nearestFirst.some((sleep) => Deferred.doneUnsafe(sleep.skipped, Effect.void))
  }
}

/** Tracks the calls of `Effect.sleep` that a workflow's body makes outside of its steps, grouped by parent fiber. */
export class Sleeps {
  readonly #branches: Branches
  readonly #byParent = new WeakMap<BranchFiber, SiblingSleeps>()

  constructor(branches: Branches) {
    this.#branches = branches
  }

  siblingsOf(fiber: BranchFiber): SiblingSleeps {
    const parent = this.#branches.fibers.parentOf(fiber) ?? fiber
    if (!this.#byParent.has(parent)) this.#byParent.set(parent, new SiblingSleeps())
    return this.#byParent.get(parent)!
  }

  /** Runs a sleep: waits for `timer`, unless a replay cuts the sleep short to reproduce a recorded timeout. */
  run(fiber: BranchFiber, ms: number, timer: Effect.Effect<void>): Effect.Effect<void> {
    const siblings = this.siblingsOf(fiber)
    const sleep: Sleep = { ms, skipped: Deferred.makeUnsafe() }
    const wait = Effect.acquireUseRelease(
      Effect.sync(() => siblings.running.add(sleep)),
      () => Effect.raceFirst(Effect.as(timer, false), Effect.as(Deferred.await(sleep.skipped), true)),
      () => Effect.sync(() => siblings.running.delete(sleep))
    )
    return wait.pipe(
      Effect.flatMap((isSkipped) => isSkipped ? Effect.void : this.#branches.awaitOwedResults),
      Effect.map(() => {
        siblings.endedCount++
        siblings.lastMs = ms
      })
    )
  }
}
