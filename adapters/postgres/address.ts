/**
 * Parses an address in libpq's format: `postgres://user:password@a:5432,b:5432/database?name=value`.
 *
 * Errors never quote the address, because any part of a malformed address may belong to the password.
 */

const SSL_MODES = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"] as const
/** A value of libpq's `sslmode` parameter. */
export type SslMode = (typeof SSL_MODES)[number]

/** The location of one server. */
export interface PgHost {
  /** A name, an IP address, or the directory of a Unix socket. */
  readonly host: string
  readonly port: number
}

/** The supported parameters, by libpq's names. */
const PARAMETERS = [
  "host",
  "port",
  "user",
  "password",
  "dbname",
  "options",
  "application_name",
  "connect_timeout",
  "sslmode",
  "sslrootcert",
  "sslcert",
  "sslkey",
  "sslpassword"
] as const
type PgParameter = (typeof PARAMETERS)[number]
type PgParameters = { [Name in PgParameter]?: string }

/** Matches the names of the parameters that protect a connection, such as `sslcrl`, and misspellings such as `sslmod`. */
const PROTECTION = /^(ssl|tls|require)/i
/** Matches those of these parameters that can be ignored without weakening the connection. */
const HARMLESS_TLS_PARAMETER = /^(ssl(compression|negotiation|sni)=.*|ssl=(false|0)?)$/i

/** A parsed address. */
export interface PgAddress {
  readonly hosts: ReadonlyArray<PgHost>
  readonly sslmode: SslMode
  /** The remaining parameters. Parameters with an empty value are omitted. */
  readonly parameters: Readonly<Omit<PgParameters, "host" | "port" | "sslmode">>
  /** The names of the unsupported parameters, which are listed in a warning. */
  readonly ignored: ReadonlyArray<string>
}

/** The reason why an address can't be parsed. */
export interface InvalidAddress {
  readonly problem: string
}

const DEFAULT_PORT = 5432
const ESCAPING_ADVICE = 'write "/", "?", "#" and "%" in a password as %2F, %3F, %23 and %25'

class UnreadableAddress extends Error {}

/** Parses an address, or returns the reason why it is invalid. */
export const parseAddress = (text: string): PgAddress | InvalidAddress => {
  try {
    return parseOrThrow(text)
  } catch (error) {
    if (error instanceof UnreadableAddress) return { problem: error.message }
    throw error
  }
}

