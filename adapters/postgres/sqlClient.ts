/** A `SqlClient` for the addresses that the backend accepts, with a second pool for Sworm's stores. */
import { Effect, Schedule, type Scope } from "effect"
import { Reactivity } from "effect/reactivity"
import { SqlClient, type SqlConnection, SqlError } from "effect/sql"
import { InvalidInput } from "../../src/SwormError.ts"
import { ownConnections } from "../sql/reserving.ts"
import { loadPg, serversAt } from "./dialling.ts"
import { Logins } from "./Logins.ts"
import type { SqlClientOptions } from "./Options.ts"
import type { PostgresError } from "./PostgresError.ts"
import { isCrowded, makePrimaryPool } from "./primaryPool.ts"
import { StorePool } from "./StorePool.ts"

/** The logins of each client, by which the backend opens connections of its own. */
export const loginsOfClients: WeakMap<SqlClient.SqlClient, Logins> = new WeakMap()

/** How long the stores share the program's pool after the server has refused a connection. */
const CROWDED_MS = 10 * 60_000

export const makeSqlClient = (
  { maxConnections = 10, ssl, url }: SqlClientOptions
): Effect.Effect<SqlClient.SqlClient, InvalidInput | PostgresError, Scope.Scope> =>
  Effect.gen(function* () {
    if (!Number.isInteger(maxConnections) || maxConnections < 1) {
      return yield* new InvalidInput({
        what: "maxConnections",
        detail: `${maxConnections} is not a whole number above 0`
      })
    }
    const servers = yield* serversAt([url].flat(), ssl)
    const pg = yield* loadPg
    const reactive = Effect.provideService(Reactivity.Reactivity, yield* Reactivity.make)
    const ofProgram = yield* makePrimaryPool(pg, servers, maxConnections)
    const logins = yield* Logins.make(servers)
    const ofStores = yield* StorePool.make(logins)
    // an unused pool, like that of `Setup`, has no connections to share
    let isUsed = false
    let sharesUntilMs = 0
    const share = Effect.suspend(() => {
      sharesUntilMs = performance.now() + CROWDED_MS
      return ofStores.release
    })
    const client = yield* reactive(SqlClient.make({
      driver: "pg",
      acquirer: Effect.sync(() => isUsed = true).pipe(
        Effect.andThen(ofProgram),
        Effect.tapError((error) => isCrowded(error) ? share : Effect.void),
        Effect.retry({ times: 1 }),
        // the server takes a moment to notice the connections that were closed
        Effect.retry({ while: isCrowded, times: 3, schedule: Schedule.spaced("100 millis") })
      ),
      compiler: pg.makeCompiler(),
      spanAttributes: [["db.system.name", "postgresql"]],
      commit,
      releaseSavepoint: (name) => `RELEASE SAVEPOINT ${name}`
    }))
    loginsOfClients.set(client, logins)
    ownConnections.set(client, (shared) => {
      const own = Effect.catchIf(
        Effect.retry(ofStores.reserve, { times: 1 }),
        (error: SqlError.SqlError) => isUsed && isCrowded(error),
        () => Effect.andThen(share, shared)
      )
      // While the stores share the program's pool, their own has no open session.
      const reserve = Effect.suspend(() => performance.now() < sharesUntilMs ? shared : own)
      return { reserve, queryIfFree: ofStores.queryIfFree }
    })
    return client
  })

/** PostgreSQL answers `COMMIT` with `ROLLBACK`, and without an error, if a statement of the transaction has failed. */
const commit = (connection: SqlConnection.Connection): Effect.Effect<void, SqlError.SqlError> =>
  Effect.flatMap(connection.executeRaw("COMMIT", []), (result) => {
    if ((result as { readonly command?: string }).command !== "ROLLBACK") return Effect.void
    const message = "the transaction was rolled back, since one of its statements has failed"
    const reason = new SqlError.UnknownError({ cause: new Error(message), message, operation: "commit" })
    return Effect.fail(new SqlError.SqlError({ reason }))
  })
