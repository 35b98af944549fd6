/** The parts of other rooms that inspection reads. */
import type { DurableNames } from "../durableNames/durableNames.ts"
import type { NamesInStore } from "../durableNames/namesInStore.ts"
import type { Redistribution } from "../handoff/redistribution.ts"
import type { Core } from "../node/core.ts"
import type { StoredSends } from "../sends/storedSends.ts"
import type { Takeovers } from "../supervision/takeover.ts"
import type { Recorder } from "./recorder.ts"
import type { Witnesses } from "./witnesses.ts"
import type { Waking } from "../durableNames/waking.ts"
import type { LeavingMemory } from "../durableNames/leavingMemory.ts"
import type { RowStore } from "../snapshots/rowStore.ts"
import type { SnapshotMerger } from "../snapshots/snapshotMerger.ts"

export interface InspectedParts {
  readonly core: Core
  readonly durable: DurableNames
  readonly waking: Waking
  readonly rows: RowStore | undefined
  readonly merger: SnapshotMerger
  readonly leavingMemory: LeavingMemory
  readonly names: NamesInStore
  readonly sends: StoredSends
  readonly redistribution: Redistribution
  readonly takeovers: Takeovers
  readonly recorder: Recorder
  readonly witnesses: Witnesses
  readonly readiness: { readonly isReady: boolean }
}
