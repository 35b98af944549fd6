import { assert } from "@effect/vitest"
import { Effect } from "effect"
import type { SnapshotStore } from "@sworm/sworm"

/** Reads seven states of 1.5 MB at once: one of them twice, and beside a missing name. */
export const readsLargeStates = Effect.fnUntraced(function* (store: SnapshotStore.SnapshotStore) {
  const stored = [7, 6, 5, 4, 3, 2, 1]
  for (const n of stored) yield* store.put("Large", `${n}`, new Uint8Array(1_500_000).fill(n))
  const found = yield* Effect.forEach([...stored, 0, 7], (n) => store.get("Large", `${n}`), {
    concurrency: "unbounded"
  })
  assert.deepStrictEqual(found.map((state) => state?.at(-1)), [...stored, undefined, 7])
})
