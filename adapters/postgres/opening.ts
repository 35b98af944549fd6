/** Opens the store: checks the options, and starts what runs in the background. */
import { Effect, type Scope } from "effect"
import { storeRules } from "../../src/membership/strict/options.ts"
import { InvalidInput } from "../../src/SwormError.ts"
import { interval, type Rules, usableOptions } from "../../src/util/numericOptions.ts"
import type { NeededRights } from "../sql/rights.ts"
import { attend } from "./maintenance.ts"
import { checkServer } from "./checks.ts"
import type { ServerConnections } from "./connections.ts"
import { type ClientBackendOptions, pollMsOf, requestMsOf } from "./Options.ts"
import type { PostgresError } from "./PostgresError.ts"
import { refuseUnusable } from "./preparing.ts"
import { PostgresStore, type StoreSettings } from "./store.ts"
import { rightsOfBackend, type StoreTables, tablesOf } from "./tables.ts"

export const postgresRules: Rules<ClientBackendOptions> = {
  ...storeRules,
  requestTimeout: interval(),
  pollInterval: interval()
}

export interface OpenedStore {
  readonly store: PostgresStore
  readonly connections: ServerConnections
  readonly settings: StoreSettings
  /** The options, without invalid ones. */
  readonly checked: ClientBackendOptions
}

/** Without its background work: a lease that nobody renews doesn't end, and a watch hears nothing of others. */
export const openPassiveStore = <R>(
  connected: Effect.Effect<ServerConnections, InvalidInput | PostgresError, R>,
  options: ClientBackendOptions,
  rightsOf: (tables: StoreTables) => NeededRights
): Effect.Effect<OpenedStore, InvalidInput | PostgresError, R> =>
  Effect.gen(function* () {
    const checked = yield* usableOptions("Postgres.layer", options, postgresRules)
    const { schema = "public", tablePrefix = "sworm_" } = checked
    if (!/^[a-z_][a-z0-9_]{0,29}$/.test(tablePrefix)) {
      const detail = `"${tablePrefix}" can't begin the names of tables: use up to 30 of a-z, 0-9 and _`
      return yield* new InvalidInput({ what: "tablePrefix", detail })
    }
    const connections = yield* connected
    const tables = tablesOf(schema, tablePrefix)
    const settings = {
      tables,
      rights: rightsOf(tables),
      requestMs: requestMsOf(checked),
      notifies: checked.notify ?? true,
      pollMs: pollMsOf(checked)
    }
    return { store: new PostgresStore(connections, settings), connections, settings, checked }
  })

export const openStore = <R>(
  connected: Effect.Effect<ServerConnections, InvalidInput | PostgresError, R>,
  options: ClientBackendOptions
): Effect.Effect<OpenedStore, InvalidInput | PostgresError, R | Scope.Scope> =>
  Effect.tap(
    openPassiveStore(connected, options, rightsOfBackend),
    ({ connections, settings, store }) => Effect.forkScoped(attend(store, connections, settings))
  )

/** Warns about settings of the server that weaken what the backend promises. */
export const checkOf = ({ connections, settings }: OpenedStore): Effect.Effect<void> =>
  checkServer(connections.reads, settings.requestMs)

/** Fails the start of a layer on a server that can't be used as it is set. This opens `first` before the other connections. */
export const requireUsable =
  (first: "renewals" | "changes") => ({ connections, settings }: OpenedStore): Effect.Effect<void, PostgresError> =>
    refuseUnusable(connections[first], settings.requestMs)
