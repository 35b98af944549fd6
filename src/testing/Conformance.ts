/**
 * The conformance cases that every backend must pass. They are independent of test runners: write a harness that starts
 * nodes of the backend, and run each case with any runner.
 *
 * @module
 */
import { cases as names } from "./conformance/aliasesAndQueries.ts"
import { cases as batchMethods } from "./conformance/batchMethods.ts"
import { cases as calls } from "./conformance/calls.ts"
import { cases as daemons } from "./conformance/daemons.ts"
import { cases as deletions } from "./conformance/deletions.ts"
import { cases as durableNames } from "./conformance/durableNames.ts"
import { cases as exclusiveResources } from "./conformance/exclusiveResources.ts"
import { cases as existsAndList } from "./conformance/existsAndList.ts"
import { cases as failures } from "./conformance/failures.ts"
import { cases as groups } from "./conformance/groups.ts"
import type { ConformanceCase } from "./conformance/Harness.ts"
import { cases as keys } from "./conformance/idempotencyKeys.ts"
import { cases as idleNames } from "./conformance/idleNames.ts"
import { cases as links } from "./conformance/links.ts"
import { cases as manyProcesses } from "./conformance/manyProcesses.ts"
import { cases as membership } from "./conformance/membership.ts"
import { cases as messaging } from "./conformance/messaging.ts"
import { cases as metadata } from "./conformance/metadata.ts"
import { cases as moves } from "./conformance/moves.ts"
import { cases as passivation } from "./conformance/passivation.ts"
import { cases as placements } from "./conformance/placements.ts"
import { cases as quorums } from "./conformance/quorums.ts"
import { cases as races } from "./conformance/races.ts"
import { cases as readiness } from "./conformance/readiness.ts"
import { cases as rebalancing } from "./conformance/rebalancing.ts"
import { cases as registration } from "./conformance/registration.ts"
import { cases as restarts } from "./conformance/restarts.ts"
import { cases as shutdowns } from "./conformance/shutdowns.ts"
import { cases as starts } from "./conformance/starts.ts"
import { cases as stoppedGroupMembers } from "./conformance/stoppedGroupMembers.ts"
import { cases as storedNames } from "./conformance/storedNames.ts"
import { cases as streaming } from "./conformance/streaming.ts"
import { cases as stress } from "./conformance/stress.ts"
import { cases as supervision } from "./conformance/supervision.ts"
import { cases as timers } from "./conformance/timers.ts"
import { cases as timerTurns } from "./conformance/timerTurns.ts"
import { cases as views } from "./conformance/views.ts"
import { cases as watches } from "./conformance/watches.ts"

export { ConformanceFailure } from "./conformance/assertions.ts"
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
  ...batchMethods,
  ...metadata,
  ...watches,
  ...stress,
  ...readiness,
  ...calls,
  ...restarts,
  ...supervision,
  ...links,
  ...shutdowns,
  ...deletions,
  ...exclusiveResources,
  ...timers,
  ...passivation,
  ...placements,
  ...rebalancing,
  ...quorums,
  ...daemons,
  ...manyProcesses,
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
  ...existsAndList,
  ...stoppedGroupMembers
]
