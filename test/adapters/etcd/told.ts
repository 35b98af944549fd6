/** What a test's node that may be frozen runs, and the events that it prints. */
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"

export const Writer = Process.make("Writer", { protocol: [Rpc.make("Write")] })
export class Writers extends Sworm.Service<Writers>()("Writers", { processes: [Writer] }) {}

/** Where its process writes. */
export const KEY = "ant's"

export const LEASE = "2 seconds"

/** Epochs as texts that have the order of the numbers. */
export const pad = (epoch: number): string => String(epoch).padStart(16, "0")

export interface Told {
  readonly what: "handled" | "wrote" | "was refused" | "was answered"
  /** Epoch of the copy. */
  readonly epoch: number
  /** When it was begun, in ms since 1970. */
  readonly atMs: number
}
