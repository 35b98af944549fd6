/** Runs the tasks that keep a projection's table up to date. */
import { Effect } from "effect"
import { rebuildIfReady } from "./automaticRebuild.ts"
import { MarkerDrain } from "./markerDrain.ts"
import { pollWhileActive, type ProjectionTriggers } from "./pollTrigger.ts"
import { TableAccess } from "./tableAccess.ts"
import { compareIfDue, remainingValidityMs, reportFailedComparison } from "./tableComparison.ts"
import type { WriterContext } from "./writerContext.ts"

const DRAIN_POLL_MS = 1000
const COMPARISON_POLL_MS = 10_000

export const runWriter = (
  writing: WriterContext,
  triggers: ProjectionTriggers,
  isPrivate: () => boolean
): Effect.Effect<void> =>
  Effect.suspend(() => {
    const { stored } = writing
    const onProgress = (): void => {
      triggers.progress.fire()
      triggers.activity.fire()
    }
    const table = new TableAccess(writing, onProgress)
    const drain = new MarkerDrain(writing, table, onProgress)
    // A pass fails only with the store, and `StoreRequests` has logged that failure.
    const drainMarkers = Effect.match(drain.pass, {
      onFailure: () => 0,
      onSuccess: (isEmpty) => isEmpty ? Infinity : 0
    })
    const maintainTable = Effect.gen(function* () {
      const { record, sharers } = yield* Effect.andThen(table.restartIfSuperseded, table.admit)
      if (sharers.length > 0) return 0
      if (
        yield* record.isOutdated
          ? rebuildIfReady(writing, table, record)
          : compareIfDue(writing, table.hasAcceptedBuild)
      ) onProgress()
      if (!isPrivate() || (yield* stored.build()).phase !== "whole") return 0
      return remainingValidityMs(yield* stored.record(), stored.core.parts.wallMs())
    }).pipe(
      Effect.catchCause((cause) =>
        Effect.as(Effect.map(reportFailedComparison(writing, cause), triggers.activity.fire), 0)
      )
    )
    return Effect.all([
      pollWhileActive(triggers, isPrivate, DRAIN_POLL_MS, drainMarkers),
      pollWhileActive(triggers, isPrivate, COMPARISON_POLL_MS, maintainTable)
    ], { concurrency: 2, discard: true })
  })
