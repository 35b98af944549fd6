/** Concurrency limits for moves. */
import { Deferred, Effect, Option } from "effect"
import type { LocalProcess } from "../process/localProcess.ts"
import { inGroups } from "../util/pacing/timeSlicing.ts"
import { repeatWhile } from "../util/time/pollingLoops.ts"
import type { RebalancingRound } from "./rebalancingRound.ts"

/** A concurrency limit, which rises by `late.concurrency` after `late.afterMs`. */
export interface MovePace {
  readonly concurrency: number
  readonly late?: { readonly afterMs: number; readonly concurrency: number }
}

export interface MoveOptions {
  /** Set if the moves rebalance. They then obey the pause switch and the rate limit, and a target can postpone them. */
  readonly round?: RebalancingRound
  /** Whether the processes move because this node runs more than its share of their sworm. */
  readonly isExcess?: boolean
  readonly pace?: MovePace
  /** Collects the processes whose moves have failed in a way that a retry can't fix, each with the reason. */
  readonly unmovable?: Map<LocalProcess, string>
}

/**
 * Splits items into batches that each go to one node, so that a batch needs one request. The items that don't fill a
 * batch come last, in their original order.
 */
export const inBatches = <A>(
  items: ReadonlyArray<A>,
  size: number,
  targetOf: (item: A) => string | undefined
): ReadonlyArray<ReadonlyArray<A>> => {
  if (size === 1 || items.length <= size) return inGroups(items, size)
  const openBatches = new Map<string | undefined, Array<A>>()
  const fullBatches: Array<ReadonlyArray<A>> = []
  for (const item of items) {
    const to = targetOf(item)
    const batch = openBatches.get(to)
    if (batch === undefined) openBatches.set(to, [item])
    else if (batch.push(item) === size) {
      fullBatches.push(batch)
      openBatches.delete(to)
    }
  }
  const leftovers = new Set([...openBatches.values()].flat())
  return [...fullBatches, ...inGroups(items.filter((item) => leftovers.has(item)), size)]
}

/** Converts a limit on concurrent processes into a limit on concurrent batches of `size` processes. */
export const paceForBatches = ({ concurrency, late }: MovePace, size: number): MovePace => ({
  concurrency: Math.ceil(concurrency / size),
  ...late === undefined ? {} : { late: { ...late, concurrency: Math.ceil(late.concurrency / size) } }
})

/** Runs an effect for each item, with a concurrency that rises after a delay. */
export const forEachPaced = <A>(
  items: Iterable<A>,
  { concurrency, late }: MovePace,
  work: (item: A) => Effect.Effect<void>
) =>
  Effect.suspend((): Effect.Effect<unknown> => {
    const queue = [...items]
    let next = 0
    const worker = repeatWhile(() => next < queue.length, () => work(queue[next++]!))
    const workers = (count: number): Effect.Effect<unknown> => {
      const all = Array.from({ length: Math.min(count, queue.length - next) }, () => worker)
      return Effect.all(all, { concurrency: "unbounded", discard: true })
    }
    if (late === undefined) return workers(concurrency)
    const done = Deferred.makeUnsafe<void>()
    const isLate = Effect.map(Effect.timeoutOption(Deferred.await(done), late.afterMs), Option.isNone)
    return Effect.all([
      Effect.ensuring(workers(concurrency), Deferred.succeed(done, undefined)),
      Effect.flatMap(isLate, (isLate) => isLate ? workers(late.concurrency) : Effect.void)
    ], { concurrency: "unbounded", discard: true })
  })
