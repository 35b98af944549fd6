/**
 * The conformance cases that every backend must pass. They are independent of test runners: write a harness that starts
 * nodes of the backend, and run each case with any runner.
 *
 * @module
 */
import { cases as absentMembers } from "./conformance/absentMembers.ts"
import { cases as calls } from "./conformance/calls.ts"
import { cases as crowds } from "./conformance/crowds.ts"
import { cases as daemons } from "./conformance/daemons.ts"
import { cases as durableNames } from "./conformance/durableNames.ts"
import { cases as ends } from "./conformance/ends.ts"
import { cases as existingNames } from "./conformance/existingNames.ts"
import { cases as failures } from "./conformance/failures.ts"
import { cases as groups } from "./conformance/groups.ts"
import type { ConformanceCase } from "./conformance/Harness.ts"
import { cases as holding } from "./conformance/holding.ts"
import { cases as idleNames } from "./conformance/idleNames.ts"
import { cases as keys } from "./conformance/keys.ts"
import { cases as links } from "./conformance/links.ts"
import { cases as manyAtOnce } from "./conformance/manyAtOnce.ts"
import { cases as membership } from "./conformance/membership.ts"
import { cases as messaging } from "./conformance/messaging.ts"
import { cases as metadata } from "./conformance/metadata.ts"
import { cases as moves } from "./conformance/moves.ts"
import { cases as names } from "./conformance/names.ts"
import { cases as placements } from "./conformance/placements.ts"
import { cases as quorums } from "./conformance/quorums.ts"
import { cases as races } from "./conformance/races.ts"
import { cases as readiness } from "./conformance/readiness.ts"
import { cases as redistribution } from "./conformance/redistribution.ts"
import { cases as registration } from "./conformance/registration.ts"
import { cases as residency } from "./conformance/residency.ts"
import { cases as restarts } from "./conformance/restarts.ts"
import { cases as shutdowns } from "./conformance/shutdowns.ts"
import { cases as starts } from "./conformance/starts.ts"
import { cases as storedNames } from "./conformance/storedNames.ts"
import { cases as storms } from "./conformance/storms.ts"
import { cases as streaming } from "./conformance/streaming.ts"
import { cases as supervision } from "./conformance/supervision.ts"
import { cases as timers } from "./conformance/timers.ts"
import { cases as timerTurns } from "./conformance/timerTurns.ts"
import { cases as views } from "./conformance/views.ts"
import { cases as watches } from "./conformance/watches.ts"

export { ConformanceFailure } from "./conformance/check.ts"
export {
  type BackendNode,
  type BackendServices,
  type Capability,
  type ConformanceCase,
  type Harness,
  type HarnessStores,
  type Missing,
  skipReason,
  type StartOptions
} from "./conformance/Harness.ts"

/** All conformance cases. Cases marked `slow` take many seconds each. */
export const cases: ReadonlyArray<ConformanceCase> = [
  ...membership,
  ...registration,
  ...races,
  ...starts,
  ...names,
  ...manyAtOnce,
  ...metadata,
  ...watches,
  ...storms,
  ...readiness,
  ...calls,
  ...restarts,
  ...supervision,
  ...links,
  ...shutdowns,
  ...ends,
  ...holding,
  ...timers,
  ...residency,
  ...placements,
  ...redistribution,
  ...quorums,
  ...daemons,
  ...crowds,
  ...groups,
  ...messaging,
  ...streaming,
  ...moves,
  ...failures,
  ...keys,
  ...timerTurns,
  ...views,
  ...durableNames,
  ...idleNames,
  ...storedNames,
  ...existingNames,
  ...absentMembers
]
