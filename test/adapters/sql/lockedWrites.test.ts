// Group commit writes locked rows beside its queue.
import { assert } from "@effect/vitest"
import { Clock, Effect, Fiber } from "effect"
import { storeError } from "../../../adapters/sql/errors.ts"
import { GroupCommit, type WriteKind } from "../../../adapters/sql/GroupCommit.ts"
import { itVirtual } from "../../support/virtualTime.ts"

const put: WriteKind<readonly [key: string, value: number], unknown> = {
  rowKeyOf: ([key]) => key,
  bytesOf: () => 1,
  plan: (rows) => ({ statements: rows.map((params) => ({ sql: "put", params })), results: (returned) => returned })
}

/** A database whose transactions take a millisecond, or fail after their wait for a lock. */
const start = Effect.fnUntraced(function* (keys: ReadonlyArray<string>) {
  const locked = new Set<unknown>(keys)
  const seen = { transactions: 0, rows: [] as Array<string> }
  const commits = new GroupCommit({
    dialect: "pg",
    read: () => Effect.succeed([]),
    write: Effect.fnUntraced(function* (statements, _, lockMs = 2000) {
      seen.transactions++
      yield* Effect.sleep(1)
      if (statements.some(({ params }) => locked.has(params[0]))) {
        return yield* Effect.delay(Effect.fail(storeError("write", { code: "55P03", message: "lock timeout" })), lockMs)
      }
      return statements.map(({ params }) => (seen.rows.push(params.join("=")), []))
    })
  })
  yield* commits.run
  const write = (key: string, value = 0) => Effect.isSuccess(commits.write(put, [[key, value]]))
  return { locked, seen, write }
})

const TOGETHER = { concurrency: "unbounded" } as const

itVirtual("Writes of a locked row keep their order, and other rows pass them", () =>
  Effect.gen(function* () {
    const { locked, seen, write } = yield* start(["a"])
    const held = yield* Effect.forkScoped(Effect.all([write("a", 1), write("a", 2)], TOGETHER), {
      startImmediately: true
    })
    yield* Effect.all([write("b", 1), write("b", 2)], TOGETHER)
    locked.clear()
    yield* write("a", 3)
    assert.deepStrictEqual(yield* Fiber.join(held), [true, true])
    assert.deepStrictEqual(seen.rows, ["b=1", "b=2", "a=1", "a=2", "a=3"])
  }))

for (const [count, lockedCount] of [[100, 1], [1000, 1], [1000, 10], [1000, 100]] as const) {
  itVirtual(
    `${lockedCount} locked rows of ${count} fail without the other rows, and cost one transaction each the next time`,
    () =>
      Effect.gen(function* () {
        const keys = Array.from({ length: count }, (_, at) => `${at}`)
        const { locked, seen, write } = yield* start(keys.filter((_, at) => at % (count / lockedCount) === 0))
        for (const [each, limitMs] of [[11 + 2 * Math.log2(count), 2000], [1, 50]] as const) {
          seen.transactions = 0
          const beganMs = yield* Clock.currentTimeMillis
          yield* Effect.forEach(
            keys,
            Effect.fnUntraced(function* (key) {
              assert.strictEqual(yield* write(key), !locked.has(key))
              if (!locked.has(key)) assert.isBelow((yield* Clock.currentTimeMillis) - beganMs, limitMs)
            }),
            TOGETHER
          )
          assert.isAtMost(seen.transactions, 3 + lockedCount * each)
        }
        assert.lengthOf(seen.rows, 2 * (count - lockedCount))
      })
  )
}
