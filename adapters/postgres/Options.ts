/** Options of the PostgreSQL backend. */
import { Duration, type Redacted } from "effect"
import { type StoreOptions, ttlSeconds } from "../../src/membership/strict/options.ts"

/** Options of the store, with any client. */
export interface StoreClientOptions {
  /**
   * The schema of Sworm's tables. Sworm creates a missing schema if the database user has permission. Default
   * `"public"`.
   */
  readonly schema?: string | undefined
  /** Prefix of the names of Sworm's tables and functions: lower-case letters, digits and `_`. Default `"sworm_"`. */
  readonly tablePrefix?: string | undefined
  /**
   * The timeout of a database request.
   *
   * This timeout grows by up to 2.5 times while the server is slow. If a write times out, Sworm queries the database to learn its
   * outcome. Default: a quarter of `leaseTtl`, at most 2 seconds.
   */
  readonly requestTimeout?: Duration.Input | undefined
  /**
   * Whether nodes announce changes with `NOTIFY`, which takes a lock that all clients of the server share. With
   * `false`, each node polls every `pollInterval`. Must be the same on all nodes. Default `true`.
   *
   * PostgreSQL commits transactions with a `NOTIFY` one at a time. If your program sends thousands of notifications per
   * second, set this option to `false`.
   */
  readonly notify?: boolean | undefined
  /** How often a node polls for changes if it receives no notifications. Default 100 ms. */
  readonly pollInterval?: Duration.Input | undefined
}

/** The options of `Postgres.layerClient`. */
export interface ClientBackendOptions extends StoreOptions, StoreClientOptions {}

/** The source of a password that can change. It is read at each login, and replaces any password in the URL. */
export interface PostgresPassword {
  /** Returns the current password within 5 seconds, for example an IAM token. Default: the URL's password. */
  readonly password?: (() => string | Redacted.Redacted | PromiseLike<string | Redacted.Redacted>) | undefined
  /**
   * The path of a file that contains the current password, such as a mounted secret. Default: none.
   *
   * Line breaks at the end of the file are ignored.
   */
  readonly passwordFile?: string | undefined
}

/**
 * The address of the server, and the settings for connecting to it.
 *
 * | `sslmode` in the URL | Encrypted | Verification of the server's certificate |
 * | --- | --- | --- |
 * | `disable` | No | None |
 * | `allow` | Only if an unencrypted login fails | Same as `require` |
 * | `prefer` (default) | Unless the encrypted connection fails | Same as `require` |
 * | `require` or `no-verify` | Yes | None, or the same as `verify-ca` if you set `sslrootcert` |
 * | `verify-ca` | Yes | Must be signed by a CA in `sslrootcert` |
 * | `verify-full` | Yes | Same as `verify-ca`, and must match the host name |
 *
 * If you set `sslrootcert=system`, or use a `verify-` mode without a file, Sworm trusts the runtime's CAs and checks
 * the host name. For a client certificate, set `sslcert`, `sslkey` and `sslpassword`. All files must be in PEM format,
 * and are reread for each new connection.
 */
export interface PostgresServerOptions extends PostgresPassword {
  /**
   * The connection URL in libpq's format, such as `postgres://user:password@10.0.0.9/shop?sslmode=require`.
   *
   * If you pass several URLs, or a URL with several hosts, Sworm connects to the primary.
   *
   * All connections of a node lead to one server. If that server becomes a standby or read-only, or a login reaches
   * another primary, the node closes them all. The database can have any encoding to which PostgreSQL can convert
   * UTF-8.
   */
  readonly url: PostgresAddress | ReadonlyArray<PostgresAddress>
  /**
   * TLS settings, which replace all TLS settings in the URL. `true` or an object requires TLS, and verifies the
   * server's certificate and name. `false` disables TLS. Default: the URL's settings.
   */
  readonly ssl?: PostgresSsl | boolean | undefined
}

/** The options of `Postgres.layerSqlClient`. */
export interface SqlClientOptions extends PostgresServerOptions {
  /** The size of the client's pool. Default 10. */
  readonly maxConnections?: number | undefined
}

/** The TLS settings for PostgreSQL. Certificates and keys are strings in PEM format. */
export interface PostgresSsl {
  /** The certificate authorities to trust. Default: those of the runtime. */
  readonly ca?: string | ReadonlyArray<string> | undefined
  /** A client certificate, for servers that require one. */
  readonly cert?: string | undefined
  /** The private key of `cert`. */
  readonly key?: string | Redacted.Redacted | undefined
  /** The password of an encrypted `key`. */
  readonly passphrase?: string | Redacted.Redacted | undefined
  /** The name that the server's certificate must have. Default: the host of the address. */
  readonly servername?: string | undefined
  /** With `false`, any certificate is accepted, as with `sslmode=require`. Default `true`. */
  readonly rejectUnauthorized?: boolean | undefined
}

/** The options of `Postgres.layer`. */
export interface PostgresBackendOptions extends ClientBackendOptions, PostgresServerOptions {}

/**
 * An address like `postgres://user:password@host/database`.
 *
 * Sworm supports the parameters `host`, `port`, `user`, `password`, `dbname`, `options`, `application_name` and
 * `connect_timeout` (by default 5 seconds per host), and the TLS parameters of {@link PostgresServerOptions}. Other
 * parameters cause a warning. Sworm differs from libpq in these ways:
 *
 * - If the file of `sslrootcert` is missing, Sworm fails in every mode, instead of trusting any server.
 * - Sworm ignores the `PG…` variables and the files in `~/.postgresql`. The default host is `localhost`.
 * - A `+` in the query string means a space, except in the `ssl…` parameters. Write a literal plus sign as `%2B`.
 * - With `channel_binding=require`, Sworm verifies the server's certificate instead, as with `sslmode=verify-ca`.
 * - Sworm rejects the other parameters that would protect the connection, such as `require_auth` and `sslcrl`, because
 *   it can't enforce them.
 */
export type PostgresAddress = string | Redacted.Redacted

/** The default timeout of a request, as a fraction of the lease's TTL. */
const REQUEST_TTL_FRACTION = 0.25
const REQUEST_MS_MAX = 2000
const DEFAULT_POLL_MS = 100

const millisOrDefault = (input: Duration.Input | undefined, defaultMs: number): number =>
  input === undefined ? defaultMs : Duration.toMillis(Duration.fromInputUnsafe(input))

/** Returns the timeout of a database request, in milliseconds. */
export const requestMsOf = (options: ClientBackendOptions): number =>
  millisOrDefault(options.requestTimeout, Math.min(REQUEST_MS_MAX, 1000 * ttlSeconds(options) * REQUEST_TTL_FRACTION))

/** Returns the interval at which a node without notifications polls for changes, in milliseconds. */
export const pollMsOf = ({ pollInterval }: ClientBackendOptions): number =>
  millisOrDefault(pollInterval, DEFAULT_POLL_MS)
