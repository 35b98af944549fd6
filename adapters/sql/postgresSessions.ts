/** Reads and transactions on the connections of a PostgreSQL client. */
import { Effect } from "effect"
import type { SqlError } from "effect/sql"
import type { SqlRows, Statement } from "./database.ts"
import { failureOf, isConnectionLost } from "./errors.ts"
import type { Reserve, StoreConnection } from "./storeConnections.ts"

/**
 * The retry limit for lost connections. The server may have closed every idle connection of a pool, and
 * `@effect/sql-pg` has 10 by default.
 */
const LOST_CONNECTIONS_MAX = 32
const ROLLBACK_MS_MAX = 2_000

/**
 * READ COMMITTED is enough: PostgreSQL checks the condition of each write again after it has waited for a row. A
 * stricter isolation level would only add conflicts.
 */
const BEGIN: Statement = { sql: "BEGIN ISOLATION LEVEL READ COMMITTED", params: [] }
const COMMIT: Statement = { sql: "COMMIT", params: [] }

/** Turns `synchronous_commit` on, because a server may be configured to respond before a change is durable. */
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
 * Returns the first statement of a transaction. The settings end with the transaction, so they work behind a pooler. A
 * client that disappears in the middle of a batch doesn't count as idle, so TCP keepalive ends its session, as does
 * `transaction_timeout` since PostgreSQL 17.
 */
export const settingsOf = ({ idleMs, lockMs, statementMs }: TransactionLimits): Statement => {
  const settings = Object.entries({
    lock_timeout: lockMs,
    statement_timeout: statementMs,
    idle_in_transaction_session_timeout: idleMs,
    tcp_keepalives_idle: Math.ceil(idleMs / 1000),
    tcp_keepalives_interval: 1
  }).map(([name, value]) => `set_config('${name}', '${value}', true)`)
  const transactionTimeout = `CASE WHEN current_setting('transaction_timeout', true) IS NOT NULL
    THEN set_config('transaction_timeout', '${statementMs + idleMs}', true) END`
  return { sql: `SELECT ${[WAIT_FOR_DISK, ...settings, transactionTimeout].join(", ")}`, params: [] }
}

/**
 * Makes PostgreSQL read a page in index order. Without statistics, the planner expects few rows, and would read and
 * sort the whole range. JIT is turned off as well, because an unavoidable sort would now look expensive enough to
 * trigger compilation.
 */
const PREFER_INDEX_ORDER: Statement = {
  sql: "SELECT set_config('enable_sort', 'off', true), set_config('jit', 'off', true)",
  params: []
}

/** Whether a statement reads a page, and therefore needs a transaction with the settings `PREFER_INDEX_ORDER`. */
export const hasLimitClause = ({ sql }: Statement): boolean => sql.includes("LIMIT ")

export const readInPostgres = (
  reserve: Reserve,
  statement: Statement
): Effect.Effect<SqlRows, SqlError.SqlError> =>
  onLiveConnection(reserve, (connection) => {
    if (!hasLimitClause(statement)) return run(connection, statement)
    const read = runAll(connection, [BEGIN, PREFER_INDEX_ORDER, statement, COMMIT])
    return Effect.map(Effect.onError(read, () => rollBack(connection)), (returned) => returned[2]!)
  })

/** Runs a single statement outside a transaction, so that it commits by itself. The statement is never retried. */
export const sendToPostgres = (reserve: Reserve, statement: Statement): Effect.Effect<SqlRows, SqlError.SqlError> =>
  Effect.scoped(Effect.flatMap(reserve, (connection) => run(connection, statement)))

/**
 * Runs statements in a transaction. Unless `isConditional` is set, `COMMIT` takes its own round trip. The rows are then
 * locked before anything can be committed, so a transaction that the client has given up on can't arrive after a later
 * transaction and overwrite it.
 *
 * A conditional transaction is retried if its connection is lost. The retry of a write to the store can then be
 * rejected because the first attempt has succeeded, which the caller discovers by reading the name's record.
 */
export const writeInPostgres = (
  reserve: Reserve,
  statements: ReadonlyArray<Statement>,
  limits: TransactionLimits,
  isConditional = false
): Effect.Effect<ReadonlyArray<SqlRows>, SqlError.SqlError> =>
  onLiveConnection(reserve, (connection, markCommitting) => {
    const openingStatements = [
      BEGIN,
      settingsOf(limits),
      ...statements.some(hasLimitClause) ? [PREFER_INDEX_ORDER] : []
    ]
    return Effect.gen(function* () {
      const allStatements = [...openingStatements, ...statements]
      if (isConditional) {
        return (yield* runAll(connection, [...allStatements, COMMIT])).slice(openingStatements.length, -1)
      }
      const returned = yield* runAll(connection, allStatements)
      markCommitting()
      yield* run(connection, COMMIT)
      return returned.slice(openingStatements.length)
    }).pipe(Effect.onError(() => rollBack(connection)))
  })

const rollBack = (connection: StoreConnection): Effect.Effect<void> =>
  Effect.ignore(Effect.timeout(Effect.interruptible(run(connection, { sql: "ROLLBACK", params: [] })), ROLLBACK_MS_MAX))

export const hasLostConnection = (error: SqlError.SqlError): boolean =>
  error.reason._tag === "ConnectionError" || isConnectionLost(failureOf(error))

/**
 * Retries `use` on another connection if its connection turns out to be lost. Retries stop once `use` has called
 * `markCommitting`, because the outcome is unknown from then on.
 */
const onLiveConnection = <A>(
  reserve: Reserve,
  use: (connection: StoreConnection, markCommitting: () => void) => Effect.Effect<A, SqlError.SqlError>
): Effect.Effect<A, SqlError.SqlError> =>
  Effect.suspend(() => {
    let isRepeatable = false
    const attempt = Effect.suspend(() => {
      // A failure to connect is reported immediately, without a retry.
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
): Effect.Effect<SqlRows, SqlError.SqlError> => connection.query(numberPlaceholders(sql), params)

const runAll = (
  connection: StoreConnection,
  statements: ReadonlyArray<Statement>
): Effect.Effect<ReadonlyArray<SqlRows>, SqlError.SqlError> =>
  connection.batch(statements.map(({ params, sql }) => [numberPlaceholders(sql), params]))

/** Replaces each `?` with PostgreSQL's numbered placeholders `$1`, `$2` and so on. */
export const numberPlaceholders = (text: string): string => {
  let paramCount = 0
  return text.replaceAll("?", () => `$${++paramCount}`)
}
