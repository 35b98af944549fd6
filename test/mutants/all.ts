/** Every mutant, in the order of the table. */
import { adoptedMutants } from "./adopted.ts"
import { callMutants } from "./calls.ts"
import { castMutants } from "./casts.ts"
import { claimMutants } from "./claims.ts"
import { extraMutants } from "./extras.ts"
import { generatedMutants } from "./generated.ts"
import { lifeMutants } from "./lives.ts"
import { membershipMutants } from "./membership.ts"
import { moveMutants } from "./moves.ts"
import type { Mutant } from "./mutant.ts"
import { registrationMutants } from "./registration.ts"
import { replicationMutants } from "./replication.ts"
import { roomMutants } from "./rooms.ts"
import { snapshotMutants } from "./snapshots.ts"

export const mutants: ReadonlyArray<Mutant> = [
  ...registrationMutants,
  ...adoptedMutants,
  ...claimMutants,
  ...moveMutants,
  ...replicationMutants,
  ...membershipMutants,
  ...callMutants,
  ...castMutants,
  ...snapshotMutants,
  ...lifeMutants,
  ...extraMutants,
  ...generatedMutants,
  ...roomMutants
]
