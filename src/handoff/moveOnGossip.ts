/** A move on gossip, where no database has a say. The source's retained snapshot guards against the loss of the target. */
import { Effect, Exit } from "effect"
import type { Core } from "../node/core.ts"
import { confirmBeforeNextEpoch } from "../node/skippedEpochs.ts"
import type { MoveBackend } from "./moveBackend.ts"
import { handoffError } from "./packProcess.ts"

const UNCONFIRMED_DETAIL = "too few members have confirmed where it runs. Check the network, and try again"

export const moveOnGossip = (core: Core): MoveBackend => ({
  allowsBatch: () => true,
  awaitsName: () => false,
  awaitClaim: (process, target) =>
    Effect.flatMapEager(
      confirmBeforeNextEpoch(core, process) ?? Exit.succeed(true),
      (isConfirmed) => isConfirmed ? Exit.void : Exit.fail(handoffError(process, target, "Busy", UNCONFIRMED_DETAIL))
    ),
  saveState: () => Exit.void,
  discardState: () => {},
  isReleased: () => Exit.succeed(true),
  awaitLiveClaims: () => Exit.void,
  onHandedOver: () => {}
})
