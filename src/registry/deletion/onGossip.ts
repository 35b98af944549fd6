/** A deletion on gossip, where the holder decides alone, and its tombstone is final. */
import { Exit } from "effect"
import type { DeletionBackend } from "./deletionBackend.ts"

export const deletionOnGossip: DeletionBackend = {
  allowsBatches: true,
  hasName: () => Exit.succeed(false),
  mayDecide: () => true,
  confirmExpiry: (_sworm, _name, _lease, expire) => expire(),
  asOwner: undefined,
  closesFirst: false,
  allowsDuplicates: true,
  tombstoneProvesSuccess: true
}
