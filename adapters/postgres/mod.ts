/**
 * A strict backend, in which your PostgreSQL database decides which node runs each process. A node that can't reach the
 * database stops its processes before another node can start them. Calls and state travel directly between nodes, over
 * the same transport as with gossip.
 *
 * With `Setup`, a node opens at most eight connections per database address: three for the backend, four for the store,
 * and one spare. If a login is slow, the node may start two more attempts in parallel.
 *
 * A server or a gateway may end idle connections. If it does so silently, the next call takes about a second longer.
 *
 * **After a failover that has lost writes**, the nodes stop their processes if registrations were lost, and rejoin
 * after one `leaseTtl`. If any host has sends or inboxes, a process whose deletion was lost exists again, after
 * `tombAge` if the node that deleted it is gone. Even after a restart of the database or a switchover, a process that
 * has sends under way restarts from its stored state, so its running call may fail with `OutcomeUnknown`. See
 * docs/postgres.md#failover-to-a-standby-that-lags.
 *
 * @module postgres
 */
import { Effect, Layer, type Scope } from "effect"
import { SqlClient } from "effect/sql"
import { FencedStore } from "../../src/Fenced.ts"
import type { Node } from "../../src/Node.ts"
import * as Engine from "../../src/services/layers.ts"
import type { Services } from "../../src/services/services.ts"
import type { InvalidInput } from "../../src/SwormError.ts"
import type { Transport } from "../../src/Transport.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { validOptions } from "../../src/util/options/checks.ts"
import { pickKnownOptions } from "../../src/util/options/optionMistakes.ts"
import { connectionsOf, connectToServer, type ServerConnections } from "./connections.ts"
import { makeFencedStore } from "./fencedStore.ts"
import { openPassiveStore, openStore, requireUsable, warnAboutServer } from "./openStore.ts"
import type { ClientBackendOptions, PostgresBackendOptions, SqlClientOptions, StoreClientOptions } from "./Options.ts"
import type { PostgresError } from "./PostgresError.ts"
import { makeSqlClient } from "./sqlClient.ts"
import { nameInMark, rightsOfFencedStore } from "./tables.ts"

export type {
  ClientBackendOptions,
  PostgresAddress,
  PostgresBackendOptions,
  PostgresPassword,
  PostgresServerOptions,
  PostgresSsl,
  SqlClientOptions,
  StoreClientOptions
} from "./Options.ts"
export { PostgresError, type PostgresReason } from "./PostgresError.ts"
export type { Services } from "../../src/services/services.ts"

/**
 * Provides `Registry`, `Supervisor`, `Membership`, `Handoff` and `Dispatch` for one node. When the scope closes, the
 * node hands off its processes and leaves the cluster. Requires the package `@effect/sql-pg`.
 */
export const layer = (
  options: PostgresBackendOptions
): Layer.Layer<Services, InvalidInput | PostgresError, Node | Transport> =>
  Layer.unwrap(Effect.map(
    validOptions("Postgres.layer", Known.postgres, options),
    () => backendLayerOnConnections(connectToServer(options), pickKnownOptions(Known.postgresOnClient, options))
  ))

/**
 * Provides the PostgreSQL backend on the `SqlClient` that you provide. Unlike a sworm's `layerClient`, this is a complete backend
 * on which processes can run.
 *
 * With a client from `@effect/sql-pg`, Sworm opens its own connections with the client's configuration. With any other
 * client, Sworm shares the client's pool and receives no notifications.
 *
 * A shared pool must always have a free connection, so that the node can renew its lease. `PgClient.layer` supports
 * neither `sslrootcert` nor multiple hosts, so prefer `layerSqlClient`.
 *
 * @example
 * ```ts fragment no-run layers
 * export const Backend = Layer.provide(Postgres.layerClient(), [
 *   Postgres.layerSqlClient({ url: "postgres://127.0.0.1/shop" }),
 *   WebSocketTransport.layer()
 * ])
 * ```
 */
export const layerClient = (
  options: ClientBackendOptions = {}
): Layer.Layer<Services, InvalidInput | PostgresError, Node | Transport | SqlClient.SqlClient> =>
  backendLayerOnConnections(
    Effect.flatMap(SqlClient.SqlClient, connectionsOf),
    options
  )

/**
 * Provides a `SqlClient` for `layerClient`, `layerFencedStore`, `Sql.layer` and your own statements. Unlike
 * `PgClient.layer`, it supports `sslmode`, `sslrootcert` and several hosts as libpq does, and follows the primary after
 * a failover. The client connects when it runs its first statement. Requires the package `@effect/sql-pg`.
 *
 * The store gets dedicated connections, so your slow queries don't delay it. If the server refuses these connections,
 * or if you use another client, the store shares your pool.
 *
 * The client verifies that each new connection leads to the primary, and abandons an unresponsive server within 30
 * seconds. A statement that was already sent to that server waits until the statement or the TCP connection times out.
 *
 * @example
 * ```ts fragment no-run layers
 * const Database = Postgres.layerSqlClient({ url: "postgres://127.0.0.1/shop" })
 * export const Stores = Layer.provide(Sql.layer(), Database)
 * ```
 */
export const layerSqlClient = (
  options: SqlClientOptions
): Layer.Layer<SqlClient.SqlClient, InvalidInput | PostgresError> =>
  Layer.effect(SqlClient.SqlClient)(
    Effect.flatMap(validOptions("Postgres.layerSqlClient", Known.postgresClient, options), (valid) =>
      makeSqlClient(valid, "read-only"))
  )

/** Provides a store for `Fenced` values in PostgreSQL, which rejects writes from stale instances of a process. */
export const layerFencedStore = (
  options: StoreClientOptions = {}
): Layer.Layer<FencedStore, InvalidInput | PostgresError, SqlClient.SqlClient> =>
  Layer.effect(FencedStore)(Effect.map(
    Effect.tap(
      openPassiveStore(
        Effect.flatMap(SqlClient.SqlClient, connectionsOf),
        options,
        rightsOfFencedStore
      ),
      requireUsable("changes")
    ),
    ({ connections: { changes }, settings: { requestMs, tables }, store: { prepared } }) =>
      makeFencedStore(changes, tables, prepared, requestMs)
  ))

const backendLayerOnConnections = <R>(
  connect: Effect.Effect<ServerConnections, InvalidInput | PostgresError, R | Scope.Scope>,
  options: ClientBackendOptions
): Layer.Layer<Services, InvalidInput | PostgresError, Exclude<R, Scope.Scope> | Node | Transport> =>
  Layer.unwrap(
    Effect.map(Effect.tap(openStore(connect, options), requireUsable("renewals")), (opened) =>
      Engine.layerOnStore(opened.store, pickKnownOptions(Known.backend, options), {
        raiseLimit: "raise maxKeptBytes",
        check: warnAboutServer(opened),
        nameInMark: nameInMark(opened.settings.tables)
      }))
  )
