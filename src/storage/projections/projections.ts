/** The projections of a node. A writer needs a host of the sworm, and all other operations need only the store. */
import { Effect, type Scope } from "effect"
import { isProjection } from "../../model/hosted/declaredIndexes.ts"
import type { NodeProjections, ProjectionStatus, ProjectionTarget } from "../../model/hosted/projections.ts"
import type { Core } from "../../node/core.ts"
import {
  type ChangeMarker,
  describeProjection,
  describeUnknownRows,
  type ProjectionId,
  projectionIdOf,
  projectionPrefix,
  UNKNOWN_ROWS_ADVICE
} from "../../protocol/rules/projections.ts"
import { Unavailable } from "../../SwormError.ts"
import { invalidateBuild } from "../indexes/buildProgress.ts"
import { announcedIndexes, type HostedIndex } from "../indexes/hostedIndex.ts"
import type { IndexManager } from "../indexes/indexManager.ts"
import { possibleHosts } from "../snapshots/formerHolders.ts"
import type { RowStore } from "../snapshots/rowStore.ts"
import type { StoreRequestFailure } from "../snapshots/storeRequests.ts"
import { findProjections, hostsWith, readStatus } from "./status.ts"
import { PROJECTION_PAGE_SIZE, StoredProjection } from "./storedProjection.ts"
import { PollTrigger, runWriter, type WriterTriggers } from "./writer.ts"

const MONITOR_EVERY_MS = 15_000
const CATCH_UP_POLL_MS = 200
/** A rebuild competes with the steps of a running build for the build's item. */
const MAX_VOID_RETRIES = 5

const NO_STORE = "this node doesn't have the cluster's database. Use a node that hosts the sworm"
const NO_HOST = "no host of the sworm declares it"
const WRITER_ADVICE = "Check that a host has Projection.layer, and look for warnings in that host's log"

export class Projections implements NodeProjections {
  readonly #core: Core
  readonly #rows: RowStore | undefined
  readonly #indexManager: IndexManager
  readonly #triggers: WriterTriggers = { work: new PollTrigger(), progress: new PollTrigger() }
  readonly #statusByPrefix = new Map<string, ProjectionStatus>()

  constructor(core: Core, rows: RowStore | undefined, indexManager: IndexManager) {
    this.#core = core
    this.#rows = rows
    this.#indexManager = indexManager
  }

