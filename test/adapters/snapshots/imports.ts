/** Opens SQLite stores that import an old store. */
import { Context, Effect, Layer } from "effect"
import { SnapshotStore } from "@sworm/sworm"
import * as Sql from "@sworm/sworm/sql"
import { NAMES, type OldStore } from "./diaries.ts"

export const openStore = (file: string, options: Sql.ImportOptions) =>
  Effect.map(Layer.build(Sql.layerSqlite({ file, ...options })), Context.get(SnapshotStore.SnapshotStore))

/** Reads all diaries. An old store that lists its keys is imported at the start, and any other on demand. */
export const importAll = (database: string, old: OldStore, isListed: boolean) =>
  Effect.scoped(Effect.flatMap(
    openStore(database, { importFrom: { ...old, keys: isListed ? old.listing : undefined } }),
    (store) => Effect.forEach(NAMES, (name) => store.get("Diaries", name))
  ))
