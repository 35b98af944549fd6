/** Waits until a projection's table has all earlier changes: first for its build, and then for its markers. */
import { Effect } from "effect"
import type { CatchUpRequest, ProjectionStatus } from "../../model/hosted/projections.ts"
import { awaitsWriter, hasStoredIdentity } from "./identityRules.ts"
import { describeSharedTable, describeUnknownRows, SHARED_TABLE_ADVICE, UNKNOWN_ROWS_ADVICE } from "./rules.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"
import { makeMarkerCheck } from "./markerCheck.ts"
import type { PollTrigger } from "./pollTrigger.ts"
import { NO_HOST, readStatus } from "./status.ts"
import { projectionHosts, readIdentity } from "./storedIdentity.ts"
import type { StoredProjection } from "./storedProjection.ts"

const POLL_MS = 200

const UNFINISHED_DEPLOY =
  "its hosts have different versions of it, and it is rebuilt when they agree. Finish the deploy, or pass " +
  "waitForDeploy: false if the deploy waits for this call"
const WRITER_ADVICE = "Check that a host has Projection.layer, and look for warnings in that host's log"

/** Returns the reason why the caller has to wait, or `undefined` if there is none. */
type ObstacleCheck = Effect.Effect<string | undefined, StoreRequestFailure>

/** How a waiting caller hurries the work of its own node. */
export interface CatchUpHooks {
  readonly progress: PollTrigger
  readonly hurryBuild: Effect.Effect<unknown, StoreRequestFailure>
  readonly wakeWriters: () => void
}

/** Says why a table differs from the store until an operator acts, if it does. */
const whyNeedsOperator = ({ sharesTableWith, unknownRows, waitsFor }: ProjectionStatus): string | undefined => {
  if (sharesTableWith !== undefined) return `it ${describeSharedTable(sharesTableWith)}: ${SHARED_TABLE_ADVICE}`
  const subject = waitsFor === "confirmation" ? "it has changed, and its rebuild waits for a confirmation. It" : "it"
  return unknownRows === 0 ? undefined : `${subject} ${describeUnknownRows(unknownRows)}: ${UNKNOWN_ROWS_ADVICE}`
}

const whyUnbuilt = ({ failure, status }: ProjectionStatus): string | undefined =>
  ({
    Following: undefined,
    Building: failure ?? `its backfill has not finished. ${WRITER_ADVICE}`,
    HostLacksIt: "a host lacks it. Finish the deploy",
    Removed: NO_HOST
  })[status]

/**
 * While the hosts differ, the rebuild waits for the end of the deploy. The present build serves a caller for whose identity it
 * was made. A writer that moves to another table discards the comparison, so a build with a comparison has the stored table.
 */
const checkDuringDeploy = Effect.fnUntraced(function* (
  stored: StoredProjection,
  { identity, waitsForDeploy }: CatchUpRequest,
  status: ProjectionStatus
): Effect.fn.Return<string | undefined, StoreRequestFailure> {
  const { record } = yield* readIdentity(stored)
  const [{ compared }, { generation, phase }] = [yield* stored.record(), yield* stored.build()]
  const hosts = projectionHosts(stored.core, stored.prefix)
  const table = hosts.find(({ boot }) => boot === stored.core.parts.node.boot)?.table ?? null
  const isOwnBuild = compared?.generation === generation && hasStoredIdentity({ ...identity, table }, record, hosts)
  if (waitsForDeploy && !isOwnBuild) return UNFINISHED_DEPLOY
  return status.status === "Building" && phase === "whole" ? undefined : whyUnbuilt(status)
})

export const catchUp = (
  stored: StoredProjection,
  request: CatchUpRequest,
  { hurryBuild, progress, wakeWriters }: CatchUpHooks
): Effect.Effect<void, StoreRequestFailure> => {
  let obstacle = "the store has not responded"
  let refusal: string | undefined
  /** Repeats a check, also if the store fails, until the check finds no obstacle. */
  const waitFor = (check: ObstacleCheck): Effect.Effect<void> =>
    progress.poll(
      POLL_MS,
      Effect.map(Effect.catch(check, ({ detail }) => Effect.succeed(detail)), (found) => {
        if (found === undefined) return true
        obstacle = found
        wakeWriters()
        return false
      })
    )
  const checkBuild: ObstacleCheck = Effect.gen(function* () {
    yield* hurryBuild
    // This is read first, because a writer stores its boot after it has checked the identity.
    const [{ writerBoot }, { record }] = [yield* stored.record(), yield* readIdentity(stored)]
    if (awaitsWriter(record, projectionHosts(stored.core, stored.prefix), writerBoot)) {
      return `no writer has reached its table. ${WRITER_ADVICE}`
    }
    const status = yield* readStatus(stored)
    refusal = whyNeedsOperator(status)
    if (status.waitsFor === "deploy") return yield* checkDuringDeploy(stored, request, status)
    return status.waitsFor === "confirmation" || status.sharesTableWith !== undefined ? undefined : whyUnbuilt(status)
  })
  const checkMarkers: ObstacleCheck = Effect.map(
    makeMarkerCheck(stored),
    (marker) => marker && `the row of "${marker.name}" has not been written. ${WRITER_ADVICE}`
  )
  return Effect.andThen(waitFor(checkBuild), waitFor(checkMarkers)).pipe(
    Effect.timeoutOrElse({
      duration: request.timeoutMs,
      orElse: () => Effect.fail({ detail: `after ${request.timeoutMs} ms, ${obstacle}` })
    }),
    Effect.flatMap(() => refusal === undefined ? Effect.void : Effect.fail({ detail: refusal }))
  )
}
