/** The projections of a node. A writer needs a host of the sworm, and all other operations need only the store. */
import { Effect, type Scope } from "effect"
import { isProjection } from "../../model/hosted/declaredIndexes.ts"
import type {
  CatchUpRequest,
  NodeProjections,
  ProjectionStatus,
  ProjectionTarget
} from "../../model/hosted/projections.ts"
import type { Core } from "../../node/core.ts"
import { identitiesDiffer, type IdentityRecord, requestRebuild, UNKNOWN_IDENTITY } from "./identityRules.ts"
import { describeProjection, type ProjectionId, projectionIdOf, projectionPrefix } from "./rules.ts"
import { Unavailable } from "../../SwormError.ts"
import { announcedIndexes, announceTable } from "../indexes/announcements.ts"
import { invalidateBuild } from "../indexes/buildProgress.ts"
import type { HostedIndex } from "../indexes/hostedIndex.ts"
import type { IndexManager } from "../indexes/indexManager.ts"
import { possibleHosts } from "../../kinds/formerHolders.ts"
import type { RowStore } from "../store/rowStore.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"
import { catchUp } from "./catchUp.ts"
import { PollTrigger, pollWhileActive, type ProjectionTriggers } from "./pollTrigger.ts"
import { findProjections, hostsWith, NO_HOST, readStatus } from "./status.ts"
import { observed, projectionHosts, readIdentity, updateIdentity } from "./storedIdentity.ts"
import { StoredProjection } from "./storedProjection.ts"
import { runWriter } from "./writer.ts"

const MONITOR_EVERY_MS = 15_000

const NO_STORE = "this node doesn't have the cluster's database. Use a node that hosts the sworm"

