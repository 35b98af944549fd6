/** Small drivers of `SqlClient` for tests, so that Sworm needs none to be installed. */
import { Effect, Layer, Semaphore, Stream } from "effect"
import { Reactivity } from "effect/reactivity"
import { SqlClient, type SqlConnection, SqlError, Statement } from "effect/sql"
import { DatabaseSync, type SQLInputValue } from "node:sqlite"

type SqlRecord = Readonly<Record<string, unknown>>

export type Execute = (sql: string, params: ReadonlyArray<unknown>) => Promise<ReadonlyArray<SqlRecord>>

/** What Sworm uses of a connection; anything else fails. */
export const connectionOf = (
  execute: Execute,
  classify: (cause: unknown) => SqlError.SqlErrorReason
): SqlConnection.Connection => {
  const run = (sql: string, params: ReadonlyArray<unknown>) =>
    Effect.tryPromise({
      try: () => execute(sql, params),
      catch: (cause) => new SqlError.SqlError({ reason: classify(cause) })
    })
  const none = () => Effect.die(new Error("this driver is for tests"))
  return {
    execute: run,
    executeUnprepared: run,
    executeRaw: none,
    executeValues: none,
    executeValuesUnprepared: none,
    executeStream: () => Stream.die(new Error("this driver is for tests"))
  }
}

/** A SQLite file with one connection. It doesn't wait for locks, since several in one thread would never end. */
export const layerSqliteClient = (file: string): Layer.Layer<SqlClient.SqlClient> =>
  Layer.effect(SqlClient.SqlClient)(Effect.gen(function* () {
    const database = yield* Effect.acquireRelease(
      Effect.sync(() => new DatabaseSync(file)),
      (opened) => Effect.sync(() => opened.close())
    )
    database.exec("PRAGMA journal_mode = WAL")
    const connection = connectionOf(
      // deno-lint-ignore require-await
      async (sql, params) => database.prepare(sql).all(...params as ReadonlyArray<SQLInputValue>),
      (cause) => new SqlError.UnknownError({ cause })
    )
    const semaphore = yield* Semaphore.make(1)
    const { acquirer, transactionAcquirer } = SqlClient.makeSqliteAcquirers({
      connection: Effect.succeed(connection),
      semaphore
    })
    const compiler = Statement.makeCompilerSqlite()
    return yield* SqlClient.make({ acquirer, transactionAcquirer, compiler, driver: "test", spanAttributes: [] })
  })).pipe(Layer.provide(Reactivity.layer))
