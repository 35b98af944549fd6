/**
 * The statement that acquires names, and returns what their processes start from. It inserts the record and the first row
 * of a new name, or makes the requester the owner of a record that exists.
 *
 * A statement of PostgreSQL reads a snapshot from before it has waited for a lock. A record is therefore taken only if it
 * still has the revision and the writer of that snapshot, which proves that the returned parts are current.
 */
import { Cause, Effect, Exit } from "effect"
import { MAX_REQUEST_BYTES } from "../../src/model/rows/pages.ts"
import { type AcquiredParts, acquiredRecord, type Acquisition, REGISTERED } from "../../src/model/rows/transactions.ts"
import type { SnapshotStore } from "../../src/SnapshotStore.ts"
import { SnapshotStoreError } from "../../src/SwormError.ts"
import * as Fiberless from "../../src/util/effect/fiberless.ts"
import { BYTES, type Database, type Dialect, partsOf, rowsOf, type SqlRows, type Statement } from "./database.ts"
import { integer, integerOrNull, newWriter } from "./encodedRows.ts"
import { isRowError } from "./errors.ts"
import type { GroupCommit, PlannedWrites, WriteKind } from "./GroupCommit.ts"
import { SLICE_BYTES } from "./largeRows.ts"
import { sortedByPrimaryKey, toBytes } from "./nameEncoding.ts"
import { ALIAS, ownerOfAlias } from "./nameStore.ts"
import { type PackedCell, packedParams, packedTable } from "./packedValues.ts"
import { WAIT_FOR_DISK } from "./postgresSessions.ts"
import { SET_LOCK_TIMEOUT } from "./singleStatements.ts"
import { joinByName, partsOfNames, toStoredParts } from "./startLookup.ts"
import type { Tables } from "./tables.ts"

/** The columns of the table of requests `v`. The first five are those of a lookup. */
const COLUMNS = {
  at: "BIGINT",
  sworm: "bytes",
  name: "bytes",
  aliasKey: "bytes",
  withRow: "BIGINT",
  owner: "bytes",
  writer: "BIGINT",
  takesRegistered: "BIGINT",
  replacedRevision: "BIGINT",
  replacedEpoch: "BIGINT",
  record: "bytes",
  dueMs: "BIGINT",
  atMs: "BIGINT",
  row: "bytes",
  rowId: "bytes"
} as const

const v = Object.fromEntries(Object.keys(COLUMNS).map((column, at) => [column, `v.column${at + 1}`])) as Readonly<
  Record<keyof typeof COLUMNS, string>
>

const typesOf = (dialect: Dialect): ReadonlyArray<string> =>
  Object.values(COLUMNS).map((type) => type === "bytes" ? BYTES[dialect] : type)

interface EncodedAcquisition {
  readonly sworm: Uint8Array
  readonly name: Uint8Array
  /** The index of the request in its batch. */
  readonly at: number
  readonly acquisition: Acquisition
}

/** Encodes a batch, in the order in which transactions lock rows. */
const encode = (batch: ReadonlyArray<Acquisition>): ReadonlyArray<EncodedAcquisition> =>
  sortedByPrimaryKey(
    batch.map((acquisition, at) => ({
      sworm: toBytes(acquisition.sworm),
      name: toBytes(acquisition.name),
      at,
      acquisition
    }))
  )

const cellsOf = (requests: ReadonlyArray<EncodedAcquisition>): ReadonlyArray<PackedCell> => {
  const cells = Array.of<PackedCell>()
  for (const { acquisition, at, name, sworm } of requests) {
    const { first, owner, replaces, takesRegistered, withRow } = acquisition
    cells.push(at, sworm, name, toBytes(ALIAS + acquisition.name), Number(withRow), toBytes(owner), newWriter())
    cells.push(Number(takesRegistered), replaces?.revision ?? null, replaces?.epoch ?? null, first?.data ?? null)
    // A packed table has no negative numbers, and any time in the past is due.
    cells.push(integerOrNull(first?.dueMs && Math.max(1, first.dueMs)), first ? integer(Math.max(0, first.atMs)) : null)
    cells.push(first?.row?.data ?? null, first?.row === undefined ? null : toBytes(first.row.id))
  }
  return cells
}

