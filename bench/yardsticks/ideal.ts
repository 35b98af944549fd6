/**
 * The ideal: the least that a stored call can cost with Effect. It has a handler, schemas for payload and state, and conditional
 * writes in batches through Sworm's drivers; no cluster, mailbox, restarts, timeouts or undoing.
 */
import { Effect, Exit, Ref, Schema, Scope } from "effect"
import { SqlClient } from "effect/sql"
import { pack } from "msgpackr"
import { setImmediate } from "node:timers"
import * as Postgres from "@sworm/sworm/postgres"
import { openSqlite } from "../../adapters/sql/sqlite.ts"
import { start } from "../program.ts"
import type { Database } from "../stored/databases.ts"
import { type Increment, Load } from "../stored/load.ts"

type StateRow = readonly [name: Uint8Array, data: Uint8Array]

/** Returns how many rows it has written. */
type WriteRows = (rows: ReadonlyArray<StateRow>, serial: number) => Effect.Effect<number, unknown>

const UPSERT = `ON CONFLICT (name) DO UPDATE SET data = excluded.data, serial = excluded.serial, epoch = excluded.epoch
  WHERE (s.epoch, s.serial) < (excluded.epoch, excluded.serial) RETURNING 1`

const onPostgres = async (url: string, table: string): Promise<WriteRows> => {
  const { run } = await start(Postgres.layerSqlClient({ url }))
  const connection = await run(Scope.provide(SqlClient.SqlClient.use((sql) => sql.reserve), Scope.makeUnsafe()))
  await run(
    connection.executeValues(
      `CREATE TABLE ${table} (name BYTEA PRIMARY KEY, data BYTEA, epoch BIGINT, serial BIGINT)`,
      []
    )
  )
  const sql =
    `INSERT INTO ${table} AS s SELECT a, b, 1, $3::int8 FROM unnest($1::bytea[], $2::bytea[]) v(a, b) ORDER BY a ${UPSERT}`
  return (rows, serial) =>
    Effect.map(
      connection.executeValues(sql, [rows.map(([name]) => name), rows.map(([, data]) => data), serial]),
      ({ length }) => length
    )
}

const onSqlite = async (file: string): Promise<WriteRows> => {
  const database = await Effect.runPromise(Scope.provide(openSqlite(file), Scope.makeUnsafe()))
  const create = "CREATE TABLE ideal (name BLOB PRIMARY KEY, data BLOB, epoch BIGINT, serial BIGINT)"
  await Effect.runPromise(database.write([{ sql: create, params: [] }]))
  return (rows, serial) => {
    const sql = `INSERT INTO ideal AS s VALUES ${rows.map(() => "(?, ?, 1, ?)")} ${UPSERT}`
    return Effect.map(
      database.write([{ sql, params: rows.flatMap((row) => [...row, serial]) }]),
      ([written]) => written!.length
    )
  }
}

interface Actor {
  readonly name: Uint8Array
  readonly state: Ref.Ref<number>
}

const countersOn = (write: WriteRows): Increment => {
  const [check, encode] = [Schema.decodeUnknownSync(Schema.Void), Schema.encodeSync(Schema.Int)]
  const handler = (_: void, { state }: Actor) => Ref.updateAndGet(state, (n) => n + 1)
  const actors = new Map<string, Actor>()
  const changed = new Set<Actor>()
  const replies: Array<(isStored: boolean) => void> = []
  let [isWriting, serial] = [false, 0]

  const flush = (): void => {
    isWriting = changed.size > 0
    if (!isWriting) return
    const rows = [...changed].map(({ name, state }): StateRow => [name, pack([encode(Ref.getUnsafe(state))])])
    const waiting = replies.splice(0)
    changed.clear()
    Effect.runFork(write(rows, ++serial)).addObserver((exit) => {
      for (const reply of waiting) reply(exit._tag === "Success" && exit.value === rows.length)
      setImmediate(flush)
    })
  }

  return (name) =>
    Effect.runPromise(Effect.callback<number>((resume) => {
      if (!actors.has(name)) actors.set(name, { name: new TextEncoder().encode(name), state: Ref.makeUnsafe(0) })
      const actor = actors.get(name)!
      Effect.runFork(handler(check(undefined), actor)).addObserver((exit) => {
        changed.add(actor)
        replies.push((isStored) => resume(isStored ? exit : Exit.die(`${name} is not stored`)))
        if (!isWriting) setImmediate(flush)
        isWriting = true
      })
    }))
}

export const startIdeal = async ({ file, prefix, url }: Database): Promise<Load> =>
  new Load(countersOn(await (url === undefined ? onSqlite(file!) : onPostgres(url, `${prefix}ideal`)))).prepare()
