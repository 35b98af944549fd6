/** Declares the parts of other modules that inspection reads. */
import type { NamesInStore } from "../../storage/names/namesInStore.ts"
import type { Redistribution } from "../../handoff/redistribution.ts"
import type { NodeProjections } from "../../model/hosted/projections.ts"
import type { Core } from "../../node/core.ts"
import type { StoredSends } from "../../storage/sends/storedSends.ts"
import type { Reconciler } from "../../supervisor/reconciler.ts"
import type { Takeovers } from "../../supervisor/takeover.ts"
import type { Recorder } from "./recorder.ts"
import type { ProcessReportCollector } from "./witnesses.ts"
import type { DurableParts } from "../../storage/names/parts.ts"
import type { SnapshotParts } from "../../storage/snapshots/parts.ts"

export interface InspectedParts
  extends
    Pick<DurableParts, "durable" | "leavingMemory" | "waking">,
    Pick<SnapshotParts, "finalStates" | "merger" | "rows"> {
  readonly core: Core
  readonly names: NamesInStore
  readonly projections: NodeProjections
  readonly sends: StoredSends
  readonly redistribution: Redistribution
  readonly reconciler: Reconciler
  readonly takeovers: Takeovers
  readonly recorder: Recorder
  readonly witnesses: ProcessReportCollector
  readonly readiness: { readonly isReady: boolean }
}
