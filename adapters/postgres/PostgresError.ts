/** Defines the errors of the PostgreSQL backend, with a closed set of reasons that a caller can act on. */
import { Schema } from "effect"
import type { SqlError } from "effect/sql"
import { type ErrorClass, TaggedError } from "../../src/util/effect/taggedError.ts"
import { isTlsFailure } from "../../src/util/networkErrors.ts"
import { CHANGES_LOST, LEASE_ENDED, WRONG_ISOLATION } from "./tables.ts"

const reasons = [
  "Unreachable",
  "Timeout",
  "Untrusted",
  "Unauthenticated",
  "PermissionDenied",
  "ReadOnly",
  "NoSpace",
  "Overloaded",
  "Compacted",
  "ChangesLost",
  "LeaseNotFound",
  "Invalid",
  "Missing",
  "Unexpected"
] as const

/**
 * Why a request failed:
 *
 * - `Unreachable`: no server accepted the connection, or it broke.
 * - `Timeout`: the server didn't respond in time, or another transaction held a lock for too long.
 * - `Untrusted`: the server doesn't support TLS, or one side does not trust the other's certificate.
 * - `Unauthenticated`: the server rejects this user.
 * - `PermissionDenied`: the user lacks a privilege.
 * - `ReadOnly`: the server is a standby, or is read-only.
 * - `NoSpace`: the server's disk is full.
 * - `Overloaded`: the server has no connection or memory left.
 * - `Compacted`: the requested changes were deleted.
 * - `ChangesLost`: the server lacks changes that it had confirmed, as after a failover to a standby that lagged behind.
 * - `LeaseNotFound`: the lease has ended, or never existed.
 * - `Invalid`: an option or the database's configuration can't be used.
 * - `Missing`: `@effect/sql-pg` isn't installed.
 * - `Unexpected`: an error that this version doesn't know.
 */
export type PostgresReason = (typeof reasons)[number]

const adviceByReason: Readonly<Record<PostgresReason, string>> = {
  Unreachable: "check the address, the network, and whether the server runs",
  Timeout: "look for long transactions, a slow disk, or a synchronous standby that is down",
  Untrusted: "check sslmode, sslrootcert or the option ssl, and the names in the server's certificate",
  Unauthenticated: "check the user, the password, sslmode and the server's pg_hba.conf",
  PermissionDenied: "grant the rights that docs/postgres.md lists, or let the tables' owner start a node once",
  ReadOnly: "connect to the primary; with several addresses Sworm finds it itself",
  NoSpace: "make room on the server's disk",
  Overloaded: "raise max_connections, or close what isn't needed",
  Compacted: "read the current data, and continue from its revision",
  ChangesLost: "use a synchronous standby: docs/postgres.md says how",
  LeaseNotFound: "grant a new lease",
  Invalid: "change it",
  Missing: 'install it ("npm install @effect/sql-pg"), or give Sworm a SqlClient',
  Unexpected: "look into the server's log"
}

const PostgresErrorBase: ErrorClass<PostgresError, "PostgresError", {
  readonly reason: Schema.Literals<typeof reasons>
  readonly operation: typeof Schema.String
  readonly detail: typeof Schema.String
}> = TaggedError<PostgresError>()("PostgresError", {
  reason: Schema.Literals(reasons),
  /** The operation that failed, such as `renew a lease`. */
  operation: Schema.String,
  detail: Schema.String
})

/**
 * A request to PostgreSQL failed, or its outcome is unknown.
 *
 * The layer fails at startup if the address, a certificate file or a server setting is unusable. The node logs any
 * other failure periodically until the problem is resolved.
 */
export class PostgresError extends PostgresErrorBase {
  override get message(): string {
    return `PostgreSQL: cannot ${this.operation}: ${this.detail}. Advice: ${adviceByReason[this.reason]}`
  }
}

/** Maps SQLSTATE codes, or their two-character classes, to reasons. */
const reasonBySqlState: Readonly<Record<string, PostgresReason>> = {
  [LEASE_ENDED]: "LeaseNotFound",
  [CHANGES_LOST]: "ChangesLost",
  [WRONG_ISOLATION]: "Invalid",
  "08": "Unreachable",
  "25006": "ReadOnly",
  "28": "Unauthenticated",
  "3D": "Invalid",
  "42501": "PermissionDenied",
  "53100": "NoSpace",
  "53": "Overloaded",
  // A limit was exceeded, such as the size of an index entry. The engine then retries each change of the transaction
  // separately.
  "54": "Invalid",
  "55P03": "Timeout",
  "57014": "Timeout",
  "57": "Unreachable"
}

const reasonByErrorTag: Readonly<Record<string, PostgresReason>> = {
  ConnectionError: "Unreachable",
  AuthenticationError: "Unauthenticated",
  AuthorizationError: "PermissionDenied",
  LockTimeoutError: "Timeout",
  StatementTimeoutError: "Timeout"
}

/** Returns the SQLSTATE code of an error, or `undefined` if the error doesn't come from the server. */
export const sqlStateOf = ({ reason: { cause } }: SqlError.SqlError): string | undefined => {
  const { code } = (cause ?? {}) as { readonly code?: unknown }
  return typeof code === "string" && /^[0-9A-Z]{5}$/.test(code) && code !== "EPIPE" ? code : undefined
}

/** Whether an error's text says that the driver requested TLS from a server that doesn't support it. */
export const isTlsUnsupported = (detail: string): boolean => detail === "The server does not support TLS"

const isTlsError = ({ reason: { _tag, cause } }: SqlError.SqlError): boolean =>
  _tag === "ConnectionError" && cause instanceof Error && (isTlsUnsupported(cause.message) || isTlsFailure(cause))

/** Converts an error of the driver to a `PostgresError`. */
export const toPostgresError = (operation: string, error: SqlError.SqlError): PostgresError => {
  const code = sqlStateOf(error)
  const clientReason = isTlsError(error) ? "Untrusted" : undefined
  const knownReason = code === undefined ? clientReason : reasonBySqlState[code] ?? reasonBySqlState[code.slice(0, 2)]
  const { cause } = error.reason
  const detail = cause instanceof Error && cause.message !== "" ? cause.message : error.message
  return new PostgresError({
    reason: knownReason ?? reasonByErrorTag[error.reason._tag] ?? "Unexpected",
    operation,
    detail: code === undefined ? detail : `${detail} (${code})`
  })
}

/** Whether a statement was rejected or rolled back because its session's isolation level isn't `READ COMMITTED`. */
export const isIsolationError = ({ detail }: PostgresError): boolean =>
  [WRONG_ISOLATION, "40001"].some((code) => detail.endsWith(`(${code})`))
