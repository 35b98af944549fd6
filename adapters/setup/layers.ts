/** The layers of the setup. */
import { type Config, Effect, Layer, Redacted } from "effect"
import { existsSync } from "node:fs"
import type * as SnapshotStore from "../../src/SnapshotStore.ts"
import { InvalidInput } from "../../src/SwormError.ts"
import { variable } from "../../src/util/environment.ts"
import * as Known from "../../src/util/knownOptions.ts"
import { info } from "../../src/util/log.ts"
import { refusalOf, warnOfMistake } from "../../src/util/mistakes.ts"
import { mistakesIn } from "../../src/util/optionMistakes.ts"
import { isInRealTime } from "../../src/util/scheduler.ts"
import * as Observe from "../observe/mod.ts"
import { watchNode } from "../observe/nodeWatch.ts"
import { parseAddress } from "../postgres/address.ts"
import * as Postgres from "../postgres/mod.ts"
import { shownFile } from "../sql/location.ts"
import * as Sql from "../sql/mod.ts"
import { MustExist } from "../sql/tables.ts"
import { backendOf, type SetupError, type SetupServices } from "./backends.ts"
import { type Choice, choose, databaseOf, isOnThisMachine } from "./choice.ts"
import { config } from "./config.ts"
import type { SetupOptions } from "./options.ts"
import { unusedOptions } from "./unusedOptions.ts"

export type { SetupError, SetupServices }

const RUNS = { alone: "as one node", gossip: "on gossip", postgres: "on the strict backend", etcd: "on etcd" } as const

const serverOf = (url: Redacted.Redacted): string => {
  const address = parseAddress(Redacted.value(url))
  return "fault" in address ? "" : address.hosts.map(({ host, port }) => `${host}:${port}`).join()
}

/** Says what was chosen, and what survives. */
const summaryOf = ({ backend, database }: Choice, { listen = variable("SWORM_LISTEN") }: SetupOptions): string => {
  if (database._tag === "Memory") return "Sworm runs as one node in memory: nothing survives this program"
  if (database._tag === "Sqlite") {
    return `Sworm runs ${RUNS[backend]} with SQLite in ${shownFile(database.file)}: ` +
      "durable sworms survive kills and restarts, but not the loss of this disk"
  }
  const reach = listen === undefined || isOnThisMachine(listen)
    ? ". Nodes on other machines need the options listen and secret"
    : ""
  return `Sworm runs ${RUNS[backend]} with PostgreSQL at ${serverOf(database.url)}: ` +
    `durable sworms survive the loss of all nodes${reach}`
}

/** Logs conditions without `observe`. In virtual time it would slow down tests that let months pass. */
const logConditions = Effect.when(watchNode, Effect.map(Effect.context<never>(), isInRealTime))

/**
 * A node with its transport, backend and stores, chosen by `database`, `peers` and `etcd`. Fails with `InvalidInput` for an
 * unknown option, for a database that is missing or of an unknown kind, and if nodes of another backend use the database.
 */
export const layer = (options: SetupOptions): Layer.Layer<SetupServices | SnapshotStore.SnapshotStore, SetupError> =>
  Layer.unwrap(Effect.gen(function* () {
    const choice = choose(options)
    if (choice instanceof InvalidInput) return yield* choice
    yield* Effect.forEach(unusedOptions(choice, options), warnOfMistake)
    const { observe = false } = options
    const observing = observe === false
      ? Layer.effectDiscard(logConditions)
      : Observe.layer(observe === true ? {} : typeof observe === "string" ? { listen: observe } : observe)
    return Layer.effectDiscard(info(summaryOf(choice, options))).pipe(
      Layer.provide(observing),
      // fresh, so that two setups in one program share no store in memory; suspended, so that the users of one share its node
      Layer.provideMerge(Layer.suspend(() => Layer.fresh(backendOf(choice, options))))
    )
  }))

/** Like `layer`, with the options of `config`. */
export const layerConfig: Layer.Layer<SetupServices | SnapshotStore.SnapshotStore, SetupError | Config.ConfigError> =
  Layer.unwrap(
    Effect.map(config, layer)
  )

/** The store of `layer` without a node, for `States`. Fails if the database has no store. */
export const layerStore = (
  options: Pick<SetupOptions, "database" | "schema" | "ssl">
): Layer.Layer<SnapshotStore.SnapshotStore, SetupError> =>
  Layer.unwrap(
    Effect.gen(function* (): Effect.fn.Return<Layer.Layer<SnapshotStore.SnapshotStore, SetupError>, InvalidInput> {
      const database = refusalOf(mistakesIn("Setup", Known.setup, options)) ?? databaseOf(options.database)
      if (database instanceof InvalidInput) return yield* database
      if (database._tag === "Postgres") {
        return Layer.provide(
          Sql.layer({ schema: options.schema }),
          Postgres.layerSqlClient({ url: database.url, ssl: options.ssl })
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
