/**
 * Copies the records of a custom name store into a SQL store. Such a store can list only the names of a given sworm, so
 * the first request for a sworm starts the copy, and all requests wait for it. The old store can't remove a record, so
 * an item notes that the copy is complete. Otherwise, a deleted process would be copied again.
 */
import { Effect, Exit, Fiber, type Scope } from "effect"
import type { StoredName } from "../../../src/model/rows/nameRecords.ts"
import { ITEMS } from "../../../src/model/rows/transactions.ts"
import type { SnapshotStore } from "../../../src/SnapshotStore.ts"
import type { SnapshotStoreError } from "../../../src/SwormError.ts"
import type { OldNameStore } from "./options.ts"
import { type ImportStep, MOVES_AT_ONCE, type RowImport } from "./RowImport.ts"

const NAMES_PER_PAGE = 500

const copyNames = Effect.fnUntraced(
  function* (old: OldNameStore, store: SnapshotStore, rows: RowImport | undefined, sworm: string) {
    const doneKey = `imported names ${JSON.stringify(sworm)}`
    if ((yield* store.get(ITEMS, doneKey)) !== undefined) return
    for (let after: string | undefined = undefined;;) {
      const page: ReadonlyArray<StoredName> = yield* old.list(sworm, { after, limit: NAMES_PER_PAGE })
      if (page.length === 0) return after === undefined ? undefined : yield* store.put(ITEMS, doneKey, Uint8Array.of(1))
      // A damaged row is reported when its process starts.
      const moveRow = (name: string): ImportStep =>
        Effect.catchIf(rows?.move(sworm, name) ?? Effect.void, (error) => error.isDamaged === true, () => Effect.void)
      yield* Effect.forEach(page, ({ name }) => moveRow(name), MOVES_AT_ONCE)
      // The first revision is written only if the database has no record of the name.
      yield* store.names.write(page.map((record) => ({ ...record, revision: 1, hasSameKeys: false })))
      after = page.at(-1)!.name
    }
  }
)

/** Returns the store, with requests that wait until the names of their sworm are copied. */
export const withImportedNames = (
  store: SnapshotStore,
  old: OldNameStore,
  rows: RowImport | undefined
): Effect.Effect<SnapshotStore, never, Scope.Scope> =>
  Effect.map(Effect.scope, (scope) => {
    // A copy has a fiber of its own, because it may take longer than the time limit of a request.
    const copies = new Map<string, Fiber.Fiber<void, SnapshotStoreError>>()
    const copyOf = (sworm: string): Effect.Effect<Fiber.Fiber<void, SnapshotStoreError>> =>
      Effect.suspend(() => {
        const copy = copies.get(sworm)
        return copy !== undefined && Exit.isSuccess(copy.pollUnsafe() ?? Exit.void) ? Effect.succeed(copy) : Effect.tap(
          Effect.forkIn(copyNames(old, store, rows, sworm), scope),
          (fiber) => Effect.sync(() => copies.set(sworm, fiber))
        )
      })
    const afterCopy =
      <Rest extends ReadonlyArray<unknown>, A>(request: (sworm: string, ...rest: Rest) => ImportStep<A>) =>
      (sworm: string, ...rest: Rest): ImportStep<A> =>
        copyOf(sworm).pipe(Effect.flatMap(Fiber.join), Effect.flatMap(() => request(sworm, ...rest)))
    const { names } = store
    return {
      ...store,
      lookUp: afterCopy(store.lookUp),
      acquire: (acquisition) => afterCopy(() => store.acquire(acquisition))(acquisition.sworm),
      // The build of an index must find the rows that move with the names.
      range: (range) => range.sworm === ITEMS ? store.range(range) : afterCopy(() => store.range(range))(range.sworm),
      firstSworm: afterCopy(store.firstSworm),
      // A write needs no wait, since the engine reads a record before it writes one.
      names: {
        ...names,
        read: afterCopy(names.read),
        withAlias: afterCopy(names.withAlias),
        list: afterCopy(names.list),
        countPage: afterCopy(names.countPage),
        due: afterCopy(names.due)
      }
    }
  })
