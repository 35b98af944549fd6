/** The errors of the store in PostgreSQL: a closed set of reasons that a caller can act upon. */
import { Schema } from "effect"
import type { SqlError } from "effect/sql"
import { type ErrorClass, TaggedError } from "../../src/util/readable.ts"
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
 * - `Timeout`: no response within the limit, or another transaction held a lock for too long.
 * - `Untrusted`: TLS: the server has none, or one side does not trust the other's certificate.
 * - `Unauthenticated`: the server refuses this user.
 * - `PermissionDenied`: the user lacks a right.
 * - `ReadOnly`: the server is a standby.
 * - `NoSpace`: the server's disk is full.
 * - `Overloaded`: the server has no connection or memory left.
 * - `Compacted`: the changes asked for were deleted.
 * - `ChangesLost`: the server lacks changes that it had confirmed, as after a failover to a standby that lagged behind.
 * - `LeaseNotFound`: the lease has ended, or never existed.
 * - `Invalid`: an option or the database's configuration can't be used.
 * - `Missing`: `@effect/sql-pg` isn't installed.
 * - `Unexpected`: an error that this version doesn't know.
 */
export type PostgresReason = (typeof reasons)[number]

const advice: Readonly<Record<PostgresReason, string>> = {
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
  /** The operation, like `renew a lease`. */
  operation: Schema.String,
  detail: Schema.String
})

/** A request to PostgreSQL failed, or its outcome is unknown. */
export class PostgresError extends PostgresErrorBase {
  override get message(): string {
    return `PostgreSQL: cannot ${this.operation}: ${this.detail}. Advice: ${advice[this.reason]}`
  }
}

/** SQLSTATE codes, or their first two characters. */
const reasonsOfCodes: Readonly<Record<string, PostgresReason>> = {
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
  // a limit such as that of an index entry: the engine then writes each change of the transaction alone
  "54": "Invalid",
  "55P03": "Timeout",
  "57014": "Timeout",
  "57": "Unreachable"
}

const reasonsOfTags: Readonly<Record<string, PostgresReason>> = {
  ConnectionError: "Unreachable",
  AuthenticationError: "Unauthenticated",
  AuthorizationError: "PermissionDenied",
  LockTimeoutError: "Timeout",
  StatementTimeoutError: "Timeout"
}

/** The server's SQLSTATE; `undefined` if the error isn't the server's. */
export const codeOf = ({ reason: { cause } }: SqlError.SqlError): string | undefined => {
  const { code } = (cause ?? {}) as { readonly code?: unknown }
  return typeof code === "string" && /^[0-9A-Z]{5}$/.test(code) && code !== "EPIPE" ? code : undefined
}

/** Whether the driver has asked for TLS, and the server has none. */
export const isWithoutTls = (detail: string): boolean => detail === "The server does not support TLS"

/** The runtimes' errors of TLS have no class in common. */
const isOfTls = ({ reason: { _tag, cause } }: SqlError.SqlError): boolean =>
  _tag === "ConnectionError" && cause instanceof Error &&
  (isWithoutTls(cause.message) ||
    /certificate|_CERT|ERR_O?SSL|ERR_TLS/.test(`${"code" in cause && cause.code} ${cause.message}`))

export const toError = (operation: string, error: SqlError.SqlError): PostgresError => {
  const code = codeOf(error)
  const ofClient = isOfTls(error) ? "Untrusted" : undefined
  const known = code === undefined ? ofClient : reasonsOfCodes[code] ?? reasonsOfCodes[code.slice(0, 2)]
  const { cause } = error.reason
  const detail = cause instanceof Error && cause.message !== "" ? cause.message : error.message
  return new PostgresError({
    reason: known ?? reasonsOfTags[error.reason._tag] ?? "Unexpected",
    operation,
    detail: code === undefined ? detail : `${detail} (${code})`
  })
}

/** Whether a statement was refused or rolled back, because its session's transactions aren't `READ COMMITTED`. */
export const isOfIsolation = ({ detail }: PostgresError): boolean =>
  [WRONG_ISOLATION, "40001"].some((code) => detail.endsWith(`(${code})`))
