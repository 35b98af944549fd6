/** A `SqlClient` for the addresses that the backend accepts, with a second pool for Sworm's stores. */
import { Effect, Layer, Schedule, type Scope } from "effect"
import { Reactivity } from "effect/reactivity"
import { SqlClient, type SqlError } from "effect/sql"
import { InvalidInput } from "../../src/SwormError.ts"
import { ownConnections } from "../sql/storeConnections.ts"
import { CurrentServer, type ServerRole } from "./CurrentServer.ts"
import { loadPg } from "./driver.ts"
import { makeCommit } from "./driverInternals.ts"
import { Logins } from "./Logins.ts"
import type { PostgresServerOptions, SqlClientOptions } from "./Options.ts"
import type { PostgresError } from "./PostgresError.ts"
import { isTooManyConnections, makePrimaryPool } from "./primaryPool.ts"
import { resolveServers } from "./servers.ts"
import { StorePool } from "./StorePool.ts"
import { sharedByCopies } from "../../src/util/sharedByCopies.ts"

/** Maps each client of `layerSqlClient` to the `Logins` with which the backend opens its dedicated connections. */
export const loginsByClient: () => WeakMap<SqlClient.SqlClient, Logins> = /* @__PURE__ */ sharedByCopies(
  "postgres/loginsByClient",
  () => new WeakMap()
)

/** How long the stores share the program's pool after the server has rejected a login for lack of connections. */
const POOL_SHARING_MS = 10 * 60_000

/** Creates the client of `Postgres.layerSqlClient`. Until its first write, it can use a single server with `leastRole`. */
export const makeSqlClient = (
  { maxConnections = 10, ...options }: SqlClientOptions,
  leastRole: ServerRole
): Effect.Effect<SqlClient.SqlClient, InvalidInput | PostgresError, Scope.Scope> =>
  Effect.gen(function* () {
    if (!Number.isInteger(maxConnections) || maxConnections < 1) {
      return yield* new InvalidInput({
        what: "maxConnections",
        detail: `${maxConnections} is not a whole number above 0`
      })
    }
    const current = new CurrentServer(yield* resolveServers(options), leastRole)
    const pg = yield* loadPg
    const withReactivity = Effect.provideService(Reactivity.Reactivity, yield* Reactivity.make)
    const programPool = yield* makePrimaryPool({ pg, current }, maxConnections)
    const logins = yield* Logins.make(current)
    const storePool = yield* StorePool.make(logins)
    // The stores fall back to the program's pool only if the program has used that pool. An unused pool, as with
    // `Setup`, has no connections to share.
    let isProgramPoolUsed = false
    let sharePoolUntilMs = 0
    const startSharingPool = Effect.suspend(() => {
      sharePoolUntilMs = performance.now() + POOL_SHARING_MS
      return storePool.release
    })
    const client = yield* withReactivity(SqlClient.make({
      driver: "pg",
      acquirer: Effect.sync(() => isProgramPoolUsed = true).pipe(
        Effect.andThen(programPool),
        Effect.tapError((error) => isTooManyConnections(error) ? startSharingPool : Effect.void),
        Effect.retry({ times: 1 }),
        // A rejected connection is retried a few times, because the server takes a moment to notice that the stores
        // have closed their connections.
        Effect.retry({ while: isTooManyConnections, times: 3, schedule: Schedule.spaced("100 millis") })
      ),
      compiler: pg.makeCompiler(),
      spanAttributes: [["db.system.name", "postgresql"]],
      commit: makeCommit(),
      releaseSavepoint: (name) => `RELEASE SAVEPOINT ${name}`
    }))
    loginsByClient().set(client, logins)
    ownConnections().set(client, (reserveShared) => {
      const reserveDedicated = Effect.catchIf(
        Effect.retry(storePool.reserve, { times: 1 }),
        (error: SqlError.SqlError) => isProgramPoolUsed && isTooManyConnections(error),
        () => Effect.andThen(startSharingPool, reserveShared)
      )
      // While the stores share the program's pool, their own pool has no open session, so `queryIfFree` runs nothing.
      const reserve = Effect.suspend(() => performance.now() < sharePoolUntilMs ? reserveShared : reserveDedicated)
      return { reserve, queryIfFree: storePool.queryIfFree }
    })
    return client
  })

/** The client of a tool that runs no node. Such a tool can also read from a standby. */
export const layerToolClient = (
  options: PostgresServerOptions
): Layer.Layer<SqlClient.SqlClient, InvalidInput | PostgresError> =>
  Layer.effect(SqlClient.SqlClient)(makeSqlClient(options, "standby"))
