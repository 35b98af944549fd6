/** Keeps a sender and a receiver apart while they are bound to different servers of one store (`store/serverWatch.ts`). */
import type { LocalProcess } from "../../process/localProcess.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { BoundServer } from "./rules.ts"

/** Returns the server to which a process is bound, which its deliveries and queries name. */
export const boundServerOf = (rows: RowStore | undefined, process: LocalProcess): BoundServer | undefined => {
  const server = process.isDurable ? rows?.servers.serverOf(process) : undefined
  return server === undefined ? undefined : { store: rows!.store.names.id, server }
}

/** Whether a process must not handle a message from a process that is bound to `other`. */
export const isOnOtherServer = (
  rows: RowStore | undefined,
  process: LocalProcess,
  other: BoundServer | undefined
): boolean => {
  if (!process.isDurable) return false
  rows!.servers.noteSends()
  if (other?.store !== rows!.store.names.id || !rows!.servers.binds) return false
  return (process.snapshots!.row!.server = rows!.servers.serverOf(process) ?? other.server) !== other.server
}
