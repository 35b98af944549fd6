/** The options of the setup, and what they choose. */
import { Config, type Duration, Redacted } from "effect"
import { InvalidInput } from "../../src/SwormError.ts"
import { variable } from "../../src/util/environment.ts"
import type { ServeOptions } from "../observe/mod.ts"
import { isLoopback, parseAddress } from "../websocket/address.ts"
import { tlsFiles, type WebSocketOptions } from "../websocket/mod.ts"

export interface SetupOptions {
  /**
   * A SQLite file, an address like `postgres://user:password@host/database`, or `":memory:"` for tests. Anything else is an
   * error, also `undefined`.
   */
  readonly database: string | Redacted.Redacted | undefined
  /**
   * The addresses of the nodes, or a source of `@sworm/sworm/discovery`: they form a cluster by gossip. With a file, all have to
   * be on this machine. PostgreSQL needs none. Default: with a file, the nodes of `sworm run`; otherwise none.
   */
  readonly peers?: ReadonlyArray<string> | WebSocketOptions["discovery"]
  /** Where this node listens for other nodes, `host:port`. Default `127.0.0.1:4100` with `peers`, otherwise a free port there. */
  readonly listen?: string | undefined
  /** The address at which other nodes reach this one. Default: `listen`, or the host's name. */
  readonly advertise?: string | undefined
  /** The secret of the cluster, the same on all nodes. Required unless the node listens on loopback. */
  readonly secret?: WebSocketOptions["secret"]
  /** Encrypts the connections between nodes, as for `WebSocketTransport.layer`. */
  readonly tls?: WebSocketOptions["tls"]
  /** Serves the dashboard, metrics and probes: `true`, an address, or the options of `Observe.layer`. Default `false`. */
  readonly observe?: boolean | string | ServeOptions | undefined
  /** The id of this node. Default: a random one. */
  readonly id?: string | undefined
  /** The schema of the tables in PostgreSQL. Default `"public"`. */
  readonly schema?: string | undefined
  /** How long calls wait, unless they have a `timeout`. Default 20 seconds, which outlasts a failover. */
  readonly callTimeout?: Duration.Input | undefined
}

export interface SetupStartOptions extends SetupOptions {
  /** Whether SIGTERM and SIGINT close the node, and then end the program, unless it has listeners of its own. Default `false`. */
  readonly signals?: boolean | undefined
}

export type ChosenDatabase =
  | { readonly _tag: "Memory" }
  | { readonly _tag: "Sqlite"; readonly file: string }
  | { readonly _tag: "Postgres"; readonly url: Redacted.Redacted }

export interface Choice {
  readonly database: ChosenDatabase
  readonly peers: SetupOptions["peers"]
}

const invalid = (option: string, detail: string): InvalidInput =>
  new InvalidInput({ what: `option ${option} of Setup`, detail })

const FORMS =
  'Give a file like "app.db", an address like "postgres://user:password@host/database", or ":memory:" in tests'

/** No error quotes the value: it may contain a password. */
const databaseOf = (given: unknown): ChosenDatabase | InvalidInput => {
  const value = Redacted.isRedacted(given) ? Redacted.value(given) : given ?? ""
  if (typeof value !== "string") return invalid("database", `it is not a text. ${FORMS}`)
  const text = value.trim()
  if (["", "undefined", "null"].includes(text)) {
    return invalid("database", `it is missing or empty: is its variable set? ${FORMS}`)
  }
  if (text === ":memory:") return { _tag: "Memory" }
  if (/^postgres(ql)?:\/\//i.test(text)) return { _tag: "Postgres", url: Redacted.make(text) }
  // another scheme, a mistyped address, libpq's keywords, or what a shell should have replaced
  const isNoPath = /:|^[~$"']|^[^/\\]*[=@]|^postgres(ql)?\/\//.test(text.replace(/^[a-z]:[/\\]/i, ""))
  return isNoPath
    ? invalid("database", `it is neither a path nor an address of PostgreSQL. ${FORMS}`)
    : { _tag: "Sqlite", file: text }
}

export const isOnThisMachine = (text: string): boolean => {
  const address = parseAddress(text.trim())
  // the transport reports an address that it can't read
  return address instanceof Error || isLoopback(address.host)
}

export const choose = (options: SetupOptions): Choice | InvalidInput => {
  const database = databaseOf(options.database)
  if (database instanceof InvalidInput) return database
  const { listen, peers = database._tag === "Sqlite" ? variable("SWORM_PEERS")?.split(",") : undefined } = options
  if (peers === undefined) return { database, peers }
  if (Object(peers) !== peers) return invalid("peers", 'give a list, like ["127.0.0.1:4100", "127.0.0.1:4101"]')
  if (database._tag === "Memory") {
    return invalid("peers", `nodes can't share ":memory:". Give them a file, or PostgreSQL`)
  }
  const far = [...Array.isArray(peers) ? peers : [], ...listen === undefined ? [] : [listen]].find((one) =>
    !isOnThisMachine(one)
  )
  return database._tag === "Sqlite" && far !== undefined
    ? invalid(
      "peers",
      `only nodes on this machine can share a file, and "${far}" is not on loopback. Use PostgreSQL for several machines`
    )
    : { database, peers }
}

const optional = <A>(config: Config.Config<A>): Config.Config<A | undefined> => Config.withDefault(config, undefined)
const text = (name: string): Config.Config<string | undefined> => optional(Config.String(name))

/** All or none of these have to be set. */
const TLS = ["SWORM_TLS_CERT", "SWORM_TLS_KEY", "SWORM_TLS_CA", "SWORM_TLS_NAME"]

/** The options from the environment. */
export const config: Config.Config<SetupOptions> = Config.all({
  database: Config.Redacted("DATABASE_URL"),
  peers: Config.map(text("SWORM_PEERS"), (list) => list?.split(",")),
  listen: text("SWORM_LISTEN"),
  advertise: text("SWORM_ADVERTISE"),
  secret: optional(Config.Redacted("SWORM_SECRET")),
  tls: Config.flatMap(
    Config.all(TLS.map(text)),
    (given): Config.Config<SetupOptions["tls"]> =>
      given.every((one) => one === undefined) ? Config.succeed(undefined) : Config.map(
        Config.all(TLS.map((name) => Config.String(name))),
        ([cert, key, ca, name]) => tlsFiles({ cert: cert!, key: key!, ca: ca!, name: name! })
      )
  ),
  observe: Config.map(
    Config.all({
      listen: text("SWORM_SHOWN_AT"),
      token: optional(Config.Redacted("SWORM_TOKEN")),
      states: optional(Config.Boolean("SWORM_STATES"))
    }),
    (options) => options.listen !== undefined && options
  ),
  id: text("SWORM_ID"),
  schema: text("SWORM_SCHEMA"),
  callTimeout: optional(Config.Duration("SWORM_CALL_TIMEOUT"))
})