/** Returns the statement that writes the records. It updates by `ON CONFLICT`, since a join might scan the table. */
const takeRecords = (
  { keys, names, snapshots }: Tables,
  dialect: Dialect,
  requests = "v",
  condition = "true"
): string => {
  const hasRow = `(SELECT true FROM ${snapshots} s WHERE s.sworm = ${v.sworm} AND s.name = ${v.name}) IS NOT NULL`
  const mayInsert = `${v.record} IS NOT NULL AND ${ownerOfAlias(keys, dialect, v.sworm, v.aliasKey)} IS NULL
    AND (${v.row} IS NULL OR NOT ${hasRow})`
  const mayTake = `CASE WHEN n.ended IS NULL THEN ${v.takesRegistered} = 1 ELSE ${v.record} IS NOT NULL END
    AND (n.owner IS NULL OR n.owner = ${v.owner} OR n.revision = ${v.replacedRevision})`
  const isFree = `n.ended IS NOT NULL OR (n.revision IS NULL AND ${v.row} IS NULL)`
  const replacedEpoch = `${dialect === "pg" ? "greatest" : "max"}(${v.replacedEpoch}, coalesce(n.replaced, 0))`
  return `INSERT INTO ${names} AS o (sworm, name, revision, data, due, ended, writer, owner, replaced)
    SELECT ${v.sworm}, ${v.name}, coalesce(n.revision, 0) + 1, coalesce(n.data, ${v.record}), ${v.dueMs},
      CASE WHEN ${isFree} THEN ${v.atMs} END, ${v.writer}, ${v.owner},
      CASE WHEN ${v.replacedEpoch} IS NULL THEN n.replaced ELSE ${replacedEpoch} END
    FROM ${requests} LEFT JOIN ${joinByName(dialect, names)}
    WHERE ${condition} AND CASE WHEN n.revision IS NULL THEN ${mayInsert} ELSE ${mayTake} END
    ON CONFLICT (sworm, name) DO UPDATE SET revision = excluded.revision, ended = excluded.ended,
      writer = excluded.writer, owner = excluded.owner, replaced = excluded.replaced
    WHERE o.revision = excluded.revision - 1
      AND o.writer = (SELECT s.writer FROM ${names} s WHERE s.sworm = excluded.sworm AND s.name = excluded.name)`
}

/** Returns the statement that inserts the first rows of the names for which `isRegistered` holds. */
const insertRows = ({ snapshots }: Tables, isRegistered: string): string =>
  `INSERT INTO ${snapshots} (sworm, name, data, epoch, copy)
    SELECT ${v.sworm}, ${v.name}, ${v.row}, 1, ${v.rowId} FROM v WHERE ${isRegistered}`

/**
 * Returns the query for the result, given the SQL for the revision that the statement has written. The result has the parts
 * of all names that are not newly registered, and a part `granted` with each written revision.
 */
const selectResult = (tables: Tables, dialect: Dialect, revision: string, isRegistered: string): string => {
  const maxRowBytes = `(SELECT ${
    dialect === "pg" ? "least" : "min"
  }(${SLICE_BYTES}, ${MAX_REQUEST_BYTES} / count(*)) FROM v)`
  // A driver may reject a large record, which is therefore read separately.
  return `SELECT asked, part, name, revision, keys, due, ended, owner, replaced,
      CASE WHEN length(data) <= ${SLICE_BYTES} THEN data END AS data
    FROM (${partsOfNames(tables, dialect, maxRowBytes, `NOT (${isRegistered})`)}) parts
    UNION ALL SELECT ${v.at}, 'granted', NULL, ${revision}${", NULL".repeat(6)} FROM v WHERE ${revision} IS NOT NULL`
}

/** The whole acquisition as one statement of PostgreSQL, whose parts are those from before its own writes. */
const postgresSql = (tables: Tables): string => {
  const isRegistered = `${v.row} IS NOT NULL AND v.granted IS NOT DISTINCT FROM 1`
  const taken = takeRecords(
    tables,
    "pg",
    "requests v",
    `(SELECT ${SET_LOCK_TIMEOUT} AND coalesce(${WAIT_FOR_DISK}, '') IS NOT NULL)`
  )
  return `WITH requests AS (SELECT * FROM ${packedTable(typesOf("pg"))}),
    taken AS (${taken} RETURNING writer, revision),
    v AS (SELECT v.*, t.revision AS granted FROM requests v LEFT JOIN taken t ON t.writer = ${v.writer}),
    inserted AS (${insertRows(tables, isRegistered)})
    ${selectResult(tables, "pg", "v.granted", isRegistered)}`
}

