// The demo's calls outlast the overload of a process whose commits wait for a node that was killed.
import { expect, it } from "@effect/vitest"
import { Clock, Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { SwormError } from "@sworm/sworm"
import { Calls } from "../../examples/flights/calls.ts"

it.effect("a call succeeds although its process rejects calls for 20 seconds", () =>
  Effect.gen(function* () {
    const calls = new Calls(0)
    const overloaded = new SwormError.CallError({ name: "DFW", code: "Overloaded", detail: "", mayHaveRun: false })
    const request = Effect.filterOrFail(Clock.currentTimeMillis, (nowMs) => nowMs >= 20_000, () => overloaded)
    const call = yield* Effect.forkChild(calls.make(() => request))
    yield* TestClock.adjust("1 minute")
    yield* Fiber.join(call)
    expect(calls.failed).toBe(0)
  }))
