/**
 * The tables of a store, and their version. Nodes of several releases may use them at the same time: a later release
 * adds to them, and raises `neededVersion` only if earlier releases can't work with the result.
 */
import { Context, Effect } from "effect"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import { warn } from "../../src/util/log.ts"
import { BYTES, type Database, type Dialect, type SqlRows, type Statement } from "./database.ts"
import { isDenied, isTableMissing } from "./errors.ts"
import {
  describeMissingRights,
  MISSING_POLICIES_SQL,
  missingRightsSql,
  missingRightsWarning,
  NEEDS_CREATE,
  NEEDS_USAGE,
  READ_WRITE,
  rightsParam
} from "./privileges.ts"
import { revokeWebGrants, webGrantsSql } from "./webRoles.ts"

/** The version rises with each release that locks out the nodes of earlier releases, even if the tables stay the same. */
export const VERSION = 4

/** The first version whose tables have the owners of names. */
export const OWNERS_VERSION = 3

/** This offset is added to `neededVersion` while `sworm copy` fills the tables, so that every release rejects them. */
export const INCOMPLETE = 1_000_000

/**
 * A key of the metadata table `about` in PostgreSQL. If the key is present, `Setup` puts the backend's tables into the
 * same schema as the stores' tables.
 */
export const ONE_SCHEMA = "oneSchema"

export interface Tables {
  /** The quoted name of the tables' schema in PostgreSQL, or `undefined` for the schema of the `search_path`. */
  readonly schema: string | undefined
  /** The table of metadata: the `version` and `neededVersion` of the tables, and the store's `id`. */
  readonly about: string
  readonly names: string
  /** The table that maps aliases and groups to names. */
  readonly keys: string
  readonly snapshots: string
  /** This is `false` if a tool has opened tables before version 3, which it doesn't migrate. */
  readonly hasOwners: boolean
}

/** Returns the names of the tables. `schema` and `prefix` must contain nothing that needs escaping. */
export const tablesOf = (prefix: string, schema?: string): Tables => {
  const qualifiedPrefix = schema === undefined ? prefix : `"${schema}".${prefix}`
  return {
    schema: schema === undefined ? undefined : `"${schema}"`,
    about: `${qualifiedPrefix}about`,
    names: `${qualifiedPrefix}names`,
    keys: `${qualifiedPrefix}keys`,
    snapshots: `${qualifiedPrefix}snapshots`,
    hasOwners: true
  }
}

/**
 * Returns the `name ON table` part of `CREATE INDEX`. An index is in its table's schema, so its name is unqualified.
 */
const indexOf = (table: string, name: string): string => `${table.split(".").at(-1)}_${name} ON ${table}`

/** Returns the statements that add the owners of names to the tables of the versions 1 and 2. */
export const addOwners = ({ names }: Tables, dialect: Dialect): ReadonlyArray<string> => [
  `ALTER TABLE ${names} ADD COLUMN owner ${BYTES[dialect]}`,
  `ALTER TABLE ${names} ADD COLUMN replaced BIGINT`,
  `CREATE INDEX ${indexOf(names, "owned")} (sworm, owner, name) WHERE owner IS NOT NULL AND ended IS NULL`
]

