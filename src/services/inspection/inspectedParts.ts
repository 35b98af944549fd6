/** Declares the parts of other modules that inspection reads. */
import type { DurableParts } from "../../durable/durable.ts"
import type { DurableSworms } from "../../durable/names/durableSworms.ts"
import type { StoredSends } from "../../durable/sends/storedSends.ts"
import type { ManualMoves } from "../../handoff/manualMoves.ts"
import type { Rebalancer } from "../../handoff/rebalancer.ts"
import type { Kinds } from "../../kinds/kind.ts"
import type { NodeProjections } from "../../model/hosted/projections.ts"
import type { Core } from "../../node/core.ts"
import type { Reconciler } from "../../supervisor/reconciler.ts"
import type { Takeovers } from "../../supervisor/takeover.ts"
import type { MetricsRecorder } from "./metricsRecorder.ts"
import type { ProcessReportCollector } from "./processReports.ts"

export interface InspectedParts extends Pick<DurableParts, "durable" | "nameLookups" | "rows"> {
  readonly kinds: Kinds
  readonly core: Core
  readonly names: DurableSworms
  readonly projections: NodeProjections
  readonly sends: StoredSends
  readonly manualMoves: ManualMoves
  readonly rebalancer: Rebalancer
  readonly reconciler: Reconciler
  readonly takeovers: Takeovers
  readonly recorder: MetricsRecorder
  readonly processReports: ProcessReportCollector
}