const parseOrThrow = (text: string): PgAddress => {
  // Line breaks are ignored, as in any URL. An address that was read from a file often ends with a line break.
  const parts = /^postgres(?:ql)?:(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?(#.*)?$/is
    .exec(text.replace(/[\t\r\n]/g, "").trim())
  if (parts === null) throw new UnreadableAddress('it must begin with "postgres://" or "postgresql://"')
  const [, authority, path = "", query = "", fragment = ""] = parts
  const pairs = parseQuery(query)
  // An "@" after the host is rejected. An unescaped "/", "?" or "#" in a password ends the URL's authority early, so
  // the rest of the password and the real host then appear in the path, query or fragment.
  const hasLateHost = (authority === undefined ? /@/ : /@.*[/:]/).test(path) || fragment.includes("@") ||
    pairs.some(([name, value]) => name.includes("@") || (!isParameter(name) && /@.*\//.test(value)))
  if (hasLateHost) throw new UnreadableAddress(`it has an "@" after its host: ${ESCAPING_ADVICE}`)

  const givenParameters: PgParameters = {
    ...parseAuthority(authority ?? ""),
    dbname: decodePart(path.replace(/^\//, ""), "database")
  }
  const ignored: Array<string> = []
  let needsKnownServer = false
  let mayBeSecret = false
  for (const [name, value] of pairs) {
    if (name === "sslmode") givenParameters.sslmode = normalizeSslMode(value)
    else if (isParameter(name)) givenParameters[name] = value
    // `ssl=true` is JDBC's form, which libpq also accepts.
    else if (name === "ssl" && /^true$/i.test(value)) givenParameters.sslmode ??= "require"
    else if (name === "channel_binding") needsKnownServer = /^require$/i.test(value)
    else if (PROTECTION.test(name) && !HARMLESS_TLS_PARAMETER.test(`${name}=${value}`)) {
      throw new UnreadableAddress(
        `Sworm can't enforce ${
          mayBeSecret ? "a parameter that follows the password" : `the parameter ${name}`
        }, so the ` +
          "connection would be less secure than it asks for. Correct or remove it, and use sslmode=verify-full"
      )
    } // Sworm always connects to the primary, so values of `target_session_attrs` that allow the primary need no warning.
    else if (name !== "target_session_attrs" || !["any", "read-write", "primary"].includes(value)) {
      ignored.push(mayBeSecret ? "one that follows the password" : name)
    }
    mayBeSecret ||= name.endsWith("password")
  }
  if (Object.values(givenParameters).some((value) => value.includes("\0"))) {
    throw new UnreadableAddress("it contains %00")
  }
  const {
    host = "",
    port = "",
    sslmode = givenParameters.sslrootcert === "system" ? "verify-full" : "prefer",
    ...rest
  } = givenParameters
  if (!isSslMode(sslmode)) throw new UnreadableAddress(`sslmode must be one of ${SSL_MODES.join(", ")}`)
  if (!/^\s*\d*\s*$/.test(rest.connect_timeout ?? "")) {
    throw new UnreadableAddress("connect_timeout must be whole seconds")
  }
  const parameters = Object.fromEntries(Object.entries(rest).filter(([, value]) => value !== ""))
  // The driver has no channel binding, so the server's certificate must prove its identity instead.
  const isTooWeak = needsKnownServer && !sslmode.startsWith("verify")
  return { hosts: parseHosts(host, port), sslmode: isTooWeak ? "verify-ca" : sslmode, parameters, ignored }
}

/** Normalizes an `sslmode`. `no-verify` is node-postgres's name for `require`. */
const normalizeSslMode = (text: string): string => text.toLowerCase().replace(/^no-verify$/, "require")

const isParameter = (name: string): name is PgParameter => (PARAMETERS as ReadonlyArray<string>).includes(name)
const isSslMode = (mode: string): mode is SslMode => (SSL_MODES as ReadonlyArray<string>).includes(mode)

/**
 * Parses a query string. `+` means a space, as in `@effect/sql-pg`, except in the TLS parameters, which only libpq
 * defines.
 */
const parseQuery = (query: string): ReadonlyArray<readonly [string, string]> =>
  query.split("&").flatMap((
    pair
  ) => [...new URLSearchParams(pair.startsWith("ssl") ? pair.replaceAll("+", "%2B") : pair)])

const decodePart = (text: string, partName: string): string => {
  try {
    return decodeURIComponent(text)
  } catch {
    throw new UnreadableAddress(`its ${partName} has a "%" that begins no escape: write it as %25`)
  }
}

/**
 * Parses `user:password@a:1,b:2`. Hosts and ports become comma-separated lists, as in the `host` and `port` parameters.
 */
const parseAuthority = (authority: string): PgParameters => {
  const atSignIndex = authority.lastIndexOf("@")
  const [user = "", ...password] = authority.slice(0, Math.max(0, atSignIndex)).split(":")
  const hosts = authority.slice(atSignIndex + 1).split(",").map((hostAndPort) => {
    const match = /^(?:\[([\da-f:.]+)\]|([^\s:[\]<>\\^|]*))(?::([^:]*))?$/i.exec(hostAndPort)
    if (match === null) {
      throw new UnreadableAddress("a host is neither a name, an IPv4 address, nor an IPv6 address in [ ]")
    }
    return { host: match[1] ?? decodePart(match[2]!, "host"), port: match[3] ?? "" }
  })
  return {
    user: decodePart(user, "user"),
    password: decodePart(password.join(":"), "password"),
    host: hosts.map(({ host }) => host).join(),
    port: hosts.map(({ port }) => port).join()
  }
}

/** Pairs hosts with ports. A single port applies to all hosts, and an empty port means the default port. */
const parseHosts = (hostList: string, portList: string): ReadonlyArray<PgHost> => {
  const [hosts, ports] = [hostList.split(","), portList.split(",").map(parsePort)]
  if (ports.length > 1 && ports.length !== hosts.length) {
    throw new UnreadableAddress(`it has ${ports.length} ports for ${hosts.length} hosts`)
  }
  return hosts.map((host, index) => ({ host: host === "" ? "localhost" : host, port: ports[index] ?? ports[0]! }))
}

const parsePort = (text: string): number => {
  const port = text === "" ? DEFAULT_PORT : /^\s*\d+\s*$/.test(text) ? Number(text) : 0
  if (port < 1 || port > 65_535) {
    throw new UnreadableAddress(`a port is not a number from 1 to 65535; ${ESCAPING_ADVICE}`)
  }
  return port
}