const createStatements = (tables: Tables, dialect: Dialect): ReadonlyArray<string> => {
  const { about, keys, names, schema, snapshots } = tables
  const bytesType = BYTES[dialect]
  // Without this option, SQLite would store a table that is little more than its key twice: as rows and as an index.
  const withoutRowId = dialect === "sqlite" ? " WITHOUT ROWID" : ""
  return [
    // `IF NOT EXISTS` would need the right to create schemas even if the schema exists.
    ...schema === undefined
      ? []
      : [`DO $$ BEGIN IF to_regnamespace('${schema}') IS NULL THEN CREATE SCHEMA ${schema}; END IF; END $$`],
    `CREATE TABLE ${about} (key TEXT PRIMARY KEY, value TEXT NOT NULL)`,
    `CREATE TABLE ${names} (
      sworm ${bytesType} NOT NULL, name ${bytesType} NOT NULL, revision BIGINT NOT NULL, data ${bytesType} NOT NULL,
      keys TEXT, due BIGINT, ended BIGINT, writer BIGINT NOT NULL, PRIMARY KEY (sworm, name))`,
    `CREATE INDEX ${indexOf(names, "living")} (sworm, name) WHERE ended IS NULL`,
    `CREATE INDEX ${indexOf(names, "due")} (sworm, due, name) WHERE due IS NOT NULL AND ended IS NULL`,
    `CREATE INDEX ${indexOf(names, "ended")} (ended) WHERE ended IS NOT NULL`,
    ...addOwners(tables, dialect),
    `CREATE TABLE ${keys} (sworm ${bytesType} NOT NULL, key ${bytesType} NOT NULL, name ${bytesType} NOT NULL,
      PRIMARY KEY (sworm, key, name))${withoutRowId}`,
    `CREATE INDEX ${indexOf(keys, "name")} (sworm, name)`,
    `CREATE TABLE ${snapshots} (sworm ${bytesType} NOT NULL, name ${bytesType} NOT NULL, data ${bytesType},
      epoch BIGINT, copy ${bytesType}, PRIMARY KEY (sworm, name))`
  ]
}

export const withoutParams = (sql: string): Statement => ({ sql, params: [] })

export interface PreparedTables {
  /** The id of the store. */
  readonly id: string
  /** The version that a node must support to start on the tables. */
  readonly neededVersion: number
}

/** Creates the tables if they are missing, and closes them to web roles. Several nodes may do this at the same time. */
export const prepareTables = (database: Database, tables: Tables): Effect.Effect<PreparedTables, SnapshotStoreError> =>
  Effect.tap(findOrCreateTables(database, tables), () => closeToWebRoles(database, tables))

const findOrCreateTables = (database: Database, tables: Tables): Effect.Effect<PreparedTables, SnapshotStoreError> =>
  Effect.gen(function* () {
    const { about } = tables
    const { dialect } = database
    const select = withoutParams(`SELECT key, value FROM ${about}`)
    const insert = (key: string, value: string): Statement => ({
      sql: `INSERT INTO ${about} (key, value) VALUES (?, ?)`,
      params: [key, value]
    })
    const lock = dialect === "pg" ? [withoutParams("SELECT pg_advisory_xact_lock(hashtext('sworm tables'))")] : []
    const read = Effect.map(database.read(select), aboutMapOf)
    // The tables are read first, so that a user without the right to create tables can use existing ones.
    const firstRead = yield* Effect.result(read)
    if (firstRead._tag === "Success" && dialect === "pg") yield* failIfRowsAreHidden(database, tables)
    if (firstRead._tag === "Success" && firstRead.success.has("id")) {
      const missingGrants = yield* describeMissingGrants(database, tables)
      if (missingGrants !== undefined) yield* warn(missingRightsWarning(missingGrants))
      return yield* checkVersion(firstRead.success)
    }
    if (firstRead._tag === "Failure" && isDenied(firstRead.failure)) {
      return yield* withExplanation(firstRead.failure, (yield* describeMissingGrants(database, tables)) ?? NEEDS_USAGE)
    }
    if (yield* MustExist) {
      if (firstRead._tag === "Failure" && !isTableMissing(firstRead.failure)) return yield* firstRead.failure
      return yield* new SnapshotStoreError({
        detail: `there is no table ${about}, and so nothing to read: check the database and the schema`
      })
    }
    const createTables = database.write([
      ...lock,
      ...createStatements(tables, dialect).map(withoutParams),
      insert("version", String(VERSION)),
      insert("neededVersion", String(VERSION)),
      ...dialect === "pg" ? [insert(ONE_SCHEMA, "true")] : [],
      insert("id", crypto.randomUUID())
    ])
    // The creation fails if another node has created the tables first, so the next read decides the outcome.
    const creationResult = yield* Effect.result(createTables)
    const secondRead = yield* Effect.result(read)
    if (secondRead._tag === "Success" && secondRead.success.has("id")) {
      return yield* checkVersion(secondRead.success)
    }
    if (secondRead._tag === "Failure" && !isTableMissing(secondRead.failure)) return yield* secondRead.failure
    if (creationResult._tag === "Success") return yield* new SnapshotStoreError({ detail: `${about} is empty` })
    return yield* isDenied(creationResult.failure)
      ? withExplanation(creationResult.failure, NEEDS_CREATE)
      : creationResult.failure
  })