  #hosted(id: ProjectionId): HostedIndex | undefined {
    return this.#indexManager.of(id.sworm).find(({ prefix }) => prefix === projectionPrefix(id))
  }

  #withStore<A>(
    operation: string,
    use: (rows: RowStore) => Effect.Effect<A, StoreRequestFailure>
  ): Effect.Effect<A, Unavailable> {
    const rows = this.#rows
    return this.#core.initialSync.untilSyncedOrTimeout.pipe(
      Effect.flatMap(() => rows?.transactions === undefined ? Effect.fail({ detail: NO_STORE }) : use(rows)),
      Effect.mapError(({ detail }) => new Unavailable({ operation, detail }))
    )
  }

  #withProjection(
    verb: string,
    id: ProjectionId,
    use: (stored: StoredProjection) => Effect.Effect<void, StoreRequestFailure>
  ): Effect.Effect<void, Unavailable> {
    return this.#withStore(
      `${verb} the ${describeProjection(id)}`,
      (rows) => use(new StoredProjection(this.#core, rows, id))
    )
  }

  writer(id: ProjectionId, target: ProjectionTarget): Effect.Effect<void> | undefined {
    const index = this.#hosted(id)?.index
    return index &&
      runWriter({ stored: new StoredProjection(this.#core, index.rows, id), type: index.type, target }, this.#triggers)
  }

  caughtUp(id: ProjectionId, timeoutMs: number): Effect.Effect<void, Unavailable> {
    const { progress, work } = this.#triggers
    return this.#withProjection("wait for", id, (stored) => {
      let obstacle = "the store has not responded"
      /** Repeats a check, also if the store fails, until the check finds no obstacle. */
      const waitFor = (check: Effect.Effect<string | undefined, StoreRequestFailure>): Effect.Effect<void> =>
        progress.poll(
          CATCH_UP_POLL_MS,
          Effect.map(Effect.catch(check, ({ detail }) => Effect.succeed(detail)), (found) => {
            if (found === undefined) return true
            obstacle = found
            work.fire()
            return false
          })
        )
      let unknownRows = 0
      const checkBuild = Effect.gen({ self: this }, function* () {
        yield* this.#hosted(id)?.hurry ?? Effect.void
        const current = yield* readStatus(stored)
        unknownRows = current.unknownRows
        return {
          Following: undefined,
          Building: current.failure ?? `its backfill has not finished. ${WRITER_ADVICE}`,
          HostLacksIt: "a host lacks it. Finish the deploy",
          Removed: NO_HOST
        }[current.status]
      })
      return Effect.andThen(waitFor(checkBuild), waitFor(makeMarkerCheck(stored))).pipe(
        Effect.timeoutOrElse({
          duration: timeoutMs,
          orElse: () => Effect.fail({ detail: `after ${timeoutMs} ms, ${obstacle}` })
        }),
        Effect.filterOrFail(
          () => unknownRows === 0,
          () => ({ detail: `it ${describeUnknownRows(unknownRows)}: ${UNKNOWN_ROWS_ADVICE}` })
        )
      )
    })
  }

  rebuild(id: ProjectionId, deleteUnknown: boolean): Effect.Effect<void, Unavailable> {
    return this.#withProjection("rebuild", id, (stored) =>
      Effect.gen({ self: this }, function* () {
        if (hostsWith(stored) === "none") return yield* Effect.fail({ detail: NO_HOST })
        const discardBuild = Effect.flatMap(
          stored.build(),
          (build) => invalidateBuild(stored.rows, stored.prefix, build)
        )
        yield* Effect.retry(discardBuild, { times: MAX_VOID_RETRIES })
        yield* stored.requestComparison((right) => deleteUnknown ? "all" : right === "all" ? "none" : right)
        yield* this.#indexManager.remote.notifyBuilder(id.sworm, stored.prefix)
      }))
  }

  purge(id: ProjectionId): Effect.Effect<void, Unavailable> {
    return this.#withProjection("purge", id, (stored) =>
      Effect.gen(function* () {
        if (hostsWith(stored) !== "none") {
          return yield* Effect.fail({ detail: "a host still declares it. Deploy a program without it first" })
        }
        // The hosts may only be stopped. If they return with the projection, a backfill must replace the markers.
        yield* invalidateBuild(stored.rows, stored.prefix, yield* stored.build())
        for (let page = yield* stored.markers(); page.length > 0; page = yield* stored.markers(page.at(-1))) {
          yield* stored.removeMarkers(page, Infinity)
        }
      }))
  }

  list(): Effect.Effect<ReadonlyArray<ProjectionStatus>, Unavailable> {
    return this.#withStore("list the projections", (rows) =>
      Effect.flatMap(
        findProjections(this.#core, rows),
        (ids) => Effect.forEach(ids, (id) => readStatus(new StoredProjection(this.#core, rows, id)))
      ))
  }

  monitored(): ReadonlyArray<ProjectionStatus> {
    return [...this.#statusByPrefix.values()]
  }

  /** Monitors a hosted sworm's projections. The writer can't do that, since a missing writer must be noticed too. */
  host(sworm: string): Effect.Effect<void, never, Scope.Scope> {
    const projections = this.#indexManager.of(sworm).filter(({ index }) => isProjection(index.declared))
    return Effect.forEach(projections, (hosted) => Effect.forkScoped(this.#monitor(hosted)), { discard: true })
  }

  #monitor({ index: { prefix, rows, sworm } }: HostedIndex): Effect.Effect<never> {
    const core = this.#core
    const { node, nowMs } = core.parts
    const stored = new StoredProjection(core, rows, projectionIdOf(prefix))
    const forget = Effect.sync(() => void this.#statusByPrefix.delete(prefix))
    let allHostsHadItMs = nowMs()
    const refresh = Effect.suspend(() => {
      if (hostsWith(stored) === "all") allHostsHadItMs = nowMs()
      const isLeftToOtherHost = possibleHosts(core, sworm).some((host) =>
        host.id < node.id && host.status === "alive" && announcedIndexes(core, host).includes(prefix)
      )
      // A host without the projection leaves no markers, so its changes may have waited since that host appeared.
      const unmarkedMs = nowMs() - allHostsHadItMs
      return isLeftToOtherHost ? forget : Effect.map(readStatus(stored), (status) => {
        this.#statusByPrefix.set(prefix, { ...status, lagMs: Math.floor(Math.max(status.lagMs, unmarkedMs)) })
      })
    })
    return Effect.ensuring(
      Effect.forever(Effect.andThen(Effect.ignore(refresh), Effect.sleep(MONITOR_EVERY_MS))),
      forget
    )
  }
}

/**
 * Returns a check that names a change which the table still lacks. Its runs together read each page of markers only once,
 * so later changes can't keep a caller waiting.
 */
const makeMarkerCheck = (stored: StoredProjection): Effect.Effect<string | undefined, StoreRequestFailure> => {
  let page: ReadonlyArray<ChangeMarker> | undefined
  let waiting: ChangeMarker | undefined
  return Effect.gen(function* () {
    for (page ??= yield* stored.markers(); page.length > 0; page = yield* stored.markers(page.at(-1))) {
      if (waiting === undefined || !(yield* stored.rows.item(waiting.key))) waiting = (yield* stored.remaining(page))[0]
      if (waiting !== undefined) return `the row of "${waiting.name}" has not been written. ${WRITER_ADVICE}`
      if (page.length < PROJECTION_PAGE_SIZE) break
    }
    return undefined
  })
}
