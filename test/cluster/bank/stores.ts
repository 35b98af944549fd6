/** Watches the stores of a bank's node: records what they get of transfers, and finds what they still have of sends. */
import { Effect, Layer } from "effect"
import { SnapshotStore } from "../../../src/SnapshotStore.ts"
import type { SnapshotStoreError } from "../../../src/SwormError.ts"
import { entriesIn } from "../../simulation/bank/entries.ts"
import type { Remains } from "../../simulation/bank/ledger.ts"
import { contentOf, isMarked, remainsOf } from "../../simulation/bank/storedSends.ts"
import { mayEnd } from "./commands.ts"
import type { Witness } from "./facts.ts"

const watched = (store: SnapshotStore, { nextNumber, record }: Witness): SnapshotStore => {
  const storedDebits = new Set<string>()
  const noteBooks = (name: string, bytes: Uint8Array | undefined): void => {
    const content = bytes !== undefined && mayEnd(name) ? contentOf(bytes) : undefined
    if (content !== undefined) record({ is: "stored", name, books: entriesIn(bytes!), atMs: content.takenMs })
  }
  // only a read shows the outcome of a write whose node was killed
  const noteRead = (name: string) => (bytes: Uint8Array | undefined) => Effect.sync(() => noteBooks(name, bytes))
  const noteWrite = Effect.fnUntraced(
    function* (name: string, bytes: Uint8Array, apply: Effect.Effect<boolean, SnapshotStoreError>) {
      const write = nextNumber()
      const debits = entriesIn(bytes).filter((entry) => entry.startsWith("<sent") && !storedDebits.has(entry))
      if (debits.length > 0) record({ is: "writing", write, debits, atMs: Date.now() })
      const isAccepted = yield* apply
      if (debits.length > 0) record({ is: "written", write, isAccepted, atMs: Date.now() })
      if (!isAccepted) return false
      for (const debit of debits) storedDebits.add(debit)
      noteBooks(name, bytes)
      return true
    }
  )
  return {
    ...store,
    get: (sworm, name) => Effect.tap(store.get(sworm, name), noteRead(name)),
    fence: (sworm, name, version) => Effect.tap(store.fence(sworm, name, version), noteRead(name)),
    commit: (change) => noteWrite(change.name, change.data, store.commit(change))
  }
}

export const layerWatched = (witness: Witness): Layer.Layer<SnapshotStore, never, SnapshotStore> =>
  Layer.effect(SnapshotStore)(Effect.map(SnapshotStore, (store) => watched(store, witness)))

/** Reads the stores themselves, and so wakes no process. */
export const remainsIn = Effect.fnUntraced(function* (
  sworm: string,
  names: ReadonlyArray<string>
): Effect.fn.Return<ReadonlyArray<Remains>, SnapshotStoreError, SnapshotStore> {
  const snapshots = yield* SnapshotStore
  const records = yield* snapshots.names.read(sworm, names)
  const stored = yield* Effect.forEach(names, (name) => snapshots.get(sworm, name), { concurrency: 16 })
  return names.flatMap((name, at) => {
    const [bytes, record] = [stored[at], records[at]]
    return remainsOf(name, bytes && contentOf(bytes)?.sends, record !== undefined && isMarked(record.data))
  })
})
