/** The `SnapshotStore` in SQL. */
import { Effect } from "effect"
import { allocate } from "../../src/protocol/wire/slabs.ts"
import type { SnapshotStore, SnapshotWriter } from "../../src/SnapshotStore.ts"
import type { SnapshotStoreError } from "../../src/SwormError.ts"
import {
  BYTES,
  type Database,
  type Dialect,
  OPAQUE,
  padToPowerOfTwo,
  partsOf,
  rowsOf,
  type SqlRow,
  type Statement,
  valuesOf
} from "./database.ts"
import { type DataQuery, selectWithData } from "./largeRows.ts"
import { makeLookUp } from "./lookUps.ts"
import type { Tables } from "./tables.ts"
import { areWritten, compareBytes, PLACE, placeOf, sortedByPlace, toBytes, toText } from "./text.ts"
import type { GroupCommit, PlannedWrites, WriteKind } from "./GroupCommit.ts"
import { type BatchResults, GroupRead, OMITTED } from "./GroupRead.ts"
import type { NameStore } from "../../src/NameStore.ts"
import {
  type FoundItems,
  type ItemQuery,
  ITEMS,
  type RowRange,
  withTransactions
} from "../../src/model/rows/transactions.ts"
import { MAX_REQUEST_BYTES } from "../../src/model/rows/pages.ts"
import { boundedPage } from "./boundedPage.ts"
import { commits } from "./commits.ts"
import { IS_LATER } from "./encodedRows.ts"

interface Place {
  readonly sworm: Uint8Array
  readonly name: Uint8Array
  /** Identifies the record among all that a transaction may change. */
  readonly key: string
}

interface SnapshotRow extends Place {
  readonly data: Uint8Array
  readonly writer: SnapshotWriter | undefined
}

interface RowRemoval extends Place {
  /** If set, the row is removed only if the commit with this id wrote it last. */
  readonly id?: string
}

interface Fence extends Place {
  readonly epoch: number
}

/** The encoding of the last sworm is cached, because consecutive requests mostly have the same sworm. */
let lastSworm = { sworm: "", bytes: toBytes(""), key: "snapshot 0/" }

const encodePlace = (sworm: string, name: string): Place => {
  if (sworm !== lastSworm.sworm) lastSworm = { sworm, bytes: toBytes(sworm), key: `snapshot ${sworm.length}/${sworm}` }
  return { sworm: lastSworm.bytes, name: toBytes(name), key: lastSworm.key + name }
}

const snapshotRowOf = (
  { key, name, sworm }: Place,
  snapshot: Uint8Array,
  writer: SnapshotWriter | undefined
): SnapshotRow => {
  // The data is copied, because the caller may reuse its buffer, which may also be a view of a much larger one.
  const data = allocate(snapshot.length)
  data.set(snapshot)
  return { sworm, name, key, data, writer }
}

export const makeSnapshots = (
  database: Database,
  queue: GroupCommit,
  tables: Tables,
  names: NameStore
): SnapshotStore => {
  const { snapshots } = tables
  const { dialect } = database
  const [putWrites, commitWrites] = [puts(tables, dialect), commits(tables, database)]
  const [fenceWrites, removalWrites] = [fences(tables, dialect), removals(tables, dialect)]
  const put = (sworm: string, name: string, data: Uint8Array, writer?: SnapshotWriter) =>
    Effect.suspend(() => queue.writeOne(putWrites, snapshotRowOf(encodePlace(sworm, name), data, writer)))
  const batchedReads = new GroupRead(
    (places: ReadonlyArray<Place>) => readAll(database, snapshots, places),
    (data) => data?.length ?? 0
  )
  const store: SnapshotStore = {
    put: (sworm, name, snapshot) => Effect.asVoid(put(sworm, name, snapshot)),
    get: (sworm, name) => batchedReads.get(encodePlace(sworm, name)),
    remove: (sworm, name) => Effect.asVoid(queue.write(removalWrites, [encodePlace(sworm, name)])),
    fenced: {
      fence: (sworm, name, epoch) =>
        Effect.andThen(
          queue.write(fenceWrites, [{ ...encodePlace(sworm, name), epoch }]),
          batchedReads.get(encodePlace(sworm, name))
        ),
      put
    }
  }
  return withTransactions(store, {
    names,
    lookUp: makeLookUp(database, tables),
    commit: (commit) => {
      const { key, name, sworm } = encodePlace(commit.sworm, commit.name)
      return queue.writeOne(commitWrites, { sworm, name, key, id: toBytes(commit.id), commit })
    },
    range: (range) =>
      Effect.map(
        selectWithData(
          database,
          boundedPage(snapshots, dialect, rangeQuery(snapshots, dialect, range), range.isReversed)
        ),
        (rows) => rows.map((row) => [toText(row["name"]), row["data"] as Uint8Array] as const)
      ),
    items: (sworm, name, query) => readItems(database, snapshots, encodePlace(sworm, name), query),
    removeRange: (range) => removeRange(database, snapshots, range),
    removeRow: (sworm, name, id) => Effect.asVoid(queue.write(removalWrites, [{ ...encodePlace(sworm, name), id }]))
  })
}

