/**
 * Reserves connections to PostgreSQL for the stores. The stores use dedicated connections if the client offers them,
 * and otherwise share the program's pool.
 */
import { Effect, type Scope } from "effect"
import type { SqlClient, SqlConnection, SqlError } from "effect/sql"
import { warn } from "../../src/util/log.ts"
import { sharedByCopies } from "../../src/util/sharedByCopies.ts"
import { RateLimit } from "../../src/util/time/rateLimit.ts"
import type { SqlRows } from "./database.ts"

type Params = ReadonlyArray<unknown>

/** The part of a connection that the stores use. */
export interface StoreConnection {
  readonly query: (sql: string, params: Params) => Effect.Effect<SqlRows, SqlError.SqlError>
  readonly batch: (
    statements: ReadonlyArray<readonly [sql: string, params: Params]>
  ) => Effect.Effect<ReadonlyArray<SqlRows>, SqlError.SqlError>
}

export type Reserve = Effect.Effect<StoreConnection, SqlError.SqlError, Scope.Scope>

export interface StoreConnections {
  readonly reserve: Reserve
  /**
   * Runs a statement on a connection that is open and free, which needs no scope, fiber or timer. Returns `undefined`,
   * without sending anything, if there is no such connection. Fails with `"no response"` after `RESPONSE_MS_MAX`.
   */
  readonly queryIfFree: (
    sql: string,
    params: Params
  ) => Effect.Effect<SqlRows | undefined, SqlError.SqlError | "no response">
}

/**
 * Maps a client to the function that creates its dedicated connections for the stores. That function gets `shared`,
 * which reserves a connection of the program's pool, as the fallback for when the server rejects dedicated connections.
 */
export const ownConnections: () => WeakMap<SqlClient.SqlClient, (shared: Reserve) => StoreConnections> =
  /* @__PURE__ */ sharedByCopies("sql/ownConnections", () => new WeakMap())

/**
 * Wraps a connection of the program's own pool for the stores. Statements are not prepared on such a connection, since
 * its settings and its cached plans belong to the program.
 */
const wrapSharedConnection = (connection: SqlConnection.Connection): StoreConnection => {
  const query: StoreConnection["query"] = (sql, params) => connection.executeUnprepared(sql, params, undefined)
  return {
    query,
    // A batch takes one round trip, but drivers before effect 4.2 don't support batches.
    batch: (statements) =>
      "executeBatch" in connection && typeof connection.executeBatch === "function"
        ? connection.executeBatch(statements)
        : Effect.forEach(statements, (statement) => query(...statement))
  }
}

const LONG_WAIT_MS = 1000
const WARN_EVERY_MS = 10_000

const POOL_WAIT_WARNING =
  "The store waits for a connection of the pool that it shares with the program. If the server can be " +
  "reached, the program's own statements hold all of them"

export const storeConnectionsOf = (client: SqlClient.SqlClient): Effect.Effect<StoreConnections> =>
  Effect.map(Effect.context<never>(), (context) => {
    const makeOwnConnections = ownConnections().get(client)
    const advice = makeOwnConnections === undefined
      ? "give Sql.layer a client of its own, or use Postgres.layerSqlClient"
      : "the server has refused further connections, so raise its limit, or lower maxConnections"
    const warningLimit = new RateLimit(WARN_EVERY_MS, () => performance.now())
    const warnOfPoolWait = (): void =>
      void (warningLimit.take("") && Effect.runForkWith(context)(warn(`${POOL_WAIT_WARNING}: ${advice}`)))
    const shared = Effect.suspend(() => {
      const timer = setTimeout(warnOfPoolWait, LONG_WAIT_MS)
      return Effect.ensuring(Effect.map(client.reserve, wrapSharedConnection), Effect.sync(() => clearTimeout(timer)))
    })
    return makeOwnConnections?.(shared) ?? { reserve: shared, queryIfFree: () => Effect.undefined }
  })
