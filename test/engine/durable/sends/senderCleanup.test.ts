import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { SenderCleanup } from "../../../../src/durable/sends/senderCleanup.ts"
import { stub, timeParts, times } from "../../../support/stubs.ts"

const cleanupOf = (count: number, outcome: object = { _tag: "Unknown" }) =>
  Effect.map(timeParts, ({ nowMs }) => {
    const parts = { ledger: { senders: times(count, (number) => ({ number })) } }
    return new SenderCleanup(
      stub({ nowMs, image: { parts, stored: { image: parts } } }),
      stub({ call: () => Effect.succeed(outcome), boundServerOf: () => undefined })
    )
  })

it.effect.each([{ count: 100, due: [0, 0, 0, 100] }, { count: 101, due: [0, 101, 0, 0] }, {
  count: 600,
  due: [344, 168, 0, 0]
}])("of $count senders, $due are queried after 0, 500, 2999 and 3000 ms", ({ count, due }) =>
  Effect.gen(function* () {
    const cleanup = yield* cleanupOf(count)
    expect(
      yield* Effect.forEach([0, 500, 2999, 3000], (atMs) =>
        Effect.map(TestClock.setTime(atMs), () => cleanup.due(false).length))
    ).toEqual(due)
  }))

it.effect("an urgent query without a response backs off to three seconds", () =>
  Effect.gen(function* () {
    const cleanup = yield* cleanupOf(1)
    for (const pauseMs of [100, 200, 400, 800, 1600, 3000, 3000]) {
      expect((yield* Effect.all(cleanup.due(true))).length).toEqual(1)
      yield* TestClock.adjust(pauseMs - 1)
      expect(cleanup.due(true)).toEqual([])
      yield* TestClock.adjust(1)
    }
  }))

it.effect.each([true, false])(
  "the response %s decides whether a sender is done, and makes room for another query",
  (reply) =>
    Effect.gen(function* () {
      const cleanup = yield* cleanupOf(513, { _tag: "Replied", reply })
      yield* Effect.all(cleanup.due(true))
      expect([cleanup.hasDoneSenders, cleanup.due(true).length]).toEqual([reply, 1])
    })
)
