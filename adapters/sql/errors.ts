/** Turns database errors into store errors that say what to do. */
import type { SqlError } from "effect/sql"
import { SnapshotStoreError } from "../../src/SwormError.ts"

export const SQLITE_BUSY = 5

/** Advice for each primary result code of SQLite, which is the lowest byte of the extended code. */
const sqliteAdvice: Readonly<Record<number, string>> = {
  3: "this program may not write there: give its user the rights",
  [SQLITE_BUSY]:
    "another program has locked it for too long: end that, or look for a long transaction or a stalled node",
  8: "it is read-only: give this program's user the right to write the file and its directory",
  10: "the disk failed: look into the log of the system",
  11: "the file is damaged: stop all nodes, and put a backup in its place",
  13: "the disk is full: make room on it",
  14: "the file can't be opened: does its directory exist, and may this program write there?",
  26: "this is not a file of SQLite, or it is damaged: choose another one, or put a backup in its place"
}

/** Advice for each SQLSTATE code of PostgreSQL, or for its class (the first two characters). */
const postgresAdvice: Readonly<Record<string, string>> = {
  "08": "there is no connection to the server: is it running?",
  "25006": "the server is read-only: connect to the primary",
  "28": "the server refuses this user",
  "3F000": "no schema of this user's search_path exists, or the user lacks USAGE on it",
  "42501": "this user may not do that: give it the rights",
  "53100": "the server's disk is full: make room on it",
  "53": "the server is out of connections or memory",
  "55P03": "another transaction has locked the rows for too long",
  "57": "the server has ended the statement, or is shutting down"
}

export interface Failure {
  /** SQLite's codes are numbers, and PostgreSQL's are strings. */
  readonly code?: unknown
  readonly message: string
}

/** Extracts the database's own code, which drivers name in several ways. */
export const failureOf = ({ message, reason: { cause } }: SqlError.SqlError): Failure => {
  const { code, errcode, errno } = (cause ?? {}) as { readonly [name: string]: unknown }
  const isSocketError = typeof errno === "number" && errno < 0
  return {
    code: errcode ?? (isSocketError ? code : errno ?? code),
    message: cause instanceof Error ? cause.message : message
  }
}

/** True if the server has ended the session (shutdown, crash or time limit), or the socket is broken. */
export const isConnectionLost = ({ code }: Failure): boolean =>
  typeof code === "string" && /^(08...|25P0[34]|57P0[125]|ECONNRESET|EPIPE)$/.test(code)

/**
 * The database's error code for each `SnapshotStoreError`. The codes are in a side table, because that public class has
 * no field for them.
 */
const databaseErrorCodes = new WeakMap<SnapshotStoreError, unknown>()

export const storeError = (subject: string, { code, message }: Failure): SnapshotStoreError => {
  const advice = typeof code === "number"
    ? sqliteAdvice[code & 0xff]
    : typeof code === "string"
    ? postgresAdvice[code] ?? postgresAdvice[code.slice(0, 2)]
    : undefined
  const error = new SnapshotStoreError({
    detail: `${subject}: ${advice === undefined ? message : `${advice} (${message})`}`
  })
  databaseErrorCodes.set(error, code)
  return error
}

/** `SQLITE_CORRUPT`, `SQLITE_TOOBIG`, `SQLITE_CONSTRAINT` and `SQLITE_MISMATCH`. */
const sqliteRowErrorCodes: ReadonlyArray<number> = [11, 18, 19, 20]
/**
 * Matches invalid data, violated constraints, exceeded limits (such as index entry size), exceptions from triggers, and
 * corrupt data.
 */
const postgresRowErrorCodes = /^((22|23|54|P0)...|XX00[12])$/

/** Whether the database has rejected a statement because of some of its rows. The transaction has changed nothing. */
export const isRowError = (error: SnapshotStoreError): boolean => {
  const code = databaseErrorCodes.get(error)
  return typeof code === "number" ? sqliteRowErrorCodes.includes(code & 0xff) : postgresRowErrorCodes.test(String(code))
}

/** Whether PostgreSQL has given up waiting for a lock. The transaction has then changed nothing. */
export const isLocked = (error: SnapshotStoreError): boolean => databaseErrorCodes.get(error) === "55P03"

const NO_RESPONSE = "no response"

export const noResponse = (millis: number): SnapshotStoreError => {
  const error = new SnapshotStoreError({ detail: `the database has not responded for ${millis / 1000} seconds` })
  databaseErrorCodes.set(error, NO_RESPONSE)
  return error
}

/**
 * True if the client has stopped waiting for a statement, or PostgreSQL has cancelled it. The statement may have been
 * executed nevertheless.
 */
export const isTimedOut = (error: unknown): error is SnapshotStoreError =>
  error instanceof SnapshotStoreError && [NO_RESPONSE, "57014"].includes(String(databaseErrorCodes.get(error)))

export const isDenied = (error: SnapshotStoreError): boolean => databaseErrorCodes.get(error) === "42501"

export const isTableMissing = (error: SnapshotStoreError): boolean =>
  databaseErrorCodes.get(error) === "42P01" || error.detail.includes("no such table")
