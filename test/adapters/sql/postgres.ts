/** A small driver for PostgreSQL, so that the stores are tested with one that is not `@effect/sql-pg`. */
import { Effect, Layer, Pool, type Scope } from "effect"
import { SqlClient, type SqlConnection, SqlError, Statement } from "effect/sql"
import { Reactivity } from "effect/reactivity"
import { Buffer } from "node:buffer"
import { connect, type Socket } from "node:net"
import { USER } from "../postgres/servers.ts"
import { connectionOf, type Execute } from "./clients.ts"

// ---- the driver: https://www.postgresql.org/docs/current/protocol-message-formats.html

const int16 = (value: number): Buffer => {
  const bytes = Buffer.alloc(2)
  bytes.writeInt16BE(value)
  return bytes
}
const int32 = (value: number): Buffer => {
  const bytes = Buffer.alloc(4)
  bytes.writeInt32BE(value)
  return bytes
}
const zeroEnded = (text: string): Buffer => Buffer.from(`${text}\0`)
const framed = (type: string, ...parts: ReadonlyArray<Uint8Array>): Buffer => {
  const body = Buffer.concat(parts)
  return Buffer.concat([Buffer.from(type), int32(body.length + 4), body])
}

const TYPES: Readonly<Record<number, (bytes: Buffer) => unknown>> = {
  17: (bytes) => bytes,
  20: (bytes) => bytes.readBigInt64BE(),
  23: (bytes) => bytes.readInt32BE(),
  25: (bytes) => bytes.toString()
}

interface Column {
  readonly name: string
  readonly type: number
}

const columnsIn = (body: Buffer): ReadonlyArray<Column> => {
  let at = 2
  return Array.from({ length: body.readInt16BE(0) }, () => {
    const end = body.indexOf(0, at)
    const column = { name: body.toString("utf8", at, end), type: body.readInt32BE(end + 7) }
    at = end + 19
    return column
  })
}

const rowIn = (body: Buffer, columns: ReadonlyArray<Column>): Record<string, unknown> => {
  let at = 2
  return Object.fromEntries(columns.map(({ name, type }) => {
    const length = body.readInt32BE(at)
    const from = at + 4
    at = from + Math.max(0, length)
    return [name, length < 0 ? null : TYPES[type]?.(body.subarray(from, at))]
  }))
}

const errorIn = (body: Buffer): Error => {
  const fields = new Map(body.toString().split("\0").map((field) => [field[0], field.slice(1)]))
  return Object.assign(new Error(fields.get("M")), { code: fields.get("C") })
}

/** One connection, for one statement at a time. */
const open = (port: number): Effect.Effect<Execute, SqlError.SqlError, Scope.Scope> =>
  Effect.gen(function* () {
    const socket: Socket = yield* Effect.acquireRelease(
      Effect.sync(() => connect({ host: "127.0.0.1", port })),
      (socket) => Effect.sync(() => void socket.destroy())
    )
    let received = Buffer.alloc(0)
    let columns: ReadonlyArray<Column> = []
    let rows: Array<Record<string, unknown>> = []
    let error: Error | undefined
    let done = (_error: Error | undefined, _rows: ReadonlyArray<Record<string, unknown>>): void => {}
    const ended = () => done(new Error("the connection has ended"), [])
    socket.on("error", ended).on("close", ended).on("data", (chunk) => {
      received = Buffer.concat([received, chunk as Buffer])
      while (received.length >= 5 && received.length > received.readInt32BE(1)) {
        const end = received.readInt32BE(1) + 1
        const [type, body] = [String.fromCharCode(received[0]!), received.subarray(5, end)]
        received = received.subarray(end)
        if (type === "T") columns = columnsIn(body)
        if (type === "D") rows.push(rowIn(body, columns))
        if (type === "E") error = errorIn(body)
        if (type === "Z") done(error, rows)
      }
    })
    const send = (message: Buffer) =>
      new Promise<ReadonlyArray<Record<string, unknown>>>((resolve, reject) => {
        ;[rows, error] = [[], undefined]
        done = (error, rows) => error === undefined ? resolve(rows) : reject(error)
        socket.write(message)
      })
    const settings = Buffer.concat([int32(196_608), ...["user", USER, "database", USER, ""].map(zeroEnded)])
    yield* Effect.tryPromise({
      try: () => send(Buffer.concat([int32(settings.length + 4), settings])),
      catch: (cause) => new SqlError.SqlError({ reason: new SqlError.ConnectionError({ cause }) })
    })
    return (sql, params) => {
      const values = params.map((value): Uint8Array | null =>
        value === null || value instanceof Uint8Array ? value : Buffer.from(`${value as string | number}`)
      )
      const formats = params.map((value) => int16(value instanceof Uint8Array ? 1 : 0))
      const sized = values.flatMap((value) => value === null ? [int32(-1)] : [int32(value.length), value])
      return send(Buffer.concat([
        framed("P", zeroEnded(""), zeroEnded(sql), int16(0)),
        framed(
          "B",
          zeroEnded(""),
          zeroEnded(""),
          int16(formats.length),
          ...formats,
          int16(values.length),
          ...sized,
          int16(1),
          int16(1)
        ),
        framed("D", Buffer.from("P\0")),
        framed("E", zeroEnded(""), int32(0)),
        framed("S")
      ]))
    }
  })

const classify = (cause: unknown): SqlError.SqlErrorReason => {
  const { code, message } = cause as { readonly code?: string; readonly message: string }
  return code === "40P01"
    ? new SqlError.DeadlockError({ cause, message })
    : new SqlError.UnknownError({ cause, message })
}

const compiler = Statement.makeCompiler({
  dialect: "pg",
  placeholder: (at) => `$${at}`,
  onIdentifier: Statement.defaultEscape('"'),
  onCustom: () => ["", []],
  onRecordUpdate: () => ["", []]
})

/** A client with four connections. */
export const layerPostgres = (port: number): Layer.Layer<SqlClient.SqlClient> =>
  Layer.effect(SqlClient.SqlClient)(Effect.gen(function* () {
    const pool = yield* Pool.make({
      acquire: Effect.map(open(port), (execute) => connectionOf(execute, classify)),
      size: 4
    })
    const acquirer: SqlConnection.Acquirer = Pool.get(pool)
    return yield* SqlClient.make({ acquirer, compiler, driver: "test", spanAttributes: [] })
  })).pipe(Layer.provide(Reactivity.layer), Layer.orDie)
