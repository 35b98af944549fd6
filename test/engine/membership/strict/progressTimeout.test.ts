// Time limits of waits for etcd: extended while it responds.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { TestClock } from "effect/testing"
import { withProgressTimeout } from "../../../../src/membership/strict/progressTimeout.ts"
import { makeDeadlines } from "./deadlines.ts"

const limitMs = 5000

describe("a wait for a response from etcd", () => {
  const cases: ReadonlyArray<readonly [what: string, answersUntilMs: number, endsAfterMs: number]> = [
    ["without responses", 0, 5000],
    ["with responses that stop", 7000, 12_000],
    ["with endless responses to other requests", Infinity, 30_000]
  ]
  for (const [what, answersUntilMs, endsAfterMs] of cases) {
    it.effect(`times out depending on whether etcd answers other requests (${what}: after ${endsAfterMs} ms)`, () =>
      Effect.gen(function* () {
        let answered = 0
        const waiting = yield* Effect.forkChild(
          withProgressTimeout(Effect.never, {
            responseCount: () => answered,
            deadlines: yield* makeDeadlines,
            limitMs,
            orElse: (ms) => ms
          }),
          { startImmediately: true }
        )
        for (let atMs = 0; atMs < endsAfterMs; atMs += 500) {
          assert.isUndefined(waiting.pollUnsafe(), `after ${atMs} ms`)
          if (atMs < answersUntilMs) answered++
          yield* TestClock.adjust(500)
        }
        assert.deepStrictEqual(waiting.pollUnsafe(), Exit.fail(endsAfterMs))
      }))
  }
})
