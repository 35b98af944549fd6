/** Keeps the state of a process that ends on this node among the snapshots that the node keeps for others. */
import { encodeHandled, type Floors } from "../../process/image/handled.ts"
import { packImage } from "../../process/image/formats.ts"
import { bytesOf } from "../../process/image/packedState.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { afterAll, type Snapshot, type SnapshotTable } from "../../protocol/rules/snapshots.ts"
import { keyOf } from "../../util/keyOf.ts"

/** Lowest unsettled request of each of its callers: earlier answers need not be kept. */
export const floorsFor = (core: Core, { snapshots }: LocalProcess): Floors => {
  const { calls } = core.parts.dispatch
  return (snapshots?.callersAmong((caller) => calls.floorOf(caller) !== undefined) ?? [])
    .map((caller) => [caller, calls.floorOf(caller) ?? 0] as const)
}

/** Keeps `state`, which is encoded, as the first snapshot of this holder and epoch. */
export const retain = (
  core: Core,
  table: SnapshotTable,
  process: LocalProcess,
  { epoch, holder }: Pick<Snapshot, "epoch" | "holder">,
  state: unknown
): void => {
  const { name, snapshots, sworm, type } = process
  const claim = core.names.entry(sworm, name)?.claim
  if (claim === undefined) return
  const { section } = core.parts.node
  table.keep(keyOf(sworm, name), {
    epoch,
    seq: 0,
    holder,
    // covers all epochs up to the offered one: earlier states of this node contain nothing more
    after: afterAll(snapshots?.ancestry.after ?? [], [{ holder: section, epoch, seq: Infinity }]),
    takenMs: process.wallMs(),
    continuity: claim.continuity,
    isComplete: snapshots?.isEachCall === true,
    type: type.name,
    state: bytesOf(packImage(state, process.image.capture())),
    handled: encodeHandled(core.parts, sworm, name, process, { floors: floorsFor(core, process) })
  })
}
