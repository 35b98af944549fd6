/**
 * Finds out whether another node uses a copy of this node's store, such as a restored backup. A copy has the same id as
 * the original, so this node writes a new item, the _probe_, and asks the other node whether its store has that item.
 */
import { Effect } from "effect"
import { Method } from "../../messaging/requests/table.ts"
import type { Core } from "../../node/core.ts"
import { QUICK_REQUEST_TIMEOUT_MS } from "../../node/retries.ts"
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import { probeItem } from "../store/housekeeping.ts"
import type { RowStore } from "../store/rowStore.ts"

/** One missing probe proves nothing, because a database may lose its latest writes in a failover. */
const MISSES_OF_A_COPY = 2
const RETRY_MS = 5000

/** Compares this node's store with those of other nodes, once for each node. */
export class StoreProbes {
  readonly #core: Core
  readonly #rows: RowStore
  readonly #onCopy: () => void
  readonly #results = new Map<SectionId, "pending" | "shared" | "copy">()

  constructor(core: Core, rows: RowStore, onCopy: () => void) {
    this.#core = core
    this.#rows = rows
    this.#onCopy = onCopy
    core.parts.requests.answer(
      Method.probed,
      ({ key }) =>
        Effect.match(rows.item(key), { onFailure: ({ detail }) => detail, onSuccess: (item) => item !== undefined })
    )
  }

  /** Whether the probes have shown that this node and the other node have separate stores. */
  hasCopy(section: SectionId): boolean {
    return this.#results.get(section) === "copy"
  }

  /** Begins to compare the stores of exactly these nodes with this node's store, and forgets all other nodes. */
  compareWith(sections: ReadonlySet<SectionId>): void {
    for (const section of this.#results.keys()) if (!sections.has(section)) this.#results.delete(section)
    for (const section of sections) {
      if (this.#results.has(section)) continue
      this.#results.set(section, "pending")
      this.#core.parts.fork(this.#compare(section))
    }
  }

  readonly #compare = Effect.fnUntraced({ self: this }, function* (this: StoreProbes, section: SectionId) {
    const isPending = (): boolean => this.#results.get(section) === "pending"
    for (let misses = 0; misses < MISSES_OF_A_COPY;) {
      const isFound = yield* this.#probe(nodeOf(section))
      if (isFound === undefined) yield* Effect.sleep(RETRY_MS)
      if (!isPending()) return
      if (isFound === true) return void this.#results.set(section, "shared")
      if (isFound === false) misses++
    }
    this.#results.set(section, "copy")
    this.#onCopy()
  })

  /** Returns whether the other node finds a new probe, or `undefined` if that node or a store is unavailable. */
  #probe(node: string): Effect.Effect<boolean | undefined> {
    const { requests, wallMs } = this.#core.parts
    const [key, value] = probeItem(this.#rows.newId(), wallMs())
    return this.#rows.writeItems([[key, value]]).pipe(
      Effect.flatMap(() => requests.ask(node, Method.probed, { key }, QUICK_REQUEST_TIMEOUT_MS)),
      Effect.match({ onFailure: () => undefined, onSuccess: (reply) => typeof reply === "string" ? undefined : reply }),
      Effect.tap(() => Effect.ignore(this.#rows.writeItems([[key, undefined]])))
    )
  }
}