const rangeQuery = (
  snapshots: string,
  dialect: Dialect,
  { from, isReversed, limit, sworm, to }: RowRange
): DataQuery => {
  const bytes = `CAST(? AS ${BYTES[dialect]})`
  return {
    columns: ["name"],
    from: `${snapshots} WHERE sworm = ${bytes} AND name >= ${bytes}${to === undefined ? "" : ` AND name < ${bytes}`}
      AND data IS NOT NULL ORDER BY name${isReversed === true ? " DESC" : ""} LIMIT ?`,
    params: [toBytes(sworm), toBytes(from), ...to === undefined ? [] : [toBytes(to)], limit]
  }
}

const removeRange = (
  { dialect, write }: Database,
  snapshots: string,
  range: RowRange
): Effect.Effect<string | undefined, SnapshotStoreError> => {
  const { from, params } = rangeQuery(snapshots, dialect, range)
  const page = `WITH page AS (SELECT name FROM ${from})`
  const remove = `DELETE FROM ${snapshots} WHERE sworm = ${OPAQUE[dialect]} AND name`
  // PostgreSQL needs its own form: it would scan the whole table for `IN`, and `RETURNING` would omit the rows that
  // another node deletes meanwhile.
  const sql = dialect === "sqlite"
    ? `${page} ${remove} IN page RETURNING name`
    : `${page}, gone AS (${remove} = ANY(ARRAY(TABLE page))) TABLE page ORDER BY name DESC LIMIT 1`
  return Effect.map(write([{ sql, params: [...params, toBytes(range.sworm)] }]), ([rows]) => {
    const last = rows!.map(({ name }) => name as Uint8Array).sort(compareBytes).at(-1)
    return last && toText(last)
  })
}

/** Reads items together with the id of their row's last commit, which the query returns as an item without a name. */
const readItems = (
  database: Database,
  snapshots: string,
  row: Place,
  query: ItemQuery
): Effect.Effect<FoundItems, SnapshotStoreError> => {
  const byKeys = (places: ReadonlyArray<Place>): DataQuery => ({
    columns: ["name"],
    from: `${snapshots} WHERE ${placeCondition(database.dialect, places.length)}`,
    params: paramsOfPlaces(places)
  })
  const isReversed = "from" in query && query.isReversed === true
  const unboundedQuery = "keys" in query
    ? byKeys(padToPowerOfTwo(query.keys.map((key) => encodePlace(ITEMS, key))))
    : rangeQuery(snapshots, database.dialect, { ...query, sworm: ITEMS })
  const { from, params } = "keys" in query && query.keys.length === 1
    ? unboundedQuery
    : boundedPage(snapshots, database.dialect, unboundedQuery, isReversed)
  const read = selectWithData(database, {
    columns: ["name"],
    from:
      `(SELECT * FROM (SELECT name, data FROM ${from}) i UNION ALL SELECT NULL, copy FROM ${snapshots} WHERE sworm = ? AND name = ?) v
      ORDER BY name${isReversed ? " DESC" : ""}`,
    params: [...params, row.sworm, row.name]
  })
  return Effect.map(read, (rows) => {
    const id = rows.find(({ name }) => name === null)?.["data"]
    const items = rows.filter(({ name }) => name !== null).map(({ data, name }) =>
      [toText(name), data as Uint8Array] as const
    )
    return { id: id instanceof Uint8Array ? toText(id) : undefined, items }
  })
}

const readAll = (
  database: Database,
  snapshots: string,
  places: ReadonlyArray<Place>
): BatchResults<Uint8Array | undefined> => {
  const paddedPlaces = padToPowerOfTwo(places)
  const unboundedQuery = {
    columns: ["sworm", "name"],
    from: `${snapshots} WHERE ${placeCondition(database.dialect, paddedPlaces.length)}`,
    params: paramsOfPlaces(paddedPlaces)
  }
  const read = selectWithData(
    database,
    places.length === 1 ? unboundedQuery : boundedPage(snapshots, database.dialect, unboundedQuery)
  )
  return Effect.map(read, (rows) => {
    const found = new Map(rows.map((row) => [placeIn(row), dataIn(row)]))
    const isFull = [...found.values()].reduce((sum, data) => sum + (data?.length ?? 0), 0) >= MAX_REQUEST_BYTES
    return places.map(({ name, sworm }) => found.get(placeOf(sworm, name)) ?? (isFull ? OMITTED : undefined))
  })
}

