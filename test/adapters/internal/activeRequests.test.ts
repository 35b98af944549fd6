import { expect, it } from "@effect/vitest"
import { Clock, Effect, Exit } from "effect"
import { TestClock } from "effect/testing"
import { ActiveRequests } from "../../../adapters/internal/httpServer/activeRequests.ts"

it.effect.each<{ spansMs: Array<[number, number]>; idleMs: number }>([
  { spansMs: [], idleMs: 100 },
  { spansMs: [[0, 200], [0, 300]], idleMs: 400 },
  { spansMs: [[50, 60]], idleMs: 600 },
  { spansMs: [[50, 60], [550, 1000]], idleMs: 1500 }
])("With requests during $spansMs, a server is idle at $idleMs ms", ({ idleMs, spansMs }) =>
  Effect.gen(function* () {
    const requests = new ActiveRequests()
    for (const [startMs, endMs] of spansMs) {
      yield* Effect.forkChild(
        Effect.gen(function* () {
          if (startMs > 0) yield* Effect.sleep(startMs)
          const end = requests.begin()
          yield* Effect.sleep(endMs - startMs)
          // Ending a request twice must count once.
          end()
          end()
        }),
        { startImmediately: true }
      )
    }
    const idleAt = yield* Effect.forkChild(Effect.andThen(requests.untilIdle, Clock.currentTimeMillis))
    yield* TestClock.adjust(5000)
    expect([idleAt.pollUnsafe(), requests.isIdle]).toEqual([Exit.succeed(idleMs), true])
  }))
