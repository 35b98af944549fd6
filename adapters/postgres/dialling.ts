/** Opens a session on the primary among the servers of some addresses, with or without TLS. */
import { Effect, Exit, Redacted, Scope } from "effect"
import type { SqlError } from "effect/sql"
import type * as PgClient from "@effect/sql-pg/PgClient"
import type * as PgConnection from "@effect/sql-pg/PgConnection"
import { InvalidInput } from "../../src/SwormError.ts"
import { noticeWhile, warn } from "../../src/util/log.ts"
import { parseAddress, type PgAddress } from "./address.ts"
import type { PostgresAddress, PostgresSsl } from "./Options.ts"
import { codeOf, isWithoutTls, PostgresError, toError } from "./PostgresError.ts"
import { revealed, tlsChoices } from "./tls.ts"

export type PgModule = typeof PgClient & { readonly connect: typeof PgConnection.make }
export type DriverSession = PgConnection.PgConnection
export type PgConfig = PgClient.PgClientConfig

export interface PgServer {
  /** For errors, like `10.0.0.9:5432`. */
  readonly label: string
  /** The ways to connect: the next one is tried if the server refuses one. */
  readonly configs: ReadonlyArray<Effect.Effect<PgConfig, PostgresError>>
}

export interface PrimarySession {
  readonly session: DriverSession
  /** The configuration that has worked. */
  readonly config: PgConfig
  readonly isolation: string
}

const operation = "connect"

const OF_THIS_MACHINE = /^(\/.*|localhost|127(\.\d+){3}|::1)$/i

export const loadPg: Effect.Effect<PgModule, PostgresError> = Effect.tryPromise({
  try: async () => {
    // bundlers leave a missing package to the runtime only if its import is within `try`
    try {
      return { ...await import("@effect/sql-pg/PgClient"), connect: (await import("@effect/sql-pg/PgConnection")).make }
    } catch (error) {
      return Promise.reject(error)
    }
  },
  catch: (error) =>
    new PostgresError({
      reason: "Missing",
      operation: "load @effect/sql-pg",
      detail: error instanceof Error ? error.message : String(error)
    })
})

// ---- from addresses to servers

export const serversAt = (
  addresses: ReadonlyArray<PostgresAddress>,
  ssl: PostgresSsl | boolean | undefined
): Effect.Effect<ReadonlyArray<PgServer>, InvalidInput | PostgresError, Scope.Scope> =>
  Effect.gen(function* () {
    if (addresses.length === 0) return yield* new InvalidInput({ what: "url", detail: "the list has no address" })
    const servers: Array<PgServer> = []
    for (const [at, given] of addresses.entries()) {
      const which = addresses.length === 1 ? "the address of PostgreSQL" : `address ${at + 1} of PostgreSQL`
      // a variable of the environment may be missing
      const address = parseAddress(String(revealed(given)))
      if ("fault" in address) {
        return yield* new InvalidInput({ what: "url", detail: `${which} can't be read: ${address.fault}` })
      }
      if (address.ignored.length > 0) {
        yield* warn(`Parameters in ${which} have no effect: ${address.ignored.join(", ")}`)
      }
      const [common, choices] = [configOf(address), yield* tlsChoices(address, ssl)]
      const isVerified = (yield* Effect.all(choices)).every((tls) => tls !== false && tls.rejectUnauthorized !== false)
      for (const { host, port } of address.hosts) {
        const config = { ...common, host, port }
        // PostgreSQL has no TLS on Unix sockets
        const configs = host.startsWith("/")
          ? [Effect.succeed(config)]
          : choices.map(Effect.map((ssl) => ({ ...config, ssl })))
        servers.push({ label: `${host}:${port}`, configs })
        if (!isVerified && !OF_THIS_MACHINE.test(host)) {
          yield* noticeWhile({
            text:
              `The certificate of PostgreSQL at ${host}:${port} is not verified: the network between can read and change states`,
            advice: "unless you trust that network, add sslmode=verify-full and sslrootcert to the address"
          })
        }
      }
    }
    return servers
  })

const configOf = ({ parameters }: PgAddress): PgConfig => {
  const { application_name = "sworm", connect_timeout, dbname, options, password, user } = parameters
  return {
    username: user,
    password: password === undefined ? undefined : Redacted.make(password),
    database: dbname,
    startupOptions: options,
    applicationName: application_name,
    // with 0 libpq waits for ever, and would never try the next host
    ...Number(connect_timeout) > 0 ? { connectTimeout: 1000 * Number(connect_timeout) } : {}
  }
}

// ---- from servers to a session

/** Closes what a failed attempt has opened at once, not with the caller's scope. */
export const closingOnError = <A, E>(attempt: Effect.Effect<A, E, Scope.Scope>): Effect.Effect<A, E, Scope.Scope> =>
  Effect.flatMap(
    Effect.flatMap(Effect.scope, (parent) => Scope.fork(parent)),
    (scope) => Effect.onError(Scope.provide(attempt, scope), (cause) => Scope.close(scope, Exit.failCause(cause)))
  )

/**
 * Opens a session on the first of these servers that isn't a standby. `settle` completes their configurations, and `tag` begins
 * the statement that asks for their role.
 */
