/** Lists the counters of rejections, losses and merged conflicts, so that the metrics show each of them even at 0. */
import type { Metric } from "effect"
import { dropped, lost } from "../../messaging/calls/droppedCasts.ts"
import { refused } from "../../messaging/transport/visitorRejections.ts"
import { eventCounters } from "../../node/eventReporter.ts"
import { overloaded } from "../../process/load/loadMonitor.ts"
import { notReplicated } from "../../replicas/replication.ts"
import { resolvedConflicts } from "../../supervisor/conflictMerger.ts"

export const counters: ReadonlyArray<Metric.Counter<number>> = [
  dropped,
  lost,
  overloaded,
  ...Object.values(eventCounters),
  notReplicated,
  resolvedConflicts,
  refused
]
