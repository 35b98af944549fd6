/** A move on gossip, where no database has a say. The source's retained snapshot guards against the loss of the target. */
import { Exit } from "effect"
import type { MoveBackend } from "./moveBackend.ts"

export const moveOnGossip: MoveBackend = {
  allowsBatch: () => true,
  awaitsName: () => false,
  awaitClaim: () => Exit.void,
  saveState: () => Exit.void,
  discardState: () => {},
  isReleased: () => Exit.succeed(true),
  awaitLiveClaims: () => Exit.void,
  onHandedOver: () => {}
}
