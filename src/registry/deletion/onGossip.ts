/** A deletion on gossip, where the holder decides alone, and its tombstone is final. */
import { Exit } from "effect"
import type { Waker } from "../../storage/names/waker.ts"
import type { DeletionBackend } from "./deletionBackend.ts"

export const deletionOnGossip = (waker: Waker): DeletionBackend => ({
  allowsBatches: true,
  // Only hosts can write to the name store, from which a deleted process would otherwise come back.
  lacksHost: (sworm) => waker.lacksHost(sworm),
  hasName: () => Exit.succeed(false),
  mayDecide: () => true,
  confirmExpiry: (_sworm, _name, _lease, expire) => expire(),
  asOwner: undefined,
  closesFirst: false,
  allowsDuplicates: true,
  awaitFinal: () => undefined,
  tombstoneProvesSuccess: true
})