/** Tools that only read a store set this reference, so that a missing store is an error instead of being created. */
export const MustExist: Context.Reference<boolean> = Context.Reference<boolean>("sworm/sql/MustExist", {
  defaultValue: () => false
})

const withExplanation = ({ detail }: SnapshotStoreError, explanation: string): SnapshotStoreError =>
  new SnapshotStoreError({ detail: `${detail}: ${explanation}` })

const describeMissingGrants = Effect.fnUntraced(function* (
  database: Database,
  { about, keys, names, snapshots }: Tables
): Effect.fn.Return<string | undefined> {
  if (database.dialect === "sqlite") return undefined
  const needed = rightsParam(
    (yield* MustExist)
      ? { [about]: ["SELECT"], [names]: ["SELECT"], [snapshots]: ["SELECT"] }
      : { [about]: ["SELECT"], [names]: READ_WRITE, [keys]: ["SELECT", "INSERT", "DELETE"], [snapshots]: READ_WRITE }
  )
  const missingRows = database.read({ sql: missingRightsSql("?"), params: [needed] })
  return yield* Effect.orElseSucceed(Effect.map(missingRows, describeMissingRights), () => undefined)
})

const failIfRowsAreHidden = Effect.fnUntraced(function* (
  database: Database,
  { about, keys, names, snapshots }: Tables
): Effect.fn.Return<void, SnapshotStoreError> {
  const read = database.read({ sql: MISSING_POLICIES_SQL, params: [JSON.stringify([about, names, keys, snapshots])] })
  // This role may not be allowed to read the catalog. The check is then skipped.
  const missingRows = yield* Effect.orElseSucceed(read, () => [])
  if (missingRows.length === 0) return
  const policies = missingRows.map(({ policy }) => policy).join(" ")
  return yield* new SnapshotStoreError({
    detail: `row-level security hides stored data from this role. As the tables' owner, run: ${policies}`
  })
})

const closeToWebRoles = Effect.fnUntraced(function* (
  database: Database,
  { about, keys, names, snapshots }: Tables
): Effect.fn.Return<void, SnapshotStoreError> {
  if (database.dialect === "sqlite" || (yield* MustExist)) return
  const read = database.read({ sql: webGrantsSql("?"), params: [JSON.stringify([about, names, keys, snapshots])] })
  const detail = yield* revokeWebGrants(
    // This role may not be allowed to read the catalog. The check is then skipped.
    Effect.catchIf(read, isDenied, () => Effect.succeed([])),
    (statement) => database.write([withoutParams(statement)])
  )
  if (detail !== undefined) return yield* new SnapshotStoreError({ detail })
})

const aboutMapOf = (rows: SqlRows): ReadonlyMap<unknown, unknown> => new Map(rows.map(({ key, value }) => [key, value]))

const checkVersion = (about: ReadonlyMap<unknown, unknown>): Effect.Effect<PreparedTables, SnapshotStoreError> => {
  const needed = Number(about.get("neededVersion"))
  if (needed <= VERSION) return Effect.succeed({ id: String(about.get("id")), neededVersion: needed })
  if (needed > INCOMPLETE) {
    const detail = 'the copy into its tables is not complete: let "sworm copy" finish, or run it again'
    return Effect.fail(new SnapshotStoreError({ detail }))
  }
  const detail = `its tables are of version ${needed}, which a later release of Sworm has written: ` +
    `this one knows versions up to ${VERSION}. Update Sworm, or use another store`
  return Effect.fail(new SnapshotStoreError({ detail }))
}
