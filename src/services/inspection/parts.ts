/** The parts of other rooms that inspection reads. */
import type { DurableNames } from "../../storage/names/durableNames.ts"
import type { NamesInStore } from "../../storage/names/namesInStore.ts"
import type { Redistribution } from "../../handoff/redistribution.ts"
import type { Core } from "../../node/core.ts"
import type { StoredSends } from "../../storage/sends/storedSends.ts"
import type { Takeovers } from "../../supervisor/takeover.ts"
import type { Recorder } from "./recorder.ts"
import type { Witnesses } from "./witnesses.ts"
import type { Waking } from "../../storage/names/waking.ts"
import type { LeavingMemory } from "../../storage/names/leavingMemory.ts"
import type { RowStore } from "../../storage/snapshots/rowStore.ts"
import type { SnapshotMerger } from "../../storage/snapshots/snapshotMerger.ts"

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
