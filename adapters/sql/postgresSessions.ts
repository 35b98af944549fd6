/** Reads and transactions on the connections of a PostgreSQL client. */
import { Effect } from "effect"
import type { SqlError } from "effect/sql"
import type { SqlRows, Statement } from "./database.ts"
import { failureOf, isConnectionLost } from "./errors.ts"
import type { Reserve, StoreConnection } from "./reserving.ts"

/** Every connection of a pool may have been ended while it was idle. `@effect/sql-pg` has 10 by default. */
const LOST_CONNECTIONS_MAX = 32
const ROLLBACK_MS_MAX = 2_000

/** The conditions of all writes are checked again after a wait for a row, so a stricter level would only add conflicts. */
const BEGIN: Statement = { sql: "BEGIN ISOLATION LEVEL READ COMMITTED", params: [] }
const COMMIT: Statement = { sql: "COMMIT", params: [] }

/** A database may be set to answer before a change is durable. */
export const WAIT_FOR_DISK: string =
  `CASE WHEN current_setting('synchronous_commit') IN ('off', 'local', 'remote_write')
  THEN set_config('synchronous_commit', 'on', true) END`

export interface TransactionLimits {
  readonly lockMs: number
  readonly statementMs: number
  /** How long the server keeps the transaction, and its locks, for a client that has fallen silent. */
  readonly idleMs: number
}

/**
 * The first statement of a transaction. Its settings end with the transaction, so they work behind a pooler. A client that is
 * lost in the middle of a batch doesn't count as idle: TCP's keepalive ends that one, and since PostgreSQL 17 `transaction_timeout`.
 */
export const settingsOf = ({ idleMs, lockMs, statementMs }: TransactionLimits): Statement => {
  const settings = Object.entries({
    lock_timeout: lockMs,
    statement_timeout: statementMs,
    idle_in_transaction_session_timeout: idleMs,
    tcp_keepalives_idle: Math.ceil(idleMs / 1000),
    tcp_keepalives_interval: 1
  }).map(([name, value]) => `set_config('${name}', '${value}', true)`)
  const whole = `CASE WHEN current_setting('transaction_timeout', true) IS NOT NULL
    THEN set_config('transaction_timeout', '${statementMs + idleMs}', true) END`
  return { sql: `SELECT ${[WAIT_FOR_DISK, ...settings, whole].join(", ")}`, params: [] }
}

/**
 * Makes PostgreSQL read a page in the order of an index. Without statistics it expects few rows, so it would read and sort the
 * whole range. A sort that it can't avoid then looks so expensive that it would compile the statement (JIT).
 */
const BY_INDEX: Statement = {
  sql: "SELECT set_config('enable_sort', 'off', true), set_config('jit', 'off', true)",
  params: []
}

/** Whether a statement reads a page, which takes a transaction with the settings `BY_INDEX`. */
export const hasPage = ({ sql }: Statement): boolean => sql.includes("LIMIT ")

export const readInPostgres = (
  reserve: Reserve,
  statement: Statement
): Effect.Effect<SqlRows, SqlError.SqlError> =>
  onLiveConnection(reserve, (connection) => {
    if (!hasPage(statement)) return run(connection, statement)
    const read = runAll(connection, [BEGIN, BY_INDEX, statement, COMMIT])
    return Effect.map(Effect.onError(read, () => rollBack(connection)), (returned) => returned[2]!)
  })

/** Runs a statement that commits by itself. It is never repeated. */
export const sendToPostgres = (reserve: Reserve, statement: Statement): Effect.Effect<SqlRows, SqlError.SqlError> =>
  Effect.scoped(Effect.flatMap(reserve, (connection) => run(connection, statement)))

/**
 * Unless `isConditional`, `COMMIT` takes a round trip of its own. So the rows are locked before anything can be committed,
 * and a transaction that is given up can't arrive after the next one, and overwrite it. A conditional one is repeated if its
 * connection is lost. The write of a record can then be refused because of itself, which its writer finds by reading it.
 */
export const writeInPostgres = (
  reserve: Reserve,
  statements: ReadonlyArray<Statement>,
  limits: TransactionLimits,
  isConditional = false
): Effect.Effect<ReadonlyArray<SqlRows>, SqlError.SqlError> =>
  onLiveConnection(reserve, (connection, committing) => {
    const opening = [BEGIN, settingsOf(limits), ...statements.some(hasPage) ? [BY_INDEX] : []]
    return Effect.gen(function* () {
      const all = [...opening, ...statements]
      if (isConditional) return (yield* runAll(connection, [...all, COMMIT])).slice(opening.length, -1)
      const returned = yield* runAll(connection, all)
      committing()
      yield* run(connection, COMMIT)
      return returned.slice(opening.length)
    }).pipe(Effect.onError(() => rollBack(connection)))
  })

const rollBack = (connection: StoreConnection): Effect.Effect<void> =>
  Effect.ignore(Effect.timeout(Effect.interruptible(run(connection, { sql: "ROLLBACK", params: [] })), ROLLBACK_MS_MAX))

export const hasLostConnection = (error: SqlError.SqlError): boolean =>
  error.reason._tag === "ConnectionError" || isConnectionLost(failureOf(error))

/**
 * Repeats `use` on another connection if its own turns out to be lost. That ends with `committing`: afterwards the outcome is
 * unknown.
 */
const onLiveConnection = <A>(
  reserve: Reserve,
  use: (connection: StoreConnection, committing: () => void) => Effect.Effect<A, SqlError.SqlError>
): Effect.Effect<A, SqlError.SqlError> =>
  Effect.suspend(() => {
    let isRepeatable = false
    const attempt = Effect.suspend(() => {
      // a server that accepts no connection is reported at once
      isRepeatable = false
      return Effect.scoped(Effect.flatMap(reserve, (connection) => {
        isRepeatable = true
        return use(connection, () => void (isRepeatable = false))
      }))
    })
    return Effect.retry(attempt, {
      while: (error) => isRepeatable && hasLostConnection(error),
      times: LOST_CONNECTIONS_MAX
    })
  })

const run = (
  connection: StoreConnection,
  { params, sql }: Statement
): Effect.Effect<SqlRows, SqlError.SqlError> => connection.query(numbered(sql), params)

const runAll = (
  connection: StoreConnection,
  statements: ReadonlyArray<Statement>
): Effect.Effect<ReadonlyArray<SqlRows>, SqlError.SqlError> =>
  connection.batch(statements.map(({ params, sql }) => [numbered(sql), params]))

/** PostgreSQL numbers its parameters. */
export const numbered = (text: string): string => {
  let last = 0
  return text.replaceAll("?", () => `$${++last}`)
}
