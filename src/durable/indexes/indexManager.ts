/**
 * Manages the indexes of the sworms that a node hosts. The node announces the indexes that its program has, and voids
 * the builds of all others.
 */
import { Effect, type Scope } from "effect"
import { indexesOf, isProjection } from "../../model/hosted/declaredIndexes.ts"
import type { Hosted } from "../../model/hosted/hostedSworm.ts"
import type { Core } from "../../node/core.ts"
import { LateBound } from "../../util/lateBound.ts"
import { sharedByCopies } from "../../util/sharedByCopies.ts"
import type { DurableParts } from "../durable.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"
import { announceIndexes } from "./announcements.ts"
import { invalidateBuild, readBuilds } from "./buildProgress.ts"
import { HostedIndex } from "./hostedIndex.ts"
import { RemoteQueries } from "./remoteQueries.ts"
import { indexPrefix } from "./rules.ts"

type IndexesByClient = WeakMap<object, ReadonlyArray<HostedIndex>>

/**
 * Returns the indexes of each hosted sworm, by its client. The map is global, since a route that is bundled with its
 * own copy of Sworm may use the client.
 */
const hostedIndexes: () => IndexesByClient = /* @__PURE__ */ sharedByCopies("hostedIndexes", () => new WeakMap())

/**
 * Finds an index by its name and its process type's name, not by object identity. A server that bundles each route
 * separately evaluates the index's declaration once for each route.
 */
export const hostedIndexOf = (client: object, typeName: string | undefined, name: string): HostedIndex | undefined =>
  hostedIndexes().get(client)?.find(({ index: { declared, type } }) => declared.name === name && type.name === typeName)

type IndexingParts = Pick<DurableParts, "durable" | "rows" | "waker">

/**
 * Manages the indexes of all sworms that this node hosts, and invalidates the stored indexes that its program lacks.
 */
export class IndexManager {
  readonly remote: RemoteQueries
  /** Tells whether the projection with this prefix is going to rebuild itself. */
  readonly awaitsRebuild: LateBound<(prefix: string) => Effect.Effect<boolean, StoreRequestFailure>> = new LateBound()
  readonly #core: Core
  readonly #parts: IndexingParts
  readonly #bySworm = new Map<string, ReadonlyArray<HostedIndex>>()
  /**
   * The sworms for which this node has invalidated the indexes that its program lacks, under the node's current lease.
   * Once per lease is enough, because no build can proceed while a host without the index holds a lease.
   */
  #checkedSworms = new Set<string>()

  constructor(core: Core, parts: IndexingParts) {
    this.#core = core
    this.#parts = parts
    this.remote = new RemoteQueries(core, this.#bySworm)
    // The entries of a damaged row are unknown, so the commit that replaces it can't remove them, and the index is
    // rebuilt.
    parts.rows?.onDamaged.connect((sworm) => this.#bySworm.get(sworm)?.forEach((index) => index.look(true)))
    parts.rows?.lacksIndex.connect((sworm, prefix) => this.#bySworm.has(sworm) && !this.#hasIndexFor(sworm, prefix))
    parts.rows?.beforeCommit.connect((sworm, { indexed }) => {
      // The indexes that this node lacks are also invalidated if the row has an entry of such an index, because the
      // entry may come from a builder that has never seen this node.
      const isKnown = this.#checkedSworms.has(sworm) && indexed.every((entry) => this.#hasIndexFor(sworm, entry))
      return isKnown || !this.#bySworm.has(sworm) ? undefined : this.#voidUnknownIndexes(sworm)
    })
  }

  of(sworm: string): ReadonlyArray<HostedIndex> {
    return this.#bySworm.get(sworm) ?? []
  }

  /** Whether `key`, an index entry or an index prefix, belongs to an index that this node has. */
  #hasIndexFor(sworm: string, key: string): boolean {
    return this.#bySworm.get(sworm)!.some(({ index }) => key.startsWith(index.prefix))
  }

  /**
   * Invalidates the stored indexes that this node's program lacks. A later build rewrites each row, so the store
   * rejects any commit of this node that arrives after that rewrite.
   */
  readonly #voidUnknownIndexes = Effect.fnUntraced({ self: this }, function* (this: IndexManager, sworm: string) {
    const { authority, processes } = this.#core.parts
    const [rows, checkedSworms] = [this.#parts.rows!, this.#checkedSworms]
    const isVisibleToBuilders = authority === undefined || (authority.holds() && processes.hosted(sworm) !== undefined)
    for (const [prefix, build] of yield* readBuilds(rows, sworm)) {
      if (!this.#hasIndexFor(sworm, prefix)) yield* invalidateBuild(rows, prefix, build)
    }
    if (isVisibleToBuilders) checkedSworms.add(sworm)
  })

  look(): void {
    // The set is replaced instead of cleared, so that a check that is still running can't add to it.
    if (this.#core.parts.authority?.holds() === false) this.#checkedSworms = new Set()
    for (const indexes of this.#bySworm.values()) indexes.forEach((index) => index.look())
  }

  /**
   * Sets up a sworm's indexes. It must be called before this node offers to host the sworm. If the store is
   * unavailable, the first commit voids the unknown indexes instead.
   */
  host({ client, id: sworm, types }: Hosted): Effect.Effect<void, never, Scope.Scope> {
    return Effect.gen({ self: this }, function* () {
      const { durable, rows, waker } = this.#parts
      if (rows === undefined) return
      const ownIndexes = [...types.values()].flatMap((type) =>
        indexesOf(type).map((declared) => {
          const prefix = indexPrefix(sworm, type.name, declared.name)
          const notifyBuilder = Effect.suspend(() => this.remote.notifyBuilder(sworm, prefix))
          const awaitsRebuild = isProjection(declared) ? this.awaitsRebuild.part(prefix) : Effect.succeed(false)
          return new HostedIndex(
            this.#core,
            { rows, durable, waker, sworm, type, declared, prefix },
            { notifyBuilder, awaitsRebuild }
          )
        })
      )
      if (client !== undefined) hostedIndexes().set(client, ownIndexes)
      const hadIndexes = (this.#bySworm.get(sworm)?.length ?? 0) > 0
      this.#bySworm.set(sworm, ownIndexes)
      if (ownIndexes.length > 0 || hadIndexes) announceIndexes(this.#core, sworm, this.#bySworm)

      this.#checkedSworms.delete(sworm)
      yield* Effect.ignore(Effect.interruptible(this.#voidUnknownIndexes(sworm)))
      for (const { run } of ownIndexes) yield* Effect.forkScoped(run)
    })
  }
}
