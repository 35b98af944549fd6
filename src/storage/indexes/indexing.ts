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

const RETRY_MS = 100

/** The indexes of each hosted sworm, by its client. */
export const hostedIndexes: WeakMap<object, ReadonlyArray<HostedIndex>> = new WeakMap()

type IndexingParts = Pick<SnapshotParts, "rows" | "sharing"> & Pick<DurableParts, "durable" | "waking">

export class Indexing {
  readonly #core: Core
  readonly #parts: IndexingParts
  readonly #bySworm = new Map<string, ReadonlyArray<HostedIndex>>()
  /** The sworms that may have an index which this node lacks, and has yet to void. They commit nothing. */
  readonly unchecked: Set<string> = new Set()

  constructor(core: Core, parts: IndexingParts) {
    this.#core = core
    this.#parts = parts
    // the entries of a damaged row are unknown, so the commit that replaces it can't remove them
    parts.rows?.onDamaged.connect((sworm) => this.#bySworm.get(sworm)?.forEach((index) => index.look(true)))
  }

  look(): void {
    for (const indexes of this.#bySworm.values()) indexes.forEach((index) => index.look())
  }

  /** Must be called before this node offers to host the sworm. While the store is away, it goes on in the background. */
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
      if (client !== undefined) hostedIndexes.set(client, own)
      const hadAny = (this.#bySworm.get(sworm)?.length ?? 0) > 0
      const prefixes = [...this.#bySworm.set(sworm, own).values()].flat().map(({ index }) => index.prefix)
      if (own.length > 0 || hadAny) this.#core.parts.sections.write(INDEXES_KEY, prefixes)

      const check = Effect.gen({ self: this }, function* () {
        for (const [prefix, build] of yield* readBuilds(rows, sworm)) {
          if (!prefixes.includes(prefix)) yield* voidBuild(rows, prefix, build)
        }
        this.unchecked.delete(sworm)
      })
      this.unchecked.add(sworm)
      yield* Effect.catch(
        Effect.interruptible(check),
        () => Effect.forkScoped(Effect.eventually(Effect.delay(check, RETRY_MS)))
      )
      for (const { run } of own) yield* Effect.forkScoped(run)
    })
  }
}