export const openPrimary = (
  pg: PgModule,
  servers: ReadonlyArray<PgServer>,
  settle: (config: PgConfig) => PgConfig,
  tag = ""
): Effect.Effect<PrimarySession, PostgresError, Scope.Scope> =>
  Effect.gen(function* () {
    const failures: Array<PostgresError> = []
    for (const { configs, label } of servers) {
      const before = failures.length
      for (const choice of configs) {
        const config = settle(yield* choice)
        const opened = yield* Effect.result(closingOnError(openIfPrimary(pg, config, servers.length > 1, tag)))
        if (opened._tag === "Success") return opened.success
        const { failure } = opened
        const { detail, reason } = failure._tag === "SqlError" ? toError(operation, failure) : failure
        // a server without TLS is no fault where TLS is only preferred or allowed
        const isExpected = configs.length > 1 && isWithoutTls(detail)
        const place = servers.length > 1 ? `${label}: ` : ""
        const way = failures.length === before ? "" : config.ssl === false ? "without TLS: " : "with TLS: "
        if (!isExpected) failures.push(new PostgresError({ reason, operation, detail: place + way + detail }))
        if (failure._tag !== "SqlError" || !mayDependOnTls(failure)) break
      }
    }
    // a server that answers says more than one that is away, or a standby
    const { reason } = failures.find((one) => !["Unreachable", "ReadOnly"].includes(one.reason)) ?? failures.at(-1)!
    return yield* new PostgresError({ reason, operation, detail: failures.map(({ detail }) => detail).join("; ") })
  })

const PROBE_MS_MAX = 5000

const openIfPrimary = (
  pg: PgModule,
  config: PgConfig,
  hasOthers: boolean,
  tag: string
): Effect.Effect<PrimarySession, PostgresError | SqlError.SqlError, Scope.Scope> =>
  Effect.gen(function* () {
    const session = yield* pg.connect(config)
    const isolation = yield* requirePrimary(
      (sql) => Effect.map(session.query(tag + sql, [], false), ({ rows }) => rows),
      hasOthers
    )
    return { session, config, isolation }
  })

/**
 * Returns the isolation level of a session on the primary. A standby is refused even as the only server: its reads are old, and
 * its name may soon lead to the primary.
 */
export const requirePrimary = (
  query: (sql: string) => Effect.Effect<ReadonlyArray<Record<string, unknown>>, SqlError.SqlError>,
  hasOthers: boolean
): Effect.Effect<string, PostgresError | SqlError.SqlError> =>
  Effect.gen(function* () {
    const sql = `select pg_is_in_recovery()::text as standby, current_setting('transaction_read_only') as frozen,
      current_setting('transaction_isolation') as isolation`
    // a pooler accepts a login while its server is away
    const [row] = yield* Effect.timeoutOrElse(query(sql), {
      duration: PROBE_MS_MAX,
      orElse: () => new PostgresError({ reason: "Timeout", operation, detail: `no answer within ${PROBE_MS_MAX} ms` })
    })
    const { frozen, isolation, standby } = row!
    if (standby === "true" || (hasOthers && frozen === "on")) {
      const detail = standby === "true" ? "the server is a standby" : "the server is read-only"
      return yield* new PostgresError({ reason: "ReadOnly", operation, detail })
    }
    return String(isolation)
  })

/** Whether the server was reached, and the handshake or the login failed. pgbouncer refuses logins with 08P01. */
const mayDependOnTls = (error: SqlError.SqlError): boolean => {
  const code = codeOf(error)
  if (code !== undefined) return code.startsWith("28") || code === "08P01"
  const { message, syscall } = (error.reason.cause ?? {}) as { readonly message?: string; readonly syscall?: string }
  return syscall !== "connect" && syscall !== "getaddrinfo" && message !== "Connection timed out"
}

/**
 * Opens a session on the primary whose transactions are `READ COMMITTED`, if that can be had. It is asked for at the login:
 * behind a pooler `SET` would change the sessions of other programs. A pooler may refuse or ignore that parameter; the store
 * then refuses the session.
 */
export const openReadCommitted = (
  pg: PgModule,
  servers: ReadonlyArray<PgServer>,
  settle: (config: PgConfig) => PgConfig,
  tag: string
): Effect.Effect<DriverSession, PostgresError, Scope.Scope> =>
  Effect.gen(function* () {
    const scope = yield* Scope.fork(yield* Effect.scope)
    const { config, isolation, session } = yield* Scope.provide(openPrimary(pg, servers, settle, tag), scope)
    if (isolation === "read committed") return session
    yield* Scope.close(scope, Exit.void)
    const startupParameters = { ...config.startupParameters, default_transaction_isolation: "read committed" }
    const opened = yield* closingOnError(openIfPrimary(pg, { ...config, startupParameters }, false, tag)).pipe(
      Effect.catchIf(
        (error) => error._tag === "SqlError" && ["08P01", "0A000"].includes(codeOf(error) ?? ""),
        () => openIfPrimary(pg, config, false, tag)
      ),
      Effect.catchTag("SqlError", (error) => toError(operation, error))
    )
    return opened.session
  })