export class Projections implements NodeProjections {
  readonly #core: Core
  readonly #rows: RowStore | undefined
  readonly #indexManager: IndexManager
  readonly #triggers: ProjectionTriggers = {
    work: new PollTrigger(),
    progress: new PollTrigger(),
    activity: new PollTrigger()
  }
  readonly #statusByPrefix = new Map<string, { readonly status: ProjectionStatus; readonly readMs: number }>()

  constructor(core: Core, rows: RowStore | undefined, indexManager: IndexManager) {
    this.#core = core
    this.#rows = rows
    this.#indexManager = indexManager
    rows?.markerStored.listen(this.#triggers.activity.fire)
    core.parts.changed.listen(this.#triggers.activity.fire)
    indexManager.awaitsRebuild.connect((prefix) => {
      const stored = new StoredProjection(core, rows!, projectionIdOf(prefix))
      return Effect.map(
        readIdentity(stored),
        ({ record }) => observed(stored, this.#withOwnIdentity(stored, record)).isOutdated
      )
    })
  }

  /** Marks a record as outdated if this host has another identity, even before the host has offered the sworm. */
  #withOwnIdentity({ id }: StoredProjection, record: IdentityRecord): IdentityRecord {
    return identitiesDiffer(record, this.#hosted(id)?.identity ?? record) ? { ...record, isOutdated: true } : record
  }

  #wakeWriters(): void {
    this.#triggers.work.fire()
    this.#triggers.activity.fire()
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
      Effect.flatMap(() => rows === undefined ? Effect.fail({ detail: NO_STORE }) : use(rows)),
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
    const hosted = this.#hosted(id)
    if (hosted === undefined) return undefined
    const { durable, prefix, rows, type } = hosted.index
    const identity = { ...hosted.identity ?? UNKNOWN_IDENTITY, table: target.table }
    announceTable(this.#core, prefix, target.table)
    const notifyBuilder = Effect.suspend(() => this.#indexManager.remote.notifyBuilder(id.sworm, prefix))
    const writing = { stored: new StoredProjection(this.#core, rows, id), type, target, identity, notifyBuilder }
    return runWriter(writing, this.#triggers, () => durable.isPrivate)
  }

  caughtUp(id: ProjectionId, request: CatchUpRequest): Effect.Effect<void, Unavailable> {
    const hooks = {
      progress: this.#triggers.progress,
      hurryBuild: Effect.suspend(() => this.#hosted(id)?.hurry ?? Effect.void),
      wakeWriters: () => this.#wakeWriters()
    }
    return this.#withProjection("wait for", id, (stored) => catchUp(stored, request, hooks))
  }

  rebuild(id: ProjectionId, deleteUnknown: boolean): Effect.Effect<void, Unavailable> {
    const { node, wallMs } = this.#core.parts
    return this.#withProjection("rebuild", id, (stored) =>
      Effect.gen({ self: this }, function* () {
        if (hostsWith(stored) === "none") return yield* Effect.fail({ detail: NO_HOST })
        yield* stored.restartBuild((right) => deleteUnknown ? "all" : right === "all" ? "none" : right)
        yield* updateIdentity(
          stored,
          (record) => requestRebuild(record, projectionHosts(this.#core, stored.prefix), node.boot, wallMs())
        )
        yield* this.#indexManager.remote.notifyBuilder(id.sworm, stored.prefix)
        this.#triggers.activity.fire()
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
    // The monitor of a private store doesn't read an unchanged backlog again, so the lag is extended to the present.
    return [...this.#statusByPrefix.values()].map(({ readMs, status }) => {
      const unreadMs = Math.floor(Math.max(0, this.#core.parts.nowMs() - readMs - MONITOR_EVERY_MS))
      return status.backlog === 0 ? status : { ...status, lagMs: status.lagMs + unreadMs }
    })
  }

  /**
   * Monitors a hosted sworm's projections. The writer can't do that, since a missing writer must be noticed too. This must
   * be called before the node changes a state, because a host with another identity may end before any other node sees it.
   */
  host(sworm: string): Effect.Effect<void, never, Scope.Scope> {
    const projections = this.#indexManager.of(sworm).filter(({ index }) => isProjection(index.declared))
    return Effect.forEach(projections, (hosted) => {
      const stored = new StoredProjection(this.#core, hosted.index.rows, projectionIdOf(hosted.prefix))
      const compareIdentity = updateIdentity(stored, (record) => this.#withOwnIdentity(stored, record))
      const monitor = this.#monitor(stored, () => hosted.index.durable.isPrivate)
      return Effect.andThen(Effect.ignore(Effect.interruptible(compareIdentity)), Effect.forkScoped(monitor))
    }, { discard: true })
  }

  #monitor(stored: StoredProjection, isPrivate: () => boolean): Effect.Effect<never> {
    const { id: { sworm }, prefix } = stored
    const core = this.#core
    const { node, nowMs } = core.parts
    const forget = Effect.sync(() => void this.#statusByPrefix.delete(prefix))
    let allHostsHadItMs = nowMs()
    const refresh = Effect.suspend(() => {
      if (hostsWith(stored) === "all") allHostsHadItMs = nowMs()
      const isLeftToOtherHost = possibleHosts(core, sworm).some((host) =>
        host.id < node.id && host.status === "alive" && announcedIndexes(core, host, sworm).includes(prefix)
      )
      // A host without the projection leaves no markers, so its changes may have waited since that host appeared.
      const unmarkedMs = nowMs() - allHostsHadItMs
      return isLeftToOtherHost ? Effect.as(forget, 0) : Effect.map(readStatus(stored), (status) => {
        const lagMs = Math.floor(Math.max(status.lagMs, unmarkedMs))
        this.#statusByPrefix.set(prefix, { status: { ...status, lagMs }, readMs: nowMs() })
        return Infinity
      })
    })
    // The monitor has a trigger of its own for work, so that a waiting `caughtUp` doesn't hurry it.
    const triggers = { ...this.#triggers, work: new PollTrigger() }
    const refreshAll = pollWhileActive(triggers, isPrivate, MONITOR_EVERY_MS, Effect.orElseSucceed(refresh, () => 0))
    return Effect.ensuring(refreshAll, forget)
  }
}
