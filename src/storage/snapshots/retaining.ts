/** Keeps the state of a process that ends on this node among the snapshots that the node keeps for others. */
import { packImage } from "../../process/image/formats.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { Snapshot, SnapshotTable } from "../../protocol/rules/snapshots.ts"
import { keyOf } from "../../util/keyOf.ts"
import { finalSnapshot } from "./finalSnapshots.ts"

/** Keeps `state`, which is encoded, as the first snapshot of this holder and epoch. */
export const retain = (
  core: Core,
  table: SnapshotTable,
  process: LocalProcess,
  { epoch, holder }: Pick<Snapshot, "epoch" | "holder">,
  state: unknown
): void => {
  const { image, name, sworm } = process
  const claim = core.names.entry(sworm, name)?.claim
  if (claim === undefined) return
  const id = { epoch, holder, continuity: claim.continuity }
  table.keep(keyOf(sworm, name), finalSnapshot(core, process, "retained", packImage(state, image.capture()), id))
}
