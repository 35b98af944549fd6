// How writes of different kinds share transactions, and how many transactions run at a time.
import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import type { Database, Dialect } from "../../../adapters/sql/database.ts"
import { GroupCommit, type WriteKind } from "../../../adapters/sql/GroupCommit.ts"
import { stub, times } from "../../support/stubs.ts"
import { adjustUntil, forkNow } from "../../support/testClock.ts"

/** Each row has its own statement, which returns the row. */
const kindOf = (fields: Partial<WriteKind<string, unknown>> = {}): WriteKind<string, unknown> => ({
  rowKeyOf: (row) => row,
  bytesOf: () => 1,
  plan: (rows) => ({ statements: rows.map((sql) => ({ sql, params: [] })), results: (returned) => returned }),
  ...fields
})

const open = Effect.fnUntraced(function* (dialect: Dialect, wait: Effect.Effect<void> = Effect.void) {
  const transactions: Array<[rows: string, isVolatile: unknown, isConditional: unknown]> = []
  const write: Database["write"] = (statements, isVolatile, _, isConditional) => {
    transactions.push([statements.map(({ sql }) => sql).join(""), isVolatile, isConditional])
    return Effect.as(wait, statements.map(({ sql }) => sql as never))
  }
  const queue = new GroupCommit(stub({ dialect, write }))
  yield* queue.run
  return { queue, transactions }
})

it.effect.each(
  [
    ["sqlite", [["abc", false, false]]],
    ["pg", [["ab", true, true], ["c", false, false]]]
  ] as const
)(
  "On %s, a transaction is volatile or conditional only if all its writes are",
  ([dialect, expected]) =>
    Effect.gen(function* () {
      const { queue, transactions } = yield* open(dialect)
      const writes = [
        queue.write(kindOf({ isVolatile: true, isConditional: true }), ["a", "b"]),
        queue.write(kindOf(), ["c"])
      ]
      expect(yield* Fiber.joinAll(yield* Effect.forEach(writes, forkNow))).toEqual([["a", "b"], ["c"]])
      expect(transactions).toEqual(expected)
    })
)

it.effect.each([["sqlite", 1], ["pg", 3]] as const)(
  "On %s, %i transactions run at a time",
  ([dialect, count]) =>
    Effect.gen(function* () {
      let [running, peak] = [0, 0]
      const wait = Effect.suspend(() => (peak = Math.max(peak, ++running),
        Effect.map(Effect.sleep(100), () => void running--))
      )
      const { queue } = yield* open(dialect, wait)
      const write = yield* forkNow(queue.write(kindOf({ bytesOf: () => 2 ** 24 }), times(4, String)))
      yield* adjustUntil("all rows are written", Effect.sync(() => write.pollUnsafe() !== undefined))
      expect([peak, yield* Fiber.join(write)]).toEqual([count, times(4, String)])
    })
)

it.effect("Written and interrupted rows no longer count towards the limit of the queue", () =>
  Effect.gen(function* () {
    const { queue } = yield* open("sqlite")
    const large = kindOf({ bytesOf: () => 2 ** 27 })
    for (const row of "abc") {
      yield* Fiber.interrupt(yield* forkNow(queue.writeOne(large, "interrupted")))
      expect(yield* queue.writeOne(large, row)).toBe(row)
    }
  }))
