/** Opens the store: validates the options, and starts the background work. */
import { Effect, type Scope } from "effect"
import { storeRules } from "../../src/membership/strict/options.ts"
import { InvalidInput } from "../../src/SwormError.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { validOptions } from "../../src/util/options/checks.ts"
import { interval, type Rules } from "../../src/util/options/numericOptions.ts"
import type { NeededRights } from "../sql/privileges.ts"
import type { ServerConnections } from "./connections.ts"
import { runMaintenance } from "./maintenance.ts"
import { type ClientBackendOptions, pollMsOf, requestMsOf } from "./Options.ts"
import type { PostgresError } from "./PostgresError.ts"
import { requireUsableServer } from "./prepareDatabase.ts"
import { checkServer } from "./serverChecks.ts"
import { PostgresStore, type StoreSettings } from "./store.ts"
import { rightsOfBackend, type StoreTables, tablesOf } from "./tables.ts"

/** The rules for validating the backend's numeric options. */
export const postgresRules: Rules<ClientBackendOptions> = {
  ...storeRules,
  requestTimeout: interval(),
  pollInterval: interval()
}

/** A store, together with the connections and settings that it uses. */
export interface OpenedStore {
  readonly store: PostgresStore
  readonly connections: ServerConnections
  readonly settings: StoreSettings
}

/**
 * Opens the store without its background work. Such a store doesn't end expired leases, and its watches aren't notified
 * of other nodes' changes.
 */
export const openPassiveStore = <R>(
  connect: Effect.Effect<ServerConnections, InvalidInput | PostgresError, R>,
  options: ClientBackendOptions,
  rightsOf: (tables: StoreTables) => NeededRights
): Effect.Effect<OpenedStore, InvalidInput | PostgresError, R> =>
  Effect.gen(function* () {
    yield* validOptions("the PostgreSQL backend", Known.postgresOnClient, options, postgresRules)
    const { schema = "public", tablePrefix = "sworm_" } = options
    if (!/^[a-z_][a-z0-9_]{0,29}$/.test(tablePrefix)) {
      const detail = `"${tablePrefix}" can't begin the names of tables: use up to 30 of a-z, 0-9 and _`
      return yield* new InvalidInput({ what: "tablePrefix", detail })
    }
    const connections = yield* connect
    const tables = tablesOf(schema, tablePrefix)
    const settings = {
      tables,
      rights: rightsOf(tables),
      requestMs: requestMsOf(options),
      usesNotify: options.notify ?? true,
      pollMs: pollMsOf(options)
    }
    return { store: new PostgresStore(connections, settings), connections, settings }
  })

/** Opens the store, and runs its background work until the scope closes. */
export const openStore = <R>(
  connect: Effect.Effect<ServerConnections, InvalidInput | PostgresError, R>,
  options: ClientBackendOptions
): Effect.Effect<OpenedStore, InvalidInput | PostgresError, R | Scope.Scope> =>
  Effect.tap(
    openPassiveStore(connect, options, rightsOfBackend),
    ({ connections, settings, store }) => Effect.forkScoped(runMaintenance(store, connections, settings))
  )

/** Warns about server settings that weaken the backend's guarantees. */
export const warnAboutServer = ({ connections, settings }: OpenedStore): Effect.Effect<void> =>
  checkServer(connections.reads, settings.requestMs)

/**
 * Fails the start of a layer if the server's version or settings are unusable. The check runs on the connection
 * `first`, which is therefore opened before the other connections.
 */
export const requireUsable =
  (first: "renewals" | "changes") => ({ connections, settings }: OpenedStore): Effect.Effect<void, PostgresError> =>
    requireUsableServer(connections[first], settings.requestMs)
