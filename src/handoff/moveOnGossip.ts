/** A move on gossip, where no database has a say. The source's retained snapshot guards against the loss of the target. */
import { Exit } from "effect"
import type { MoveBackend } from "./moveBackend.ts"

export const moveOnGossip: MoveBackend = {
  allowsBatches: true,
  awaitsName: () => false,
  awaitClaim: () => Exit.void,
  saveState: () => Exit.void,
  discardState: () => {},
  commitIfReleased: (_, commit) => commit,
  awaitLiveClaims: () => Exit.void,
  onHandedOver: () => {}
}