/** SQLite can't write in a subquery, so it takes three statements, whose parts are those from after the writes. */
const sqliteStatements = (tables: Tables, requests: ReadonlyArray<EncodedAcquisition>): ReadonlyArray<Statement> => {
  const revision = `(SELECT o.revision FROM ${tables.names} o
    WHERE o.sworm = ${v.sworm} AND o.name = ${v.name} AND o.writer = ${v.writer})`
  const isRegistered = `${v.row} IS NOT NULL AND ${revision} IS 1`
  const [withRequests, params] = [`WITH v AS (${rowsOf(typesOf("sqlite"), requests.length)})`, cellsOf(requests)]
  return [
    takeRecords(tables, "sqlite"),
    insertRows(tables, isRegistered),
    selectResult(tables, "sqlite", revision, isRegistered)
  ].map((sql) => ({ sql: `${withRequests} ${sql}`, params }))
}

/** The outcome of an acquisition whose parts have to be read separately. */
type BareOutcome = AcquiredParts["outcome"]

const resultsOf = (batch: ReadonlyArray<Acquisition>, rows: SqlRows): ReadonlyArray<AcquiredParts | BareOutcome> => {
  const [revisions, incomplete] = [new Map<number, number>(), new Set<number>()]
  const partRows = rows.filter(({ asked, data, part, revision }) => {
    if (part === "granted") revisions.set(Number(asked), Number(revision))
    else if (part !== "row" && data === null) incomplete.add(Number(asked))
    else return true
    return false
  })
  return toStoredParts(partRows, batch).map((parts, at) => {
    const [acquisition, revision] = [batch[at]!, revisions.get(at)]
    if (revision === 1 && acquisition.first!.row !== undefined) return REGISTERED
    const outcome = revision === undefined ? "refused" : "acquired"
    if (incomplete.has(at)) return outcome
    return {
      outcome,
      ...parts,
      own: revision === undefined ? parts.own : acquiredRecord(parts.own, acquisition, revision)
    }
  })
}

const acquisitions = (
  tables: Tables,
  { dialect, send }: Database
): WriteKind<Acquisition, AcquiredParts | BareOutcome> => {
  const sql = dialect === "pg" ? postgresSql(tables) : ""
  const statementOf = (batch: ReadonlyArray<Acquisition>): Statement => ({
    sql,
    params: packedParams(Object.keys(COLUMNS).length, cellsOf(encode(batch)))
  })
  return {
    isConditional: true,
    rowKeyOf: ({ name, sworm }) => `name ${sworm.length}/${sworm}${name}`,
    bytesOf: ({ first, name }) => 300 + name.length + (first?.data.length ?? 0),
    shortcut: send && ((batch) => Effect.map(send(statementOf(batch)), (rows) => resultsOf(batch, rows))),
    plan: (batch): PlannedWrites<AcquiredParts | BareOutcome> => ({
      statements: dialect === "pg"
        ? [statementOf(batch)]
        : partsOf(encode(batch)).flatMap((part) => sqliteStatements(tables, part)),
      results: (returned) => resultsOf(batch, returned.flat().filter(({ part }) => part !== undefined))
    })
  }
}

export const makeAcquire = (
  database: Database,
  queue: GroupCommit,
  tables: Tables,
  lookUp: SnapshotStore["lookUp"]
): SnapshotStore["acquire"] => {
  const writes = acquisitions(tables, database)
  const acquire: SnapshotStore["acquire"] = (acquisition) => {
    const { name, sworm, withRow } = acquisition
    const acquired = Fiberless.flatMap(
      queue.writeOne(writes, acquisition),
      (result) =>
        typeof result === "object"
          ? Exit.succeed(result)
          : Effect.map(lookUp(sworm, name, withRow), (parts) => ({ outcome: result, ...parts }))
    )
    // If the row is corrupt, the name must still be acquired, since a reset needs it.
    return Fiberless.orElse(acquired, undefined, (cause) => {
      const error = Cause.squash(cause)
      const mayBeRow = withRow && error instanceof SnapshotStoreError && isRowError(error)
      return mayBeRow ? acquire({ ...acquisition, withRow: false }) : Exit.failCause(cause)
    }, undefined)
  }
  return acquire
}
