/** The indexes of the sworms that a node hosts. It announces those that it has, and voids those that it lacks. */
import { Effect, type Scope } from "effect"
import type { Hosted } from "../../model/hosted/hosted.ts"
import { indexesOf } from "../../model/hosted/indexes.ts"
import type { Core } from "../../node/core.ts"
import { indexPrefix } from "../../protocol/rules/indexes.ts"
import { INDEXES_KEY } from "../../protocol/wire/entries.ts"
import type { DurableParts } from "../names/parts.ts"
import type { SnapshotParts } from "../snapshots/parts.ts"
import { readBuilds, voidBuild } from "./builds.ts"
import { HostedIndex } from "./hostedIndex.ts"

type IndexesByClient = WeakMap<object, ReadonlyArray<HostedIndex>>

const HOSTED = Symbol.for("sworm/hostedIndexes")

/** The indexes of each hosted sworm, by its client. The map is global, since a route with its own copy of Sworm may use the client. */
export const hostedIndexes = (): IndexesByClient =>
  (globalThis as { [HOSTED]?: IndexesByClient })[HOSTED] ??= new WeakMap()

type IndexingParts = Pick<SnapshotParts, "rows" | "sharing"> & Pick<DurableParts, "durable" | "waking">

export class Indexing {
  readonly #core: Core
  readonly #parts: IndexingParts
  readonly #bySworm = new Map<string, ReadonlyArray<HostedIndex>>()
  /** The sworms whose other indexes this node has voided under its present lease. No build gets past a host that has a lease. */
  #checked = new Set<string>()

  constructor(core: Core, parts: IndexingParts) {
    this.#core = core
    this.#parts = parts
    // the entries of a damaged row are unknown, so the commit that replaces it can't remove them
    parts.rows?.onDamaged.connect((sworm) => this.#bySworm.get(sworm)?.forEach((index) => index.look(true)))
    parts.rows?.beforeCommit.connect((sworm, { indexed }) => {
      // an entry of another index may be from a builder that has never met this node
      const isKnown = this.#checked.has(sworm) && indexed.every((entry) => this.#has(sworm, entry))
      return isKnown || !this.#bySworm.has(sworm) ? undefined : this.#voidOthers(sworm)
    })
  }

  /** Whether an entry or a prefix is of an index that this node has. */
  #has(sworm: string, key: string): boolean {
    return this.#bySworm.get(sworm)!.some(({ index }) => key.startsWith(index.prefix))
  }

  /** Voids the indexes that this node lacks. A later build amends each row, so the store refuses a commit that arrives after that. */
  readonly #voidOthers = Effect.fnUntraced({ self: this }, function* (this: Indexing, sworm: string) {
    const { authority, processes } = this.#core.parts
    const [rows, checked] = [this.#parts.rows!, this.#checked]
    const isSeen = authority === undefined || (authority.holds() && processes.hosted(sworm) !== undefined)
    for (const [prefix, build] of yield* readBuilds(rows, sworm)) {
      if (!this.#has(sworm, prefix)) yield* voidBuild(rows, prefix, build)
    }
    if (isSeen) checked.add(sworm)
  })

  look(): void {
    // a new set, so that a check that is under way doesn't count
    if (this.#core.parts.authority?.holds() === false) this.#checked = new Set()
    for (const indexes of this.#bySworm.values()) indexes.forEach((index) => index.look())
  }

  /** Must be called before this node offers to host the sworm. If the store is away, the first commit voids the other indexes. */
  host({ client, id: sworm, types }: Hosted): Effect.Effect<void, never, Scope.Scope> {
    return Effect.gen({ self: this }, function* () {
      const { durable, rows, sharing, waking } = this.#parts
      if (rows?.transactions === undefined) return
      const own = [...types.values()].flatMap((type) =>
        indexesOf(type).map((declared) => {
          const prefix = indexPrefix(sworm, type.name, declared.name)
          return new HostedIndex(this.#core, sharing, { rows, durable, waking, sworm, type, declared, prefix })
        })
      )
      if (client !== undefined) hostedIndexes().set(client, own)
      const hadAny = (this.#bySworm.get(sworm)?.length ?? 0) > 0
      const prefixes = [...this.#bySworm.set(sworm, own).values()].flat().map(({ index }) => index.prefix)
      if (own.length > 0 || hadAny) this.#core.parts.sections.write(INDEXES_KEY, prefixes)

      this.#checked.delete(sworm)
      yield* Effect.ignore(Effect.interruptible(this.#voidOthers(sworm)))
      for (const { run } of own) yield* Effect.forkScoped(run)
    })
  }
}
