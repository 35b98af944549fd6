/** Checks the options of the setup, and chooses the database and the backend. */
import { Redacted } from "effect"
import { InvalidInput } from "../../src/SwormError.ts"
import { peersOfEnvironment } from "../../src/util/environment.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { optionsError } from "../../src/util/options/checks.ts"
import { gossipRules } from "../gossip/Options.ts"
import { postgresRules } from "../postgres/openStore.ts"
import { type DatabaseLocation, locationOf } from "../sql/location.ts"
import { isLoopback, parseAddress } from "../websocket/address.ts"
import type { ClusterOptions, ClusterStartOptions, SetupOptions } from "./options.ts"
import { isPeersOption, isStringArray } from "./peers.ts"

export interface BackendChoice<Database = DatabaseLocation | { readonly _tag: "None" }> {
  readonly database: Database
  readonly backend: "alone" | "gossip" | "postgres" | "etcd"
}

const invalidOptionError = (option: string, detail: string): InvalidInput =>
  new InvalidInput({ what: `option ${option} of Setup`, detail })

const DATABASE_ADVICE =
  'Give a file like "app.db", an address like "postgres://user:password@host/database", or ":memory:" in tests'

export const databaseOf = (option: unknown): DatabaseLocation | InvalidInput => {
  const value = Redacted.isRedacted(option) ? Redacted.value(option) : option ?? ""
  if (typeof value !== "string") return invalidOptionError("database", `it is not a string. ${DATABASE_ADVICE}`)
  const location = locationOf(value)
  return location._tag === "Fault" ? invalidOptionError("database", `${location.detail} ${DATABASE_ADVICE}`) : location
}

export const isOnThisMachine = (text: string): boolean => {
  const address = parseAddress(text.trim())
  // An invalid address is accepted here, since the transport reports it.
  return address instanceof Error || isLoopback(address.host)
}

const rules = { ...gossipRules, ...postgresRules }

const checkListOptions = ({ etcd, peers }: ClusterOptions): InvalidInput | undefined => {
  if (peers !== undefined && !isPeersOption(peers)) {
    return invalidOptionError(
      "peers",
      'give a list, like ["127.0.0.1:4100", "127.0.0.1:4101"], a source, or several in Discover.from'
    )
  }
  return etcd === undefined || isStringArray(etcd) || isStringArray(etcd?.endpoints)
    ? undefined
    : invalidOptionError("etcd", 'give a list of endpoints, like ["http://10.0.0.9:2379"]')
}

/** `Setup.start` handles the option `signals` itself, and doesn't pass it on to its layer. */
const checkSignals = ({ signals }: ClusterStartOptions): InvalidInput | undefined =>
  signals === undefined ? undefined : invalidOptionError(
    "signals",
    "only Setup.start and Setup.startWithoutDatabase take it, because a layer can't close the program's other layers. " +
      "Leave the option out, and run the program with Setup.runMain"
  )

const findOptionError = (options: ClusterOptions): InvalidInput | undefined =>
  checkSignals({ ...options }) ?? checkListOptions({ ...options }) ??
    optionsError("Setup", Known.setup, options, rules)

export const chooseWithoutDatabase = (options: ClusterOptions): BackendChoice | InvalidInput =>
  "database" in Object(options)
    ? invalidOptionError(
      "database",
      "this node runs without a database. Leave the option out, or use Setup.layer or Setup.start"
    )
    : findOptionError(options) ??
      { database: { _tag: "None" }, backend: options.etcd === undefined ? "gossip" : "etcd" }

export const choose = (userOptions: SetupOptions): BackendChoice<DatabaseLocation> | InvalidInput => {
  const options = { ...userOptions }
  const database = findOptionError(userOptions) ?? databaseOf(options.database)
  if (database instanceof InvalidInput) return database
  if (database._tag === "Memory" && (options.importFrom ?? options.importNamesFrom) !== undefined) {
    return invalidOptionError(
      "database",
      `states that are imported into ":memory:" would be lost. Give a file, or PostgreSQL`
    )
  }
  const { etcd, listen, peers = database._tag === "Sqlite" ? peersOfEnvironment() : undefined } = options
  if ((etcd ?? peers) === undefined) return { database, backend: database._tag === "Postgres" ? "postgres" : "alone" }

  const [option, backend] = etcd === undefined ? ["peers", "gossip"] as const : ["etcd", "etcd"] as const
  if (database._tag === "Memory") {
    return invalidOptionError(option, `nodes can't share ":memory:". Give them a file, or PostgreSQL`)
  }
  const remoteAddress = [...isStringArray(peers) ? peers : [], listen].find((address) =>
    address !== undefined && !isOnThisMachine(address)
  )
  return database._tag === "Sqlite" && remoteAddress !== undefined
    ? invalidOptionError(
      option,
      `only nodes on this machine can share a file, and "${remoteAddress}" is not on loopback. Use PostgreSQL for several machines`
    )
    : { database, backend }
}
