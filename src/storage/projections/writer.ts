/** Runs the tasks that keep a projection's table up to date. */
import { Deferred, Effect } from "effect"
import { MarkerDrain } from "./markerDrain.ts"
import { checkSample, compareIfDue, reportFailedComparison } from "./tableComparison.ts"
import type { WriterContext } from "./writerContext.ts"

const DRAIN_POLL_MS = 1000
const COMPARISON_POLL_MS = 10_000

/** Ends the pauses of polling loops early. On a single node, a test therefore needs no clock to see its rows. */
export class PollTrigger {
  #next = Deferred.makeUnsafe<void>()

  readonly fire = (): void => {
    const current = this.#next
    this.#next = Deferred.makeUnsafe()
    Deferred.doneUnsafe(current, Effect.void)
  }

  /** Repeats `step` until it returns `true`. There is no pause if the trigger has fired during the step. */
  poll<E>(pauseMs: number, step: Effect.Effect<boolean | void, E>): Effect.Effect<void, E> {
    return Effect.gen({ self: this }, function* () {
      for (let next = this.#next; (yield* step) !== true; next = this.#next) {
        yield* Effect.timeoutOption(Deferred.await(next), pauseMs)
      }
    })
  }
}

export interface WriterTriggers {
  /** Fires when this node has added work for its writers, or waits for them. */
  readonly work: PollTrigger
  /** Fires when a writer on this node has removed markers, or has compared its table. */
  readonly progress: PollTrigger
}

export const runWriter = (writing: WriterContext, { progress, work }: WriterTriggers): Effect.Effect<void> =>
  Effect.suspend(() => {
    let isSampled = false
    const sampleOnce = Effect.suspend(() =>
      isSampled ? Effect.void : Effect.map(checkSample(writing), () => void (isSampled = true))
    )
    // A failing sample counts as a failing write, so the markers are compacted while the table is unavailable.
    const write: WriterContext["target"]["write"] = (rows, version) =>
      Effect.flatMap(sampleOnce, () => writing.target.write(rows, version))
    const drain = new MarkerDrain({ ...writing, target: { ...writing.target, write } }, progress.fire)
    const runTableComparison = Effect.matchCauseEffect(Effect.andThen(sampleOnce, compareIfDue(writing)), {
      onSuccess: (hasCompared) => hasCompared ? Effect.sync(progress.fire) : Effect.void,
      onFailure: (cause) => reportFailedComparison(writing, cause)
    })
    // A pass fails only with the store, and `StoreRequests` has logged that failure.
    return Effect.all([
      work.poll(DRAIN_POLL_MS, Effect.ignore(drain.pass)),
      work.poll(COMPARISON_POLL_MS, runTableComparison)
    ], {
      concurrency: 2,
      discard: true
    })
  })
