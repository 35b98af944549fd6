/** Turns the addresses and the options of a client into the list of servers that it may log in to. */
import { Effect, Redacted, type Scope } from "effect"
import { InvalidInput } from "../../src/SwormError.ts"
import { showNoticeInScope, warn } from "../../src/util/log.ts"
import { parseAddress, type PgAddress } from "./address.ts"
import type { PgConfig } from "./driver.ts"
import type { PostgresServerOptions } from "./Options.ts"
import { type PasswordReader, passwordReaderOf } from "./password.ts"
import type { PostgresError } from "./PostgresError.ts"
import { revealSecret, tlsChoices } from "./tls.ts"

/** A server that may be the primary. */
export interface PgServer {
  /** Names the server in errors, for example as `10.0.0.9:5432`. */
  readonly label: string
  /** The ways to connect, such as with and without TLS. If the server rejects one configuration, the next is tried. */
  readonly configs: ReadonlyArray<Effect.Effect<PgConfig, PostgresError>>
  /** If set, replaces the password of the configurations at each login. */
  readonly password?: PasswordReader | undefined
}

const LOCAL_HOST_PATTERN = /^(\/.*|localhost|127(\.\d+){3}|::1)$/i

/** Parses the addresses into a list of servers, and warns about ignored parameters and unverified certificates. */
export const resolveServers = (
  options: PostgresServerOptions
): Effect.Effect<ReadonlyArray<PgServer>, InvalidInput | PostgresError, Scope.Scope> =>
  Effect.gen(function* () {
    const [addresses, password] = [[options.url].flat(), yield* passwordReaderOf(options)]
    if (addresses.length === 0) return yield* new InvalidInput({ what: "url", detail: "the list has no address" })
    const servers: Array<PgServer> = []
    for (const [index, url] of addresses.entries()) {
      const addressLabel = addresses.length === 1 ? "the address of PostgreSQL" : `address ${index + 1} of PostgreSQL`
      // The address may be `undefined` if it comes from a missing environment variable.
      const address = parseAddress(String(revealSecret(url)))
      if ("problem" in address) {
        return yield* new InvalidInput({ what: "url", detail: `${addressLabel} can't be read: ${address.problem}` })
      }
      if (address.ignored.length > 0) {
        yield* warn(`Parameters in ${addressLabel} have no effect: ${address.ignored.join(", ")}`)
      }
      const [baseConfig, choices] = [configOf(address), yield* tlsChoices(address, options.ssl)]
      const isVerified = (yield* Effect.all(choices)).every((tls) => tls !== false && tls.rejectUnauthorized !== false)
      for (const { host, port } of address.hosts) {
        const config = { ...baseConfig, host, port }
        // PostgreSQL doesn't support TLS on Unix sockets.
        const configs = host.startsWith("/")
          ? [Effect.succeed(config)]
          : choices.map(Effect.map((ssl) => ({ ...config, ssl })))
        servers.push({ label: labelOf(config), configs, password })
        if (!isVerified && !LOCAL_HOST_PATTERN.test(host)) {
          yield* showNoticeInScope({
            text:
              `The certificate of PostgreSQL at ${host}:${port} is not verified: the network between can read and change states`,
            advice: "unless you trust that network, add sslmode=verify-full and sslrootcert to the address"
          })
        }
      }
    }
    return servers
  })

export const labelOf = ({ host, port }: PgConfig): string => `${host}:${port}`

const configOf = ({ parameters }: PgAddress): PgConfig => {
  const { application_name = "sworm", connect_timeout, dbname, options, password, user } = parameters
  return {
    username: user,
    password: password === undefined ? undefined : Redacted.make(password),
    database: dbname,
    startupOptions: options,
    applicationName: application_name,
    // A timeout of 0 is ignored. It means "wait forever" in libpq, so the next host would never be tried.
    ...Number(connect_timeout) > 0 ? { connectTimeout: 1000 * Number(connect_timeout) } : {}
  }
}
