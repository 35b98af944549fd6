/** Builds the store on an open database. */
import { Context, Effect, type Scope } from "effect"
import { SnapshotStore } from "../../src/SnapshotStore.ts"
import type { SnapshotStoreError } from "../../src/SwormError.ts"
import type { Database } from "./database.ts"
import { GroupCommit } from "./GroupCommit.ts"
import { makeInsert } from "./import/insertions.ts"
import type { ImportOptions } from "./import/options.ts"
import { withImports } from "./import/withImports.ts"
import { migrate } from "./migrate.ts"
import { makeNames } from "./nameStore.ts"
import { makeSnapshots } from "./snapshotStore.ts"
import { MustExist, OWNERS_VERSION, prepareTables, tablesOf, VERSION } from "./tables.ts"

export const DEFAULT_PREFIX = "sworm_"

export const makeStores = (
  database: Database,
  prefix: string = DEFAULT_PREFIX,
  schema?: string,
  imports: ImportOptions = {}
): Effect.Effect<Context.Context<SnapshotStore>, SnapshotStoreError, Scope.Scope> =>
  Effect.gen(function* () {
    const { id, neededVersion } = yield* prepareTables(database, tablesOf(prefix, schema))
    const isTool = yield* MustExist
    const tables = { ...tablesOf(prefix, schema), hasOwners: neededVersion >= OWNERS_VERSION || !isTool }
    const queue = new GroupCommit(database)
    yield* queue.run
    const names = makeNames(database, queue, tables, id)
    const snapshots = makeSnapshots(database, queue, tables, names)
    if (neededVersion < VERSION && !isTool) yield* migrate(database, tables, neededVersion, snapshots)
    const insert = makeInsert(queue, tables, database.dialect)
    return Context.make(SnapshotStore, yield* withImports(snapshots, insert, imports))
  })
