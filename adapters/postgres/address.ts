/**
 * Reads an address in libpq's form: `postgres://user:password@a:5432,b:5432/database?name=value`.
 *
 * No fault quotes the address: in one that is misread, any part may belong to the password.
 */

const SSL_MODES = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"] as const
export type SslMode = (typeof SSL_MODES)[number]

export interface PgHost {
  /** A name, an IP address, or the directory of a Unix socket. */
  readonly host: string
  readonly port: number
}

/** The parameters that are used, by libpq's names. */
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

export interface PgAddress {
  readonly hosts: ReadonlyArray<PgHost>
  readonly sslmode: SslMode
  /** None is empty. */
  readonly parameters: Readonly<Omit<PgParameters, "host" | "port" | "sslmode">>
  /** The parameters without effect, for a warning. */
  readonly ignored: ReadonlyArray<string>
}

export interface AddressFault {
  readonly fault: string
}

const DEFAULT_PORT = 5432
const ESCAPES = 'write "/", "?", "#" and "%" in a password as %2F, %3F, %23 and %25'

class UnreadableAddress extends Error {}

export const parseAddress = (text: string): PgAddress | AddressFault => {
  try {
    return read(text)
  } catch (error) {
    if (error instanceof UnreadableAddress) return { fault: error.message }
    throw error
  }
}

const read = (text: string): PgAddress => {
  // as in a URL, line breaks don't count: an address from a file often ends with one
  const parts = /^postgres(?:ql)?:(?:\/\/([^/?#]*))?([^?#]*)(?:\?([^#]*))?(#.*)?$/is
    .exec(text.replace(/[\t\r\n]/g, "").trim())
  if (parts === null) throw new UnreadableAddress('it must begin with "postgres://" or "postgresql://"')
  const [, authority, path = "", query = "", fragment = ""] = parts
  const pairs = pairsOf(query)
  // a password with one of these characters ends the authority early, and the host follows in another part
  const hasLateHost = (authority === undefined ? /@/ : /@.*[/:]/).test(path) || fragment.includes("@") ||
    pairs.some(([name, value]) => name.includes("@") || (!isParameter(name) && /@.*\//.test(value)))
  if (hasLateHost) throw new UnreadableAddress(`it has an "@" after its host: ${ESCAPES}`)

  const given: PgParameters = { ...parametersIn(authority ?? ""), dbname: decoded(path.replace(/^\//, ""), "database") }
  const ignored: Array<string> = []
  let mayBeSecret = false
  for (const [name, value] of pairs) {
    if (name === "sslmode") given.sslmode = modeOf(value)
    else if (isParameter(name)) given[name] = value
    // JDBC's form, which libpq accepts
    else if (name === "ssl" && /^true$/i.test(value)) given.sslmode ??= "require"
    // the primary is always chosen
    else if (name !== "target_session_attrs" || !["any", "read-write", "primary"].includes(value)) {
      ignored.push(mayBeSecret ? "one that follows the password" : name)
    }
    mayBeSecret ||= name.endsWith("password")
  }
  if (Object.values(given).some((value) => value.includes("\0"))) throw new UnreadableAddress("it contains %00")
  const { host = "", port = "", sslmode = given.sslrootcert === "system" ? "verify-full" : "prefer", ...rest } = given
  if (!isSslMode(sslmode)) throw new UnreadableAddress(`sslmode must be one of ${SSL_MODES.join(", ")}`)
  if (!/^\s*\d*\s*$/.test(rest.connect_timeout ?? "")) {
    throw new UnreadableAddress("connect_timeout must be whole seconds")
  }
  const parameters = Object.fromEntries(Object.entries(rest).filter(([, value]) => value !== ""))
  return { hosts: hostsOf(host, port), sslmode, parameters, ignored }
}

/** `no-verify` is node-postgres's name for `require`. */
const modeOf = (text: string): string => text.toLowerCase().replace(/^no-verify$/, "require")

const isParameter = (name: string): name is PgParameter => (PARAMETERS as ReadonlyArray<string>).includes(name)
const isSslMode = (mode: string): mode is SslMode => (SSL_MODES as ReadonlyArray<string>).includes(mode)

/** `+` is a space, as for `@effect/sql-pg`, except in the parameters of TLS, which only libpq defines. */
const pairsOf = (query: string): ReadonlyArray<readonly [string, string]> =>
  query.split("&").flatMap((
    pair
  ) => [...new URLSearchParams(pair.startsWith("ssl") ? pair.replaceAll("+", "%2B") : pair)])

const decoded = (text: string, what: string): string => {
  try {
    return decodeURIComponent(text)
  } catch {
    throw new UnreadableAddress(`its ${what} has a "%" that begins no escape: write it as %25`)
  }
}

/** Reads `user:password@a:1,b:2`. Hosts and ports become lists with commas, as the parameters have them. */
const parametersIn = (authority: string): PgParameters => {
  const at = authority.lastIndexOf("@")
  const [user = "", ...password] = authority.slice(0, Math.max(0, at)).split(":")
  const hosts = authority.slice(at + 1).split(",").map((one) => {
    const found = /^(?:\[([\da-f:.]+)\]|([^\s:[\]<>\\^|]*))(?::([^:]*))?$/i.exec(one)
    if (found === null) {
      throw new UnreadableAddress("a host is neither a name, an IPv4 address, nor an IPv6 address in [ ]")
    }
    return { host: found[1] ?? decoded(found[2]!, "host"), port: found[3] ?? "" }
  })
  return {
    user: decoded(user, "user"),
    password: decoded(password.join(":"), "password"),
    host: hosts.map(({ host }) => host).join(),
    port: hosts.map(({ port }) => port).join()
  }
}

/** A single port applies to all hosts, and an empty one is the default. */
const hostsOf = (hostList: string, portList: string): ReadonlyArray<PgHost> => {
  const [hosts, ports] = [hostList.split(","), portList.split(",").map(portOf)]
  if (ports.length > 1 && ports.length !== hosts.length) {
    throw new UnreadableAddress(`it has ${ports.length} ports for ${hosts.length} hosts`)
  }
  return hosts.map((host, at) => ({ host: host === "" ? "localhost" : host, port: ports[at] ?? ports[0]! }))
}

const portOf = (text: string): number => {
  const port = text === "" ? DEFAULT_PORT : /^\s*\d+\s*$/.test(text) ? Number(text) : 0
  if (port < 1 || port > 65_535) throw new UnreadableAddress(`a port is not a number from 1 to 65535; ${ESCAPES}`)
  return port
}
