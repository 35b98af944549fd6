/** The layers of the setup. */
import { type Config, Effect, Layer, Redacted } from "effect"
import { existsSync } from "node:fs"
import type * as SnapshotStore from "../../src/SnapshotStore.ts"
import { InvalidInput } from "../../src/SwormError.ts"
import { variable } from "../../src/util/environment.ts"
import { info } from "../../src/util/log.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { optionsError } from "../../src/util/options/checks.ts"
import { warnOfMistake } from "../../src/util/options/setupMistakes.ts"
import { isInRealTime } from "../../src/util/pacing/scheduler.ts"
import { listenToCommand } from "../internal/run/ipcChannel.ts"
import * as Observe from "../observe/mod.ts"
import { monitorNode } from "../observe/nodeMonitor.ts"
import { parseAddress } from "../postgres/address.ts"
import { layerToolClient } from "../postgres/sqlClient.ts"
import { shownFile } from "../sql/location.ts"
import * as Sql from "../sql/mod.ts"
import { MustExist } from "../sql/tables.ts"
import { type BackendChoice, choose, chooseWithoutDatabase, databaseOf, isOnThisMachine } from "./backendChoice.ts"
import { backendOf, backendWithoutDatabase, type SetupError, type SetupServices } from "./backends.ts"
import { config, configWithoutDatabase } from "./config.ts"
import type { ClusterOptions, SetupOptions } from "./options.ts"
import { unusedOptionWarnings } from "./unusedOptions.ts"

export type { SetupError, SetupServices }

const BACKEND_PHRASES = {
  alone: "as one node",
  gossip: "on gossip",
  postgres: "on the strict backend",
  etcd: "on etcd"
} as const

const serverOf = (url: Redacted.Redacted): string => {
  const address = parseAddress(Redacted.value(url))
  return "problem" in address ? "" : address.hosts.map(({ host, port }) => `${host}:${port}`).join()
}

/** Describes the chosen backend and database, and which failures the data survives. */
const summaryOf = (
  { backend, database }: BackendChoice,
  { listen = variable("SWORM_LISTEN") }: ClusterOptions
): string => {
  if (database._tag === "Memory") return "Sworm runs as one node in memory: nothing survives this program"
  if (database._tag === "Sqlite") {
    return `Sworm runs ${BACKEND_PHRASES[backend]} with SQLite in ${shownFile(database.file)}: ` +
      "durable sworms survive kills and restarts, but not the loss of this disk"
  }
  const remoteAdvice = listen === undefined || isOnThisMachine(listen)
    ? ". Nodes on other machines need the options listen, secret and tls"
    : ""
  if (database._tag === "None") {
    return `Sworm runs ${BACKEND_PHRASES[backend]} without a database: by default, a state survives the loss of ` +
      `its node while another node runs, but never the loss of all nodes${remoteAdvice}`
  }
  return `Sworm runs ${BACKEND_PHRASES[backend]} with PostgreSQL at ${serverOf(database.url)}: ` +
    `durable sworms survive the loss of all nodes${remoteAdvice}`
}

/**
 * Logs the node's conditions when the option `observe` is off. This is skipped in virtual time, where it would slow
 * down tests that simulate months.
 */
const logConditions = Effect.when(monitorNode, Effect.map(Effect.context<never>(), isInRealTime))

/**
 * Validates the options when the layer is built, and returns the chosen backend with the dashboard and a log line about
 * the choice.
 */
