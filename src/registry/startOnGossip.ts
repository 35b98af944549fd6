/** A start on the gossip backend, where the registrar alone grants a name, and a claim counts as soon as it is written. */
import { Exit } from "effect"
import type { Core } from "../node/core.ts"
import type { StartBackend } from "./startBackend.ts"

export const startOnGossip = ({ initialSync, parts: { directory } }: Core): StartBackend => ({
  // A node that is still catching up with the cluster waits for that directly. Retries would sleep instead, and a test
  // whose clock stands still would hang.
  untilReady: () => initialSync.hasSynced ? Exit.void : initialSync.untilSyncedOrTimeout,
  usesStore: (sworm) => directory.isStored(sworm),
  sendsRequestsAhead: true,
  deadlines: undefined,
  asOwner: (_command, _minEpoch, start) => start(),
  grantAdopted: (_command, _minEpoch, claim) => claim(0),
  release: () => {},
  lacksLease: () => false,
  // The claim has no `replicas` field yet, because a merge takes that field as proof that an instance has stored something.
  firstClaimOfLife: (claim) => claim,
  awaitAcceptance: (started) => started
})
