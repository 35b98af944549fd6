/**
 * The tables of a store, and their version. Nodes of several releases may use them at the same time: a later release adds
 * to them, and raises `neededVersion` only if earlier releases can't work with the result.
 */
import { Context, Effect } from "effect"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import { warn } from "../../src/util/log.ts"
import { BYTES, type Database, type Dialect, type SqlRows, type Statement } from "./database.ts"
import { isDenied, isTableMissing } from "./errors.ts"
import {
  lackIn,
  lackWarning,
  MISSING_POLICIES_SQL,
  missingRightsSql,
  NEEDS_CREATE,
  NEEDS_USAGE,
  READ_WRITE,
  rightsParam
} from "./rights.ts"

const VERSION = 1

/** Added to `neededVersion` while `sworm copy` fills the tables, so that nodes of every release refuse them. */
export const INCOMPLETE = 1_000_000

/** A row of `about` in PostgreSQL, which stores of 0.1.3 and earlier lack: `Setup` puts the backend into the stores' schema. */
export const ONE_SCHEMA = "oneSchema"

export interface Tables {
  /** The quoted name of their schema in PostgreSQL; `undefined` for that of the `search_path`. */
  readonly schema: string | undefined
  /** `version` and `neededVersion` of the tables, and the store's `id`. */
  readonly about: string
  readonly names: string
  /** The aliases and groups by which names are found. */
  readonly keys: string
  readonly snapshots: string
}

/** `schema` and `prefix` contain nothing that needs an escape. */
export const tablesOf = (prefix: string, schema?: string): Tables => {
  const start = schema === undefined ? prefix : `"${schema}".${prefix}`
  return {
    schema: schema === undefined ? undefined : `"${schema}"`,
    about: `${start}about`,
    names: `${start}names`,
    keys: `${start}keys`,
    snapshots: `${start}snapshots`
  }
}

/** An index is in the schema of its table, and its name has none. */
const indexOf = (table: string, name: string): string => `${table.split(".").at(-1)}_${name} ON ${table}`

const creation = ({ about, keys, names, schema, snapshots }: Tables, dialect: Dialect): ReadonlyArray<string> => {
  const bytes = BYTES[dialect]
  // SQLite otherwise has two copies of tables that are little more than their key
  const small = dialect === "sqlite" ? " WITHOUT ROWID" : ""
  return [
    // IF NOT EXISTS would need the right to create schemas even if it exists
    ...schema === undefined
      ? []
      : [`DO $$ BEGIN IF to_regnamespace('${schema}') IS NULL THEN CREATE SCHEMA ${schema}; END IF; END $$`],
    `CREATE TABLE ${about} (key TEXT PRIMARY KEY, value TEXT NOT NULL)`,
    `CREATE TABLE ${names} (
      sworm ${bytes} NOT NULL, name ${bytes} NOT NULL, revision BIGINT NOT NULL, data ${bytes} NOT NULL,
      keys TEXT, due BIGINT, ended BIGINT, writer BIGINT NOT NULL, PRIMARY KEY (sworm, name))`,
    `CREATE INDEX ${indexOf(names, "living")} (sworm, name) WHERE ended IS NULL`,
    `CREATE INDEX ${indexOf(names, "due")} (sworm, due, name) WHERE due IS NOT NULL AND ended IS NULL`,
    `CREATE INDEX ${indexOf(names, "ended")} (ended) WHERE ended IS NOT NULL`,
    `CREATE TABLE ${keys} (sworm ${bytes} NOT NULL, key ${bytes} NOT NULL, name ${bytes} NOT NULL,
      PRIMARY KEY (sworm, key, name))${small}`,
    `CREATE INDEX ${indexOf(keys, "name")} (sworm, name)`,
    `CREATE TABLE ${snapshots} (sworm ${bytes} NOT NULL, name ${bytes} NOT NULL, data ${bytes},
      epoch BIGINT, copy ${bytes}, PRIMARY KEY (sworm, name))`
  ]
}

const plain = (sql: string): Statement => ({ sql, params: [] })

