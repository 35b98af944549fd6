/** Puts the public layers together, in the order that they need. */
import { type Config, Effect, Layer, Redacted } from "effect"
import { existsSync } from "node:fs"
import { resolve } from "node:path"
import * as Discovery from "../../src/Discovery.ts"
import * as SnapshotStore from "../../src/SnapshotStore.ts"
import { InvalidInput, type SnapshotStoreError, type TransportError } from "../../src/SwormError.ts"
import { variable } from "../../src/util/environment.ts"
import * as Known from "../../src/util/knownOptions.ts"
import { info } from "../../src/util/log.ts"
import { refusalOf } from "../../src/util/mistakes.ts"
import { always, check, timer } from "../../src/util/numericOptions.ts"
import { mistakesIn } from "../../src/util/optionMistakes.ts"
import * as VirtualNetwork from "../../src/VirtualNetwork.ts"
import * as Gossip from "../gossip/mod.ts"
import * as Memory from "../memory/mod.ts"
import * as Observe from "../observe/mod.ts"
import { parseAddress } from "../postgres/address.ts"
import * as Postgres from "../postgres/mod.ts"
import * as Sql from "../sql/mod.ts"
import * as WebSocketTransport from "../websocket/mod.ts"
import { type Choice, choose, config, isOnThisMachine, type SetupOptions } from "./options.ts"
import { layerLoneNode } from "./loneNode.ts"
import { MustExist } from "../sql/tables.ts"

/** The services of a node: those of its backend, and its identity. */
export type SetupServices = Memory.Services

export type SetupError = InvalidInput | SnapshotStoreError | TransportError | Postgres.PostgresError

/** Timings with which a node may stall for 4 seconds, and a call outlasts the failover of a silent node. */
const TIMINGS = {
  preset: "wan",
  leaseTtl: "10 seconds",
  silenceTimeout: "12 seconds",
  callTimeout: "20 seconds"
} as const

const backendOf = (
  { database, peers }: Choice,
  options: SetupOptions
): Layer.Layer<SetupServices | SnapshotStore.SnapshotStore, SetupError> => {
  const { advertise, callTimeout = TIMINGS.callTimeout, id, listen, schema, secret, tls } = options
  const { leaseTtl, preset, silenceTimeout } = TIMINGS
  const alone = (localMessages: "checked" | "encoded") =>
    Layer.provide(
      Memory.layerNode({ id, callTimeout, localMessages, formDelay: 0, redialInterval: "1 day" }),
      VirtualNetwork.layer()
    )
  const transport = WebSocketTransport.layer({
    advertise,
    id,
    secret,
    silenceTimeout,
    tls,
    listen: listen ?? (peers === undefined ? variable("SWORM_LISTEN") ?? "127.0.0.1:0" : undefined),
    discovery: Array.isArray(peers) ? Discovery.seeds(peers) : peers as WebSocketTransport.WebSocketOptions["discovery"]
  })
  const gossip = Layer.provideMerge(Gossip.layer({ callTimeout, preset }), transport)
  switch (database._tag) {
    case "Memory":
      return Layer.provideMerge(alone("encoded"), SnapshotStore.layerFencedMemory)
    case "Sqlite": {
      const backend: Layer.Layer<SetupServices, SetupError> = peers === undefined
        ? Layer.provide(alone("checked"), layerLoneNode(database.file))
        : gossip
      return Layer.provideMerge(backend, Sql.layerSqlite({ file: database.file }))
    }
    case "Postgres": {
      const strict = Layer.provideMerge(
        Postgres.layerClient({ callTimeout, leaseTtl, schema, sleepingNames: true }),
        transport
      )
      const backend: typeof strict = peers === undefined ? strict : gossip
      return backend.pipe(
        Layer.provideMerge(Sql.layer({ schema })),
        Layer.provide(Postgres.layerSqlClient({ url: database.url }))
      )
    }
  }
}

const serverOf = (url: Redacted.Redacted): string => {
  const address = parseAddress(Redacted.value(url))
  return "fault" in address ? "" : address.hosts.map(({ host, port }) => `${host}:${port}`).join()
}

/** Says what was chosen, and what survives. */
const summaryOf = ({ database, peers }: Choice, { listen = variable("SWORM_LISTEN") }: SetupOptions): string => {
  if (database._tag === "Memory") return "Sworm runs as one node in memory: nothing survives this program"
  if (database._tag === "Sqlite") {
    return `Sworm runs ${peers === undefined ? "as one node" : "on gossip"} with SQLite in ${
      resolve(database.file)
    }: ` +
      "durable sworms survive kills and restarts, but not the loss of this disk"
  }
  const reach = listen === undefined || isOnThisMachine(listen)
    ? ". Nodes on other machines need the options listen and secret"
    : ""
  return `Sworm runs on ${peers === undefined ? "the strict backend" : "gossip"} with PostgreSQL at ${
    serverOf(database.url)
  }: ` +
    `durable sworms survive the loss of all nodes${reach}`
}

/**
 * A node with its transport, backend and stores, chosen by `database` and `peers`. Fails with `InvalidInput` for an unknown
 * option, and for a database that is missing or of an unknown kind.
 */
export const layer = (options: SetupOptions): Layer.Layer<SetupServices | SnapshotStore.SnapshotStore, SetupError> =>
  Layer.unwrap(Effect.gen(function* () {
    const choice = refusalOf(mistakesIn("Setup", Known.setup, options)) ??
      check("Setup", options, { callTimeout: timer(always) }).refused ?? choose({ ...options })
    if (choice instanceof InvalidInput) return yield* choice
    const { observe = false } = options
    const observing = observe === false
      ? Layer.empty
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
  options: Pick<SetupOptions, "database" | "schema">
): Layer.Layer<SnapshotStore.SnapshotStore, SetupError> =>
  Layer.unwrap(
    Effect.gen(function* (): Effect.fn.Return<Layer.Layer<SnapshotStore.SnapshotStore, SetupError>, InvalidInput> {
      const choice = refusalOf(mistakesIn("Setup", Known.setup, options)) ?? choose({ database: options.database })
      if (choice instanceof InvalidInput) return yield* choice
      const { database } = choice
      if (database._tag === "Postgres") {
        return Layer.provide(Sql.layer({ schema: options.schema }), Postgres.layerSqlClient({ url: database.url }))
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
