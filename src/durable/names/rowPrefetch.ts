/** Reads the row of a process that is about to start, while the name's record is still being read. */
import { Deferred, type Effect } from "effect"
import type { Core } from "../../node/core.ts"
import { awaitShared } from "../../util/concurrency/awaitShared.ts"
import { ReadAhead } from "../../util/concurrency/readAhead.ts"
import type { LoadedRow, RowStore } from "../store/rowStore.ts"
import type { StoreRequestFailure } from "../store/storeRequests.ts"

/**
 * How long a prefetched row stays usable. Waking takes many seconds on a busy store, and a second read of the row would
 * add to the load.
 */
const PREFETCH_TTL_MS = 30_000

export type RowLoad = Effect.Effect<LoadedRow | undefined, StoreRequestFailure>

/**
 * The prefetched rows of processes that are about to start here. An outdated row is harmless, because the store then
 * rejects the first commit of its process.
 */
export class RowPrefetch extends ReadAhead<RowLoad> {
  readonly #core: Core

  constructor(core: Core) {
    super(core.parts.nowMs, PREFETCH_TTL_MS)
    this.#core = core
  }

  /** Whether a process with this name is likely to start on this node, so that prefetching its row pays off. */
  isHome(sworm: string, name: string): boolean {
    const { nodeSelector, parts: { node, processes } } = this.#core
    const hosted = processes.hosted(sworm)
    const [type] = hosted?.types.keys() ?? []
    return type !== undefined && nodeSelector.home(hosted!, name, type)?.id === node.id
  }

  begin(rows: RowStore, sworm: string, name: string): void {
    const loaded = Deferred.makeUnsafe<LoadedRow | undefined, StoreRequestFailure>()
    const load = (): RowLoad => rows.load({ sworm, name })
    this.put(sworm, name, awaitShared(loaded, load))
    this.#core.parts.fork(Deferred.into(load(), loaded))
  }
}
