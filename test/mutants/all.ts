/** Every mutant, in the order of the table. */
import { adoptedMutants } from "./adopted.ts"
import { auditMutants } from "./audit.ts"
import { callMutants } from "./calls.ts"
import { castMutants } from "./casts.ts"
import { looseChangeMutants } from "./changesOutsideTurns.ts"
import { claimMutants } from "./claims.ts"
import { commitMutants } from "./commits.ts"
import { databaseMutants } from "./databases.ts"
import { etcdMutants } from "./etcd.ts"
import { evictionMutants } from "./evictions.ts"
import { extraMutants } from "./extras.ts"
import { generatedMutants } from "./generated.ts"
import { inboxMutants } from "./inboxes.ts"
import { indexMutants } from "./indexes.ts"
import { projectionMutants } from "./projections.ts"
import { keyMutants } from "./keys.ts"
import { lifecycleMutants } from "./lifecycle.ts"
import { lifetimeMutants } from "./lifetimes.ts"
import { listingMutants } from "./listing.ts"
import { lifeMutants } from "./lives.ts"
import { membershipMutants } from "./membership.ts"
import { moveMutants } from "./moves.ts"
import type { Mutant } from "./mutant.ts"
import { originMutants } from "./origins.ts"
import { pacingMutants } from "./pacing.ts"
import { readMutants } from "./reads.ts"
import { registrationMutants } from "./registration.ts"
import { replicationMutants } from "./replication.ts"
import { reportMutants } from "./reports.ts"
import { rivalMutants } from "./rivals.ts"
import { roomMutants } from "./rooms.ts"
import { sendMutants } from "./sends.ts"
import { sheddingMutants } from "./shedding.ts"
import { snapshotMutants } from "./snapshots.ts"
import { storedMutants } from "./stored.ts"
import { streamMutants } from "./streams.ts"
import { strictNameMutants } from "./strictNames.ts"
import { turnMutants } from "./turns.ts"
import { unmetMutants } from "./unmet.ts"
import { webMutants } from "./web.ts"
import { workflowMutants } from "./workflows.ts"

export const mutants: ReadonlyArray<Mutant> = [
  ...registrationMutants,
  ...adoptedMutants,
  ...claimMutants,
  ...moveMutants,
  ...replicationMutants,
  ...membershipMutants,
  ...callMutants,
  ...keyMutants,
  ...castMutants,
  ...snapshotMutants,
  ...turnMutants,
  ...streamMutants,
  ...sendMutants,
  ...inboxMutants,
  ...auditMutants,
  ...rivalMutants,
  ...storedMutants,
  ...commitMutants,
  ...readMutants,
  ...indexMutants,
  ...projectionMutants,
  ...lifeMutants,
  ...looseChangeMutants,
  ...lifecycleMutants,
  ...lifetimeMutants,
  ...extraMutants,
  ...pacingMutants,
  ...sheddingMutants,
  ...listingMutants,
  ...strictNameMutants,
  ...unmetMutants,
  ...reportMutants,
  ...originMutants,
  ...databaseMutants,
  ...etcdMutants,
  ...evictionMutants,
  ...generatedMutants,
  ...webMutants,
  ...roomMutants,
  ...workflowMutants
]
