/** Reserves the stores' connections to PostgreSQL: their own if the client offers some, otherwise those of the program. */
import { Effect, type Scope } from "effect"
import type { SqlClient, SqlConnection, SqlError } from "effect/sql"
import { warn } from "../../src/util/log.ts"
import { RateLimit } from "../../src/util/rateLimit.ts"

/** What the stores use of a connection. */
export type StoreConnection = Pick<SqlConnection.Connection, "executeUnprepared">

export type Reserve = Effect.Effect<StoreConnection, SqlError.SqlError, Scope.Scope>

/** Connections that a client keeps apart from the program's. They fall back on `shared` if the server refuses them. */
export const ownConnections: WeakMap<SqlClient.SqlClient, (shared: Reserve) => Reserve> = new WeakMap()

const LONG_WAIT_MS = 1000
const WARN_EVERY_MS = 10_000

const WAITS = "The store waits for a connection of the pool that it shares with the program. If the server can be " +
  "reached, the program's own statements hold all of them"

export const reserveOf = (client: SqlClient.SqlClient): Effect.Effect<Reserve> =>
  Effect.map(Effect.context<never>(), (context) => {
    const own = ownConnections.get(client)
    const advice = own === undefined
      ? "give Sql.layer a client of its own, or use Postgres.layerSqlClient"
      : "the server has refused further connections, so raise its limit, or lower maxConnections"
    const limit = new RateLimit(WARN_EVERY_MS, () => performance.now())
    const report = (): void => void (limit.take("") && Effect.runForkWith(context)(warn(`${WAITS}: ${advice}`)))
    const shared = Effect.suspend(() => {
      const timer = setTimeout(report, LONG_WAIT_MS)
      return Effect.ensuring(client.reserve, Effect.sync(() => clearTimeout(timer)))
    })
    return own?.(shared) ?? shared
  })
