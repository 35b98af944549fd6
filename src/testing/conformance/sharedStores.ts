/** Provides the in-memory stores that all nodes of one case share. */
import { Context, Effect, Layer } from "effect"
import * as NameStore from "../../NameStore.ts"
import * as SnapshotStore from "../../SnapshotStore.ts"
import { SnapshotStoreError } from "../../SwormError.ts"
import type { HarnessStores } from "./Harness.ts"

type StoreOperation<Args extends ReadonlyArray<unknown>, A> = (...args: Args) => Effect.Effect<A, SnapshotStoreError>

export class SharedStores {
  readonly #snapshots: SnapshotStore.SnapshotStore = SnapshotStore.makeMemory()
  readonly #names: NameStore.NameStore = NameStore.makeMemory()
  /** Whether the name store fails all `list` requests, as in an outage. */
  failsLists = false

  /**
   * Returns the stores for one node. The fibers of a killed node keep running for a while, and must not reach the
   * stores.
   */
  layer(isKilled: () => boolean): Layer.Layer<HarnessStores> {
    const guard =
      <Args extends ReadonlyArray<unknown>, A>(operation: StoreOperation<Args, A>): StoreOperation<Args, A> =>
      (...args) =>
        Effect.suspend(() =>
          isKilled() ? Effect.fail(new SnapshotStoreError({ detail: "this node was killed" })) : operation(...args)
        )
    const { fenced, get, put, remove } = this.#snapshots
    const { due, forget, id, list, read, withAlias, write } = this.#names
    return Layer.succeedContext(
      Context.make(SnapshotStore.SnapshotStore, {
        get: guard(get),
        put: guard(put),
        remove: guard(remove),
        fenced: fenced && { fence: guard(fenced.fence), put: guard(fenced.put) }
      }).pipe(Context.add(NameStore.NameStore, {
        id,
        due: guard(due),
        forget: guard(forget),
        list: guard((...args: Parameters<typeof list>) =>
          this.failsLists ? Effect.fail(new SnapshotStoreError({ detail: "the case has an outage" })) : list(...args)
        ),
        read: guard(read),
        withAlias: guard(withAlias),
        write: guard(write)
      }))
    )
  }
}
