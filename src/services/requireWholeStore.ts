/** Rejects a custom store that has only some of the methods, such as `get`, `put` and `remove`. */
import { Effect } from "effect"
import { importAdvice } from "../model/rows/removedStores.ts"
import type { SnapshotStore } from "../SnapshotStore.ts"
import { InvalidInput } from "../SwormError.ts"

const REQUIRED: Readonly<Record<Exclude<keyof SnapshotStore, "isInMemory" | "server">, true>> = {
  names: true,
  get: true,
  put: true,
  remove: true,
  commit: true,
  fence: true,
  lookUp: true,
  acquire: true,
  range: true,
  items: true,
  firstSworm: true,
  removeRange: true,
  removeRow: true
}

/** Dies unless a store has all members, which a runtime that doesn't check types can't guarantee. */
export const requireWholeStore = (store: SnapshotStore): Effect.Effect<void> => {
  const missing = Object.keys(REQUIRED).filter((member) => store[member as keyof SnapshotStore] === undefined)
  const detail = `this SnapshotStore lacks ${missing.join(", ")}. ${importAdvice("yourStore")}. ` +
    "To wrap a SQL store, keep all of its members, as in { ...store, get }"
  return missing.length === 0 ? Effect.void : Effect.die(new InvalidInput({ what: "store", detail }))
}
