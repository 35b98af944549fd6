/** Reads how far projections are behind, for the command, the metrics and `sworm doctor`. */
import { Effect } from "effect"
import { MAX_COUNTED_MARKERS, type ProjectionStatus } from "../../model/hosted/projections.ts"
import type { Core } from "../../node/core.ts"
import { endOfPrefix } from "../collections/rules.ts"
import { isDeployUnfinished } from "./identityRules.ts"
import { describeProjection, MARKERS, type ProjectionId, projectionIdOf, projectionPrefixIn } from "./rules.ts"
import { announcedIndexes } from "../indexes/announcements.ts"
import { readItems } from "../indexes/buildProgress.ts"
import { possibleHosts } from "../../kinds/formerHolders.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"
import { observed, projectionHosts, readIdentity } from "./storedIdentity.ts"
import type { StoredProjection } from "./storedProjection.ts"

export const NO_HOST = "no host of the sworm declares it"

const MAX_LAG_MS = 60_000
const COMPARISON_FAILURE = "its table can't be compared with the store. The log of the writer's node has the error"

/** Says which hosts of its sworm have declared a projection. */
export const hostsWith = ({ core, id, prefix }: StoredProjection): "none" | "some" | "all" => {
  const flags = possibleHosts(core, id.sworm).map((host) => announcedIndexes(core, host, id.sworm).includes(prefix))
  return !flags.includes(true) ? "none" : flags.includes(false) ? "some" : "all"
}

export const readStatus = (stored: StoredProjection): Effect.Effect<ProjectionStatus, StoreRequestFailure> =>
  Effect.gen(function* () {
    // The identity is read first, because a rebuild discards the build before it stores the new identity.
    const { record: identity, sharers: [sharer] } = yield* readIdentity(stored)
    const { compared, hasComparisonFailed } = yield* stored.record()
    const { failure, generation, phase } = yield* stored.build()
    const markers = yield* stored.markers(undefined, MAX_COUNTED_MARKERS)
    const [hosts, nowMs] = [hostsWith(stored), stored.core.parts.wallMs()]
    const { isConfirmed, isOutdated } = observed(stored, identity)
    const isBuilt = !isOutdated && phase === "whole" && compared?.generation === generation
    const declaringHosts = projectionHosts(stored.core, stored.prefix)
    const isHeld = identity.isOutdated && !isConfirmed && (compared?.unknownRows ?? 0) > 0 &&
      declaringHosts.some(({ table }) => table === identity.table)
    const waitsFor = isOutdated && isDeployUnfinished(declaringHosts) ? "deploy" : isHeld ? "confirmation" : undefined
    return {
      ...stored.id,
      status: hosts === "none" ? "Removed" : hosts === "some" ? "HostLacksIt" : isBuilt ? "Following" : "Building",
      backlog: markers.length,
      lagMs: Math.max(0, ...markers.map(({ atMs }) => nowMs - atMs)),
      unknownRows: compared?.unknownRows ?? 0,
      failure: failure ?? (hasComparisonFailed ? COMPARISON_FAILURE : null),
      ...waitsFor && { waitsFor },
      ...sharer && { sharesTableWith: sharer }
    }
  })

/** Finds the projections that a host has, or that have markers. The latter take one request each. */
export const findProjections = (
  core: Core,
  rows: RowStore
): Effect.Effect<ReadonlyArray<ProjectionId>, StoreRequestFailure> =>
  Effect.gen(function* () {
    const announced = core.parts.directory.sworms().flatMap((sworm) =>
      possibleHosts(core, sworm).flatMap((host) => announcedIndexes(core, host, sworm))
    )
    const prefixes = new Set(announced.flatMap((prefix) => projectionPrefixIn(prefix) ?? []))
    for (let from = MARKERS;;) {
      const [marker] = yield* readItems(rows, from, endOfPrefix(MARKERS), 1)
      const prefix = marker && projectionPrefixIn(marker[0].slice(MARKERS.length))
      if (prefix === undefined) return [...prefixes].sort().map(projectionIdOf)
      prefixes.add(prefix)
      from = endOfPrefix(MARKERS + prefix)!
    }
  })

/** Says why a projection's table is outdated, or returns `undefined` if its lag is normal. */
export const whyBehind = (projection: ProjectionStatus): string | undefined => {
  const { failure, lagMs, status } = projection
  const subject = `The ${describeProjection(projection)}`
  if (failure !== null && status !== "Following") return `${subject} can't finish its backfill: ${failure}`
  // An outage of the table also fails the comparison, but the lag matters more.
  if (lagMs < MAX_LAG_MS) return failure === null ? undefined : `${subject} may keep stray rows: ${failure}`
  const cause = status === "HostLacksIt" ? ", and a host lacks it" : ""
  return `${subject} is ${Math.round(lagMs / 1000)} seconds behind${cause}`
}