/** Creates the tables if they are missing, and returns the store's id. Several nodes may do this at the same time. */
export const prepareTables = (database: Database, tables: Tables): Effect.Effect<string, SnapshotStoreError> =>
  Effect.gen(function* () {
    const { about } = tables
    const { dialect } = database
    const select = plain(`SELECT key, value FROM ${about}`)
    const insert = (key: string, value: string): Statement => ({
      sql: `INSERT INTO ${about} (key, value) VALUES (?, ?)`,
      params: [key, value]
    })
    const lock = dialect === "pg" ? [plain("SELECT pg_advisory_xact_lock(hashtext('sworm tables'))")] : []
    const read = Effect.map(database.read(select), settingsOf)
    // a user without the right to create tables can use those that exist
    const found = yield* Effect.result(read)
    if (found._tag === "Success" && dialect === "pg") yield* refuseHiddenRows(database, tables)
    if (found._tag === "Success" && found.success.has("id")) {
      const lack = yield* missingRights(database, tables)
      if (lack !== undefined) yield* warn(lackWarning(lack))
      return yield* checked(found.success)
    }
    if (found._tag === "Failure" && isDenied(found.failure)) {
      return yield* explained(found.failure, (yield* missingRights(database, tables)) ?? NEEDS_USAGE)
    }
    if (yield* MustExist) {
      if (found._tag === "Failure" && !isTableMissing(found.failure)) return yield* found.failure
      return yield* new SnapshotStoreError({
        detail: `there is no table ${about}, and so nothing to read: check the database and the schema`
      })
    }
    const created = database.write([
      ...lock,
      ...creation(tables, dialect).map(plain),
      insert("version", String(VERSION)),
      insert("neededVersion", String(VERSION)),
      ...dialect === "pg" ? [insert(ONE_SCHEMA, "true")] : [],
      insert("id", crypto.randomUUID())
    ])
    // fails if another node was first
    const failed = yield* Effect.result(created)
    const now = yield* Effect.result(read)
    if (now._tag === "Success" && now.success.has("id")) return yield* checked(now.success)
    if (now._tag === "Failure" && !isTableMissing(now.failure)) return yield* now.failure
    if (failed._tag === "Success") return yield* new SnapshotStoreError({ detail: `${about} is empty` })
    return yield* isDenied(failed.failure) ? explained(failed.failure, NEEDS_CREATE) : failed.failure
  })

/** Set by readers of a store, who must not take a new and empty one for it. */
export const MustExist: Context.Reference<boolean> = Context.Reference<boolean>("sworm/sql/MustExist", {
  defaultValue: () => false
})

const explained = ({ detail }: SnapshotStoreError, why: string): SnapshotStoreError =>
  new SnapshotStoreError({ detail: `${detail}: ${why}` })

const missingRights = Effect.fnUntraced(function* (
  database: Database,
  { about, keys, names, snapshots }: Tables
): Effect.fn.Return<string | undefined> {
  if (database.dialect === "sqlite") return undefined
  const needed = rightsParam(
    (yield* MustExist)
      ? { [about]: ["SELECT"], [names]: ["SELECT"], [snapshots]: ["SELECT"] }
      : { [about]: ["SELECT"], [names]: READ_WRITE, [keys]: ["SELECT", "INSERT", "DELETE"], [snapshots]: READ_WRITE }
  )
  const missing = database.read({ sql: missingRightsSql("?"), params: [needed] })
  return yield* Effect.orElseSucceed(Effect.map(missing, lackIn), () => undefined)
})

const refuseHiddenRows = Effect.fnUntraced(function* (
  database: Database,
  { about, keys, names, snapshots }: Tables
): Effect.fn.Return<void, SnapshotStoreError> {
  const read = database.read({ sql: MISSING_POLICIES_SQL, params: [JSON.stringify([about, names, keys, snapshots])] })
  // the catalog may be closed to this role
  const missing = yield* Effect.orElseSucceed(read, () => [])
  if (missing.length === 0) return
  const policies = missing.map(({ policy }) => policy).join(" ")
  return yield* new SnapshotStoreError({
    detail: `row-level security hides stored data from this role. As the tables' owner, run: ${policies}`
  })
})

const settingsOf = (rows: SqlRows): ReadonlyMap<unknown, unknown> => new Map(rows.map(({ key, value }) => [key, value]))

const checked = (about: ReadonlyMap<unknown, unknown>): Effect.Effect<string, SnapshotStoreError> => {
  const needed = Number(about.get("neededVersion"))
  if (needed <= VERSION) return Effect.succeed(String(about.get("id")))
  if (needed > INCOMPLETE) {
    const detail = 'the copy into its tables is not complete: let "sworm copy" finish, or run it again'
    return Effect.fail(new SnapshotStoreError({ detail }))
  }
  const detail = `its tables are of version ${needed}, which a later release of Sworm has written: ` +
    `this one knows versions up to ${VERSION}. Update Sworm, or use another store`
  return Effect.fail(new SnapshotStoreError({ detail }))
}
