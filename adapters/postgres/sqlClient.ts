/** A `SqlClient` for the addresses that the backend accepts, with a second pool for Sworm's stores. */
import { Effect, Schedule, type Scope } from "effect"
import { Reactivity } from "effect/reactivity"
import { SqlClient, type SqlConnection, SqlError } from "effect/sql"
import { InvalidInput } from "../../src/SwormError.ts"
import { ownConnections } from "../sql/reserving.ts"
import { loadPg, type PgServer, serversAt } from "./dialling.ts"
import type { SqlClientOptions } from "./Options.ts"
import type { PostgresError } from "./PostgresError.ts"
import { isCrowded, makePrimaryPool } from "./primaryPool.ts"

/** The servers of each client, to which the backend opens connections of its own. */
export const serversOfClients: WeakMap<SqlClient.SqlClient, ReadonlyArray<PgServer>> = new WeakMap()

/** The size of the stores' pool: for writes of snapshots and of names, and for reads of both. */
const STORE_CONNECTIONS = 4
/** How long the stores share the program's pool after the server has refused a connection. */
const CROWDED_MS = 10 * 60_000

export const makeSqlClient = (
  { maxConnections = 10, ssl, url }: SqlClientOptions
): Effect.Effect<SqlClient.SqlClient, InvalidInput | PostgresError, Scope.Scope> =>
  Effect.gen(function* () {
    if (!Number.isInteger(maxConnections) || maxConnections < 1) {
      return yield* new InvalidInput({ what: "maxConnections", detail: `${maxConnections} is no whole number above 0` })
    }
    const servers = yield* serversAt([url].flat(), ssl)
    const pg = yield* loadPg
    const reactive = Effect.provideService(Reactivity.Reactivity, yield* Reactivity.make)
    const ofProgram = yield* makePrimaryPool(pg, servers, maxConnections)
    const ofStores = yield* makePrimaryPool(pg, servers, STORE_CONNECTIONS)
    let sharesUntilMs = 0
    const share = Effect.suspend(() => {
      sharesUntilMs = performance.now() + CROWDED_MS
      return ofStores.release
    })
    const client = yield* reactive(SqlClient.make({
      driver: "pg",
      acquirer: ofProgram.reserve.pipe(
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
    serversOfClients.set(client, servers)
    ownConnections.set(client, (shared) => {
      const own = Effect.catchIf(Effect.retry(ofStores.reserve, { times: 1 }), isCrowded, () =>
        Effect.andThen(share, shared))
      return Effect.suspend(() =>
        performance.now() < sharesUntilMs ? shared : own
      )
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
