/**
 * Ends a copy that needs a stored state which it can't decode, since its next write would replace that state. The name is
 * released, and failover does the rest: a node that can decode both states merges them, or else the name waits.
 */
import { Effect } from "effect"
import { encodeState } from "../../process/image/formats.ts"
import type { Core } from "../../node/core.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { SnapshotTable } from "../../protocol/rules/snapshots.ts"
import { retain } from "./retaining.ts"

/** Closes a frozen process, under the lock of its name. */
export const stepDown = (core: Core, table: SnapshotTable, process: LocalProcess, why: string): Effect.Effect<void> => {
  const { name, sworm } = process
  const { names, parts: { node, processes } } = core
  const encoded = encodeState(process.type, process.image.capture())
  // above the claim's epoch, and so above any snapshot of this copy
  const id = { holder: node.section, epoch: names.nextEpoch(sworm, name) }
  if (encoded._tag === "Success") retain(core, table, process, id, encoded.value)
  const text =
    `"${name}" of "${sworm}" stops here, so that it does not overwrite a state: ${why}. It continues on a node ` +
    "that can read that state"
  core.reports.warnAbout(process, text, `steps down ${sworm}`)
  const release = Effect.sync(() => {
    if (processes.get(sworm, name) !== process) return
    processes.remove(process)
    names.attempt(sworm, name, { _tag: "Release", successor: undefined })
  })
  return Effect.andThen(process.close("Shutdown"), release)
}
