/**
 * The end marker: a tombstone in the snapshot store. It replaces the snapshot of a name that has ended while a copy may still
 * write. A removal would also erase what the store knows of the writers, and let that copy in; the marker removes the state
 * and refuses the copy in one write.
 *
 * It is the last snapshot of its epoch, of a type that no process has. So earlier releases ignore its state, too.
 */
import type { ClaimId, SectionId } from "../protocol/rules/ids.ts"
import type { Snapshot } from "../protocol/rules/snapshots.ts"
import type { SnapshotWriter } from "../SnapshotStore.ts"

/** `null`, packed. */
const NO_STATE = Uint8Array.of(0xc0)

/** `after`: the copies that may still write. The next registration inherits them, so that its end leaves a marker, too. */
export const endMarker = (
  holder: SectionId,
  epoch: number,
  wallMs: number,
  after: ReadonlyArray<ClaimId> = []
): Snapshot => ({
  epoch,
  seq: Number.MAX_SAFE_INTEGER,
  holder,
  after,
  takenMs: Math.floor(wallMs),
  continuity: 0,
  isComplete: false,
  type: "",
  state: NO_STATE,
  handled: null
})

export const isEndMarker = ({ type }: Snapshot): boolean => type === ""

/** The writer of the marker is one epoch above it: the store accepts no second writer at the epoch of the last copy. */
export const endWriter = (epoch: number): SnapshotWriter => ({ epoch: epoch + 1, copy: "ended" })

/** The epoch above which the next registration of the name can write. */
export const usedEpoch = (stored: Snapshot): number =>
  isEndMarker(stored) ? endWriter(stored.epoch).epoch : stored.epoch
