// Nightly only.
// Repeated calls of the flights example count once. Calls are repeated only if their outcome is unknown, or the node was
// overloaded.
import { assert, describe, it } from "@effect/vitest"
import { Clock, Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { SwormError } from "@sworm/sworm"
import { type CallNumber, Calls } from "../../examples/flights/calls.ts"
import { count, empty, type State } from "../../examples/flights/flights.ts"

const failure = (reason: SwormError.CallFailure) => new SwormError.CallError({ name: "ORD", reason, detail: "" })

/** A request that fails this many times for this reason, and then succeeds. Records the call numbers. */
const failing = (times: number, reason: SwormError.CallFailure) => {
  const asked: Array<CallNumber> = []
  const request = (number: CallNumber): Effect.Effect<void, SwormError.CallError> => {
    asked.push(number)
    return asked.length <= times ? Effect.fail(failure(reason)) : Effect.void
  }
  return { asked, request }
}

describe("the calls of the flights example", () => {
  it.effect("are retried with the same number while their outcome is unknown", () =>
    Effect.gen(function* () {
      const calls = new Calls(5)
      yield* calls.make(() => Effect.void)
      for (const reason of ["OutcomeUnknown", "Timeout"] as const) {
        const { asked, request } = failing(2, reason)
        yield* calls.make(request)
        assert.strictEqual(new Set(asked.map(({ call }) => call)).size, 1)
        assert.lengthOf(asked, 3)
      }
      assert.deepStrictEqual([calls.repeated, calls.failed], [4, 0])
    }))

  it.effect("are retried a limited number of times, and not if they have certainly failed", () =>
    Effect.gen(function* () {
      const calls = new Calls(2)
      const [unknown, refused] = [failing(9, "Timeout"), failing(9, "NotRegistered")]
      yield* calls.make(unknown.request)
      yield* calls.make(refused.request)
      assert.deepStrictEqual([unknown.asked.length, refused.asked.length], [3, 1])
      assert.deepStrictEqual([calls.repeated, calls.failed], [2, 2])
    }))

  it.effect("are retried with growing delays if a node is overloaded", () =>
    Effect.gen(function* () {
      const calls = new Calls(0)
      const madeMs: Array<number> = []
      const request = () =>
        Effect.flatMap(Clock.currentTimeMillis, (nowMs) =>
          madeMs.push(nowMs) < 4
            ? Effect.fail(
              new SwormError.CallError({ name: "ORD", code: "Overloaded", detail: "", mayHaveRun: false })
            )
            : Effect.void)
      const made = yield* Effect.forkChild(calls.make(request))
      yield* TestClock.adjust("1 second")
      yield* Fiber.join(made)
      assert.lengthOf(madeMs, 4)
      // each delay has a jitter of 20%
      for (const [at, ms] of [0, 100, 300, 700].entries()) {
        assert.closeTo(madeMs[at]!, ms, ms * 0.2)
      }
      assert.deepStrictEqual([calls.repeated, calls.failed], [0, 0])
    }))

  it.effect("carry the number below which all calls are complete", () =>
    Effect.gen(function* () {
      const calls = new Calls(1)
      const settled: Array<number> = []
      const note = ({ settled: below }: CallNumber) => Effect.sync(() => void settled.push(below))
      yield* calls.make(note)
      yield* calls.make((outer) => Effect.andThen(note(outer), calls.make(note)))
      yield* calls.make(note)
      assert.deepStrictEqual(settled, [1, 2, 2, 4])
    }))
})

describe("a total of the flights example", () => {
  const counted = (state: State, ...calls: ReadonlyArray<readonly [call: number, settled: number]>): State =>
    calls.reduce((before, [call, settled]) => count(before, "flights", { call, settled, delay: 10 }), state)

  it("counts each call once, in any order", () => {
    const { totals } = counted(empty, [3, 1], [1, 1], [3, 1], [2, 1], [1, 1])
    assert.deepStrictEqual(totals, { departures: 0, arrivals: 0, flights: 3, delay: 30 })
  })

  it("forgets settled calls, and doesn't count them again", () => {
    const state = counted(empty, [1, 1], [2, 1], [4, 3])
    assert.deepStrictEqual([state.settled, state.counted], [3, [4]])
    assert.strictEqual(counted(state, [2, 1], [1, 1], [4, 3]), state)
    assert.strictEqual(counted(state, [3, 3]).totals.flights, 4)
  })
})
