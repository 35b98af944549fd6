/** Rejects the stores that Sworm can't run on, and says how to keep their data. */
import { Effect, Layer } from "effect"
import type { SnapshotStore } from "../../SnapshotStore.ts"
import { InvalidInput } from "../../SwormError.ts"

export const importAdvice = (source: string): string =>
  `Use a SQL store that imports the states, as in Setup.layer({ database: "app.db", importFrom: ${source} }), and ` +
  "declare their sworms with durable: true. Sql.layerSqlite and Sql.layer take importFrom, too"

/** Returns a layer that dies with an upgrade step. */
export const layerOfRemovedStore = (name: string, advice: string): Layer.Layer<SnapshotStore> =>
  Layer.effectContext(Effect.die(new InvalidInput({ what: "store", detail: `${name} was removed. ${advice}` })))

const REQUIRED: Readonly<Record<Exclude<keyof SnapshotStore, "isInMemory">, true>> = {
  names: true,
  get: true,
  put: true,
  remove: true,
  commit: true,
  fence: true,
  lookUp: true,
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