const layerForChosenBackend = <Options extends ClusterOptions, Chosen extends BackendChoice, More>(
  options: Options,
  choose: (options: Options) => Chosen | InvalidInput,
  backendOf: (choice: Chosen, options: Options) => Layer.Layer<SetupServices | More, SetupError>
): Layer.Layer<SetupServices | More, SetupError> =>
  Layer.unwrap(Effect.gen(function* () {
    const choice = choose(options)
    if (choice instanceof InvalidInput) return yield* choice
    yield* Effect.forEach(unusedOptionWarnings(choice, options), warnOfMistake)
    // The node listens for the shutdown request of `sworm run`. The transport does so too, but a node that runs alone
    // has no transport.
    yield* listenToCommand
    const { observe = false } = options
    if (typeof observe === "number") {
      const detail = `give true, or an address with a host, such as "127.0.0.1:${observe}"`
      return yield* new InvalidInput({ what: "option observe", detail })
    }
    const observeLayer = observe === false
      ? Layer.effectDiscard(logConditions)
      : Observe.layer(observe === true ? {} : typeof observe === "string" ? { listen: observe } : observe)
    return Layer.effectDiscard(info(summaryOf(choice, options))).pipe(
      Layer.provide(observeLayer),
      // `Layer.fresh` prevents two setups in one program from sharing an in-memory store. `Layer.suspend` lets all
      // users of one setup share its node.
      Layer.provideMerge(Layer.suspend(() => Layer.fresh(backendOf(choice, options))))
    )
  }))

/**
 * Provides a node with its transport, backend and stores, which are selected by `database`, `peers` and `etcd`. Fails
 * with `InvalidInput` if an option is unknown, if `database` is missing or unsupported, or if nodes with a different
 * backend use the same database.
 *
 * @example
 * ```ts fragment
 * const App = Layer.provide(Live, Setup.layer({ database: ":memory:" }))
 * const count = Counters.use((client) => client.count())
 * console.log(await Effect.runPromise(Effect.provide(count, App))) // prints: 0
 * ```
 */
export const layer = (options: SetupOptions): Layer.Layer<SetupServices | SnapshotStore.SnapshotStore, SetupError> =>
  layerForChosenBackend(options, choose, backendOf)

/**
 * Provides a node for a cluster without a database. The node uses gossip, or etcd if you set `etcd`. The other options,
 * the timings and the dashboard are the same as for `layer`. State exists only in the nodes' memory, so a sworm with
 * `durable: true` does not start.
 *
 * @example
 * ```ts
 * import * as Setup from "@sworm/sworm/setup"
 *
 * export const Node = Setup.layerWithoutDatabase({
 *   listen: "127.0.0.1:4100",
 *   peers: ["127.0.0.1:4100", "127.0.0.1:4101"]
 * })
 * ```
 */
export const layerWithoutDatabase = (options: ClusterOptions = {}): Layer.Layer<SetupServices, SetupError> =>
  layerForChosenBackend(options, chooseWithoutDatabase, backendWithoutDatabase)

/**
 * Sets up a node without a database (see `layerWithoutDatabase`), with the options that `configWithoutDatabase` reads
 * from environment variables.
 */
export const layerConfigWithoutDatabase: Layer.Layer<SetupServices, SetupError | Config.ConfigError> = Layer.unwrap(
  Effect.map(configWithoutDatabase, layerWithoutDatabase)
)

/** Sets up a node (see `layer`) with the options that `config` reads from environment variables. */
export const layerConfig: Layer.Layer<SetupServices | SnapshotStore.SnapshotStore, SetupError | Config.ConfigError> =
  Layer.unwrap(
    Effect.map(config, layer)
  )

/** Opens the store without starting a node, for use with `States`. Fails if the database contains no Sworm store. */
export const layerStore = (
  options: Pick<SetupOptions, "database" | "password" | "passwordFile" | "schema" | "ssl">
): Layer.Layer<SnapshotStore.SnapshotStore, SetupError> =>
  Layer.unwrap(
    Effect.gen(function* (): Effect.fn.Return<Layer.Layer<SnapshotStore.SnapshotStore, SetupError>, InvalidInput> {
      const database = optionsError("Setup", Known.setup, options) ?? databaseOf(options.database)
      if (database instanceof InvalidInput) return yield* database
      if (database._tag === "Postgres") {
        return Layer.provide(
          Sql.layer({ schema: options.schema }),
          layerToolClient({ ...options, url: database.url })
        )
      }
      if (database._tag === "Sqlite" && existsSync(database.file)) return Sql.layerSqlite({ file: database.file })
      return yield* new InvalidInput({
        what: "option database of Setup",
        detail: database._tag === "Sqlite"
          ? `there is no file "${database.file}"`
          : "it needs the SQLite file or the PostgreSQL URL of the states to read"
      })
    })
  ).pipe(Layer.provide(Layer.succeed(MustExist)(true)))