const dataIn = ({ data }: SqlRow): Uint8Array | undefined =>
  data instanceof Uint8Array ? new Uint8Array(data) : undefined

const placeIn = ({ name, sworm }: SqlRow): string => placeOf(sworm as Uint8Array, name as Uint8Array)

const recordKeyOf = ({ key }: Place): string => key

const puts = ({ snapshots }: Tables, dialect: Dialect): WriteKind<SnapshotRow, boolean> => ({
  placeOf: recordKeyOf,
  bytesOf: ({ data, name }) => 200 + name.length + data.length,
  plan: (rows) => ({
    // In PostgreSQL these statements aren't prepared, so one can take all rows. It locks them in the order of `VALUES`.
    statements: (dialect === "pg" ? [sortedByPlace(rows)] : partsOf(rows)).map((part): Statement => {
      const bytes = BYTES[dialect]
      return {
        // A write without an epoch comes from the unfenced `put`, and leaves the recorded writer unchanged.
        sql: `INSERT INTO ${snapshots} AS s (sworm, name, data, epoch, copy)
          ${rowsOf([bytes, bytes, bytes, "BIGINT", bytes], part.length)}
          ON CONFLICT (sworm, name) DO UPDATE SET data = excluded.data,
            epoch = coalesce(excluded.epoch, s.epoch), copy = coalesce(excluded.copy, s.copy)
          WHERE excluded.epoch IS NULL OR ${IS_LATER}
          RETURNING ${PLACE[dialect]}`,
        params: part.flatMap(({ data, name, sworm, writer }) =>
          writer === undefined
            ? [sworm, name, data, null, null]
            : [sworm, name, data, writer.epoch, toBytes(writer.copy)]
        )
      }
    }),
    results: (returned) => areWritten(rows, returned.flat())
  })
})

/** Returns the condition that `(sworm, name)` is one of `rows` pairs of parameters. */
const placeCondition = (dialect: Dialect, rows: number): string =>
  `(sworm, name) IN (SELECT * FROM ${valuesOf([BYTES[dialect], BYTES[dialect]], rows)})`

const paramsOfPlaces = (rows: ReadonlyArray<Place>): Statement["params"] =>
  rows.flatMap(({ name, sworm }) => [sworm, name])

/** A fence only locks out instances in other running programs, so it needn't survive a power failure that ends them. */
const fences = ({ snapshots }: Tables, dialect: Dialect): WriteKind<Fence, void> => ({
  isVolatile: true,
  placeOf: recordKeyOf,
  bytesOf: ({ name }) => 200 + name.length,
  plan: (rows) => {
    const bytes = BYTES[dialect]
    return {
      statements: (dialect === "pg" ? [sortedByPlace(rows)] : partsOf(rows)).map((part) => ({
        sql: `INSERT INTO ${snapshots} AS s (sworm, name, epoch)
          SELECT * FROM ${valuesOf([bytes, bytes, "BIGINT"], part.length)}
          WHERE v.column1 IS NOT NULL ORDER BY v.column1, v.column2
          ON CONFLICT (sworm, name) DO UPDATE SET epoch = excluded.epoch, copy = NULL
          WHERE s.epoch IS NULL OR excluded.epoch > s.epoch`,
        params: part.flatMap(({ epoch, name, sworm }) => [sworm, name, epoch])
      })),
      results: () => rows.map(() => undefined)
    }
  }
})

const removals = ({ snapshots }: Tables, dialect: Dialect): WriteKind<RowRemoval, void> => ({
  placeOf: recordKeyOf,
  bytesOf: ({ name }) => 200 + name.length,
  plan: (rows): PlannedWrites<void> => ({
    statements: partsOf(sortedByPlace(rows.filter(({ id }) => id === undefined))).flatMap(
      (part): ReadonlyArray<Statement> => {
        const [condition, params] = [placeCondition(dialect, part.length), paramsOfPlaces(part)]
        const remove = { sql: `DELETE FROM ${snapshots} WHERE ${condition}`, params }
        // PostgreSQL deletes rows in any order, so they are first locked in sorted order to avoid deadlocks.
        const lock = `SELECT 1 FROM ${snapshots} WHERE ${condition} ORDER BY sworm, name FOR UPDATE`
        return dialect === "sqlite" ? [remove] : [{ sql: lock, params }, remove]
      }
    ).concat(
      sortedByPlace(rows).flatMap(({ id, name, sworm }) =>
        id === undefined ? [] : [{
          sql: `DELETE FROM ${snapshots} WHERE sworm = ? AND name = ? AND copy = ?`,
          params: [sworm, name, toBytes(id)]
        }]
      )
    ),
    results: () => rows.map(() => undefined)
  })
})
