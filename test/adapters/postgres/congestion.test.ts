import { assert, describe, it } from "@effect/vitest"
import { Clock, Duration, Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { Congestion } from "../../../adapters/postgres/Congestion.ts"

describe("a request with a limit of 2 s", () => {
  it.effect.each([
    { tookMs: 5, agoMs: 0, limitMs: 2010 },
    { tookMs: 1000, agoMs: 0, limitMs: 4000 },
    { tookMs: 1900, agoMs: 0, limitMs: 5000 },
    { tookMs: 1900, agoMs: 10_000, limitMs: 2000 }
  ])(
    "gets $limitMs ms if a response took $tookMs ms, $agoMs ms ago",
    ({ agoMs, limitMs, tookMs }) =>
      Effect.gen(function* () {
        const clock = yield* Clock.Clock
        const congestion = new Congestion(() => clock.currentTimeMillisUnsafe())
        const ask = (answer: Effect.Effect<void>) => congestion.limit(answer, 2000, () => "late")
        const unanswered = Effect.delay(Effect.timed(Effect.flip(ask(Effect.never))), agoMs)
        const both = yield* Effect.forkChild(Effect.andThen(ask(Effect.sleep(tookMs)), unanswered))
        yield* TestClock.adjust(60_000)
        assert.strictEqual(Duration.toMillis((yield* Fiber.join(both))[0]), limitMs)
      })
  )
})
