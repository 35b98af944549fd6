/** Declares the parts of other modules that inspection reads. */
import type { Rebalancer } from "../../handoff/rebalancer.ts"
import type { NodeProjections } from "../../model/hosted/projections.ts"
import type { Core } from "../../node/core.ts"
import type { DurableSworms } from "../../storage/names/durableSworms.ts"
import type { DurableParts } from "../../storage/names/wiring.ts"
import type { StoredSends } from "../../storage/sends/storedSends.ts"
import type { SnapshotParts } from "../../storage/snapshots/wiring.ts"
import type { Reconciler } from "../../supervisor/reconciler.ts"
import type { Takeovers } from "../../supervisor/takeover.ts"
import type { MetricsRecorder } from "./metricsRecorder.ts"
import type { ProcessReportCollector } from "./processReports.ts"

export interface InspectedParts
  extends
    Pick<DurableParts, "durable" | "nameLookups" | "sleepScheduler">,
    Pick<SnapshotParts, "finalStates" | "merger" | "rows"> {
  readonly core: Core
  readonly names: DurableSworms
  readonly projections: NodeProjections
  readonly sends: StoredSends
  readonly rebalancer: Rebalancer
  readonly reconciler: Reconciler
  readonly takeovers: Takeovers
  readonly recorder: MetricsRecorder
  readonly processReports: ProcessReportCollector
}
