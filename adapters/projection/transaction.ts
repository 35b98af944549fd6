/** The transaction in which `sqlTable` writes a batch. */
import { Effect, Option } from "effect"
import type { SqlClient, SqlError } from "effect/sql"

const ROLLBACK_TIMEOUT_MS = 2000

/**
 * Like `sql.withTransaction`, but on PostgreSQL, `COMMIT` can be interrupted too. The driver then closes a
 * connection that has fallen silent, which would otherwise keep its place in the pool, and block the node's shutdown. The
 * outcome of an interrupted `COMMIT` is unknown, so the transaction must be safe to repeat.
 */
export const inInterruptibleTransaction = Effect.fnUntraced(function* <E>(
  sql: SqlClient.SqlClient,
  statements: Effect.Effect<void, E>
): Effect.fn.Return<void, E | SqlError.SqlError> {
  const isPostgres = sql.onDialectOrElse({ pg: () => true, orElse: () => false })
  const isNested = Option.isSome(yield* Effect.serviceOption(sql.transactionService))
  if (!isPostgres || isNested) return yield* sql.withTransaction(statements)
  yield* Effect.scoped(Effect.flatMap(sql.reserve, (connection) => {
    const run = (text: string) => connection.executeUnprepared(text, [], undefined)
    return run("BEGIN").pipe(
      Effect.andThen(Effect.provideService(statements, sql.transactionService, [connection, 0])),
      Effect.andThen(run("COMMIT")),
      Effect.onError(() => Effect.ignore(Effect.timeout(Effect.interruptible(run("ROLLBACK")), ROLLBACK_TIMEOUT_MS)))
    )
  }))
})
