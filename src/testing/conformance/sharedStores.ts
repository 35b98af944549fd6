/** Provides the in-memory stores that all nodes of one case share. */
import { Context, Effect, Layer } from "effect"
import * as NameStore from "../../NameStore.ts"
import * as SnapshotStore from "../../SnapshotStore.ts"
import { SnapshotStoreError } from "../../SwormError.ts"
import type { HarnessStores } from "./Harness.ts"

type StoreOperation<Args extends ReadonlyArray<unknown>, A> = (...args: Args) => Effect.Effect<A, SnapshotStoreError>

/** An in-memory snapshot store and name store, which outlive the nodes of a conformance case. */
export class SharedStores {
  readonly #snapshotStore: SnapshotStore.SnapshotStore = SnapshotStore.makeMemory()
  readonly #nameStore: NameStore.NameStore = NameStore.makeMemory()
  /** Whether the name store fails all `list` requests, as in an outage. */
  isListingFailing = false

  /**
   * Returns a layer with both stores for one node. Every operation fails once `isKilled` returns true, because the
   * fibers of a killed node keep running for a while, and must not reach the stores.
   */
  layer(isKilled: () => boolean): Layer.Layer<HarnessStores> {
    const failIfKilled =
      <Args extends ReadonlyArray<unknown>, A>(operation: StoreOperation<Args, A>): StoreOperation<Args, A> =>
      (...args) =>
        Effect.suspend(() =>
          isKilled() ? Effect.fail(new SnapshotStoreError({ detail: "this node was killed" })) : operation(...args)
        )
    const { fenced, get, put, remove } = this.#snapshotStore
    const { due, forget, id, list, read, withAlias, write } = this.#nameStore
    return Layer.succeedContext(
      Context.make(SnapshotStore.SnapshotStore, {
        get: failIfKilled(get),
        put: failIfKilled(put),
        remove: failIfKilled(remove),
        fenced: fenced && { fence: failIfKilled(fenced.fence), put: failIfKilled(fenced.put) }
      }).pipe(Context.add(NameStore.NameStore, {
        id,
        due: failIfKilled(due),
        forget: failIfKilled(forget),
        list: failIfKilled((...args: Parameters<typeof list>) =>
          this.isListingFailing
            ? Effect.fail(new SnapshotStoreError({ detail: "the case has an outage" }))
            : list(...args)
        ),
        read: failIfKilled(read),
        withAlias: failIfKilled(withAlias),
        write: failIfKilled(write)
      }))
    )
  }
}
