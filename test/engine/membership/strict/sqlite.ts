/** A store in one SQLite file, for nodes on one machine: written from docs/custom-backend.md alone. */
import { DatabaseSync, type SQLInputValue, type StatementSync } from "node:sqlite"
import { Clock, Effect, Option, Stream } from "effect"
import type { Compare, Keys, KeyValue, SharedStore, Step, StepResult, StoreError } from "@sworm/sworm/backend"

/** No flush per change: a power failure of the machine ends all of its nodes, too. */
const tables = `
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = NORMAL;
  CREATE TABLE IF NOT EXISTS entries (key TEXT PRIMARY KEY, value BLOB, created INTEGER, changed INTEGER, lease TEXT);
  CREATE TABLE IF NOT EXISTS events (revision INTEGER, key TEXT, value BLOB, created INTEGER);
  CREATE INDEX IF NOT EXISTS by_revision ON events (revision);
  CREATE TABLE IF NOT EXISTS leases (id INTEGER PRIMARY KEY, ttl INTEGER, until INTEGER);`

interface Row {
  readonly key: string
  readonly value: Uint8Array | null
  readonly created: number
  readonly revision: number
}

const POLL_MS = 50
const NO_LEASE = "LeaseNotFound"

const kvOf = ({ created: createRevision, key, revision: modRevision, value }: Row): KeyValue => ({
  key,
  value: value ?? new Uint8Array(),
  createRevision,
  modRevision
})
const bytesOf = (value: string | Uint8Array): Uint8Array =>
  typeof value === "string" ? new TextEncoder().encode(value) : value

/** Opens the file for a node. `close` stops its access when the node dies. */
export const openStore = (file: string): { readonly store: SharedStore; readonly close: () => void } => {
  const db = new DatabaseSync(file, { timeout: 10_000 })
  db.exec(tables)
  const prepared = new Map<string, StatementSync>()
  const asked = (sql: string): StatementSync => prepared.get(sql) ?? prepared.set(sql, db.prepare(sql)).get(sql)!
  const rows = (sql: string, ...values: ReadonlyArray<SQLInputValue>): ReadonlyArray<Row> =>
    asked(sql).all(...values) as unknown as ReadonlyArray<Row>
  const run = (sql: string, ...values: ReadonlyArray<SQLInputValue>): number | bigint =>
    asked(sql).run(...values).lastInsertRowid
  const revision = (): number => rows("SELECT coalesce(max(revision), 1) AS revision FROM events")[0]!.revision
  const find = (where: string, ...values: ReadonlyArray<SQLInputValue>): ReadonlyArray<Row> =>
    rows(`SELECT key, value, created, changed AS revision FROM entries WHERE ${where} ORDER BY key`, ...values)

  const put = (at: number, key: string, value: Uint8Array, lease: string | null): void => {
    const created = find("key = ?", key)[0]?.created ?? at
    run("REPLACE INTO entries VALUES (?, ?, ?, ?, ?)", key, value, created, at, lease)
    run("INSERT INTO events VALUES (?, ?, ?, ?)", at, key, value, created)
  }
  const remove = (at: number, found: ReadonlyArray<Row>): void => {
    for (const { key } of found) {
      run("DELETE FROM entries WHERE key = ?", key)
      run("INSERT INTO events VALUES (?, ?, NULL, 0)", at, key)
    }
  }
  const end = (lease: string): void => {
    remove(revision() + 1, find("lease = ?", lease))
    run("DELETE FROM leases WHERE id = ?", lease)
  }

  /** Runs a change as one transaction, after removing expired leases. Effect's clock lets leases follow a test's time. */
  const change = <A>(act: (nowMs: number) => A): Effect.Effect<A, StoreError> =>
    Effect.flatMap(Clock.currentTimeMillis, (nowMs) =>
      Effect.try({
        try: () => {
          db.exec("BEGIN IMMEDIATE")
          try {
            for (const { id } of asked("SELECT id FROM leases WHERE until < ?").all(nowMs)) end(String(id))
            const answer = act(nowMs)
            db.exec("COMMIT")
            return answer
          } catch (error) {
            db.exec("ROLLBACK")
            throw error
          }
        },
        catch: (error) => ({
          reason: error === NO_LEASE ? NO_LEASE : "Unexpected",
          message: `SQLite: ${String(error)}`
        })
      }))

  const isTrue = (compare: Compare): boolean => {
    const row = find("key = ?", compare.key)[0]
    if ("createRevision" in compare) return (row?.created ?? 0) === compare.createRevision
    if ("value" in compare) return row !== undefined && Buffer.compare(row.value!, compare.value) === 0
    const changed = row?.revision ?? 0
    return compare.is === "<" ? changed < compare.modRevision : changed === compare.modRevision
  }
  const renew = (id: string, nowMs: number): number => {
    const lease = asked("SELECT ttl FROM leases WHERE id = ?").get(id) as { readonly ttl: number } | undefined
    if (lease === undefined) throw NO_LEASE
    run("UPDATE leases SET until = ? WHERE id = ?", nowMs + lease.ttl * 1000, id)
    return lease.ttl
  }
  const step = (at: number, one: Step): StepResult => {
    if ("range" in one) return { revision: at, kvs: find("key = ?", one.range.key).map(kvOf) }
    if ("put" in one) {
      const lease = one.options?.lease ?? null
      if (lease !== null && asked("SELECT id FROM leases WHERE id = ?").get(lease) === undefined) throw NO_LEASE
      put(at, one.put, bytesOf(one.value), lease)
    } else if ("key" in one.deleteRange) remove(at, find("key = ?", one.deleteRange.key))
    else remove(at, find("substr(key, 1, length(?1)) = ?1", one.deleteRange.prefix))
    return { revision: at }
  }
  const news = ({ from, to }: Keys, after: number) => {
    const until = revision()
    const sql =
      "SELECT * FROM events WHERE revision > ? AND revision <= ? AND key >= ? AND key < ? ORDER BY revision, rowid"
    const events = rows(sql, after, until, from, to).map((row) =>
      row.value === null
        ? { type: "delete", key: row.key, revision: row.revision } as const
        : { type: "put", kv: kvOf(row) } as const
    )
    return { revision: until, events }
  }

  const store: SharedStore = {
    name: "SQLite",
    grant: (ttlSeconds) =>
      Effect.map(
        change((nowMs) => run("INSERT INTO leases VALUES (NULL, ?, ?)", ttlSeconds, nowMs + ttlSeconds * 1000)),
        (id) => ({ id: String(id), ttlSeconds })
      ),
    keepAlive: (id) => Effect.map(change((nowMs) => renew(id, nowMs)), (ttlSeconds) => ({ id, ttlSeconds })),
    revoke: (lease) => change(() => end(lease)),
    txn: ({ otherwise = [], then, when = [] }) =>
      change(() => {
        const succeeded = when.every(isTrue)
        const at = revision() + 1
        const results = (succeeded ? then : otherwise).map((one) => step(at, one))
        return { succeeded, revision: revision(), results }
      }),
    range: ({ from, to }) =>
      change(() => {
        const kvs = find("key >= ? AND key < ?", from, to).map(kvOf)
        return { revision: revision(), kvs, count: kvs.length }
      }),
    watch: (keys, { from }) =>
      Stream.paginate(
        from - 1,
        (after) =>
          Effect.map(
            Effect.delay(change(() => news(keys, after)), POLL_MS),
            (batch) => [[batch], Option.some(batch.revision)]
          )
      )
  }
  return { store, close: () => db.close() }
}
