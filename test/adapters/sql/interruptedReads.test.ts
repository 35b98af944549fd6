// An interrupted read costs the database nothing more, and the reads beside it still get their results.
import { assert, describe, it } from "@effect/vitest"
import { Deferred, Effect, Fiber } from "effect"
import { GroupRead, OMITTED } from "../../../adapters/sql/GroupRead.ts"

/** Reads whose first statement waits for `respond`, and then returns only its first row. */
const makeReads = Effect.gen(function* () {
  const statements: Array<ReadonlyArray<string>> = []
  const [sent, responded] = [yield* Deferred.make<void>(), yield* Deferred.make<void>()]
  const reads = new GroupRead<string, string>((rows) =>
    statements.push(rows) > 1 ? Effect.succeed(rows) : Deferred.succeed(sent, undefined).pipe(
      Effect.andThen(Deferred.await(responded)),
      Effect.as(rows.map((row, at) => at === 0 ? row : OMITTED))
    )
  )
  return {
    statements,
    begin: (row: string) => Effect.forkChild(reads.get(row), { startImmediately: true }),
    awaitSent: Deferred.await(sent),
    respond: Deferred.succeed(responded, undefined)
  }
})

describe("an interrupted read", () => {
  it.effect("leaves the queue, and the other reads stay in it", () =>
    Effect.gen(function* () {
      const { awaitSent, begin, respond, statements } = yield* makeReads
      yield* Effect.andThen(begin("first"), awaitSent)
      const [interrupted, other] = [yield* begin("interrupted"), yield* begin("other")]
      yield* Effect.andThen(Fiber.interrupt(interrupted), respond)
      assert.strictEqual(yield* Fiber.join(other), "other")
      assert.deepStrictEqual(statements, [["first"], ["other"]])
    }))

  it.effect("is not requested again if its row didn't fit into the response", () =>
    Effect.gen(function* () {
      const { awaitSent, begin, respond, statements } = yield* makeReads
      const [, interrupted, other] = [yield* begin("first"), yield* begin("interrupted"), yield* begin("other")]
      yield* Effect.all([awaitSent, Fiber.interrupt(interrupted), respond])
      assert.strictEqual(yield* Fiber.join(other), "other")
      assert.deepStrictEqual(statements, [["first", "interrupted", "other"], ["other"]])
    }))
})
