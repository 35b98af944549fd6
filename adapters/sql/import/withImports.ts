/** Applies the options `importFrom` and `importNamesFrom` to a SQL store. */
import { Effect, type Scope } from "effect"
import type { SnapshotStore } from "../../../src/SnapshotStore.ts"
import { SnapshotStoreError } from "../../../src/SwormError.ts"
import type { Insert } from "./insertions.ts"
import { withImportedNames } from "./nameImport.ts"
import type { ImportOptions } from "./options.ts"
import { RowImport } from "./RowImport.ts"

const lacksMethod = (store: object | undefined, ...methods: ReadonlyArray<string>): boolean =>
  store !== undefined && methods.some((method) => typeof Reflect.get(Object(store), method) !== "function")

export const withImports = Effect.fnUntraced(function* (
  store: SnapshotStore,
  insert: Insert,
  { importFrom, importNamesFrom }: ImportOptions
): Effect.fn.Return<SnapshotStore, SnapshotStoreError, Scope.Scope> {
  if (lacksMethod(importFrom, "get", "remove")) {
    const detail = "the option importFrom needs the methods get and remove. Pass your store itself, or the result of " +
      "Snapshots.fromDirectory or Snapshots.fromKeyValueStore"
    return yield* new SnapshotStoreError({ detail })
  }
  if (lacksMethod(importNamesFrom, "list")) {
    return yield* new SnapshotStoreError({
      detail: "the option importNamesFrom needs the method list. Pass your store itself"
    })
  }
  const rows = importFrom && new RowImport(importFrom, store, insert)
  if (rows !== undefined) yield* rows.begin
  const withRows = rows?.store ?? store
  return importNamesFrom === undefined ? withRows : yield* withImportedNames(withRows, importNamesFrom, rows)
})
