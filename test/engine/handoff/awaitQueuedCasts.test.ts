import { expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { TestClock } from "effect/testing"
import { awaitCastsOfPublisher } from "../../../src/handoff/awaitQueuedCasts.ts"
import type { Core } from "../../../src/node/core.ts"
import { stub, timeParts } from "../../support/stubs.ts"

it.effect("a move waits for its casts for half of the shorter time limit", () =>
  Effect.gen(function* () {
    const { nowMs } = yield* timeParts
    const core = stub<Core>({
      parts: {
        dispatch: { castQueues: { hasCastsOf: () => true } },
        options: { handoffTimeoutMs: 800, standstillMs: 200 }
      }
    })
    const wait = yield* Effect.forkChild(Effect.map(awaitCastsOfPublisher(core, stub({})), nowMs))
    yield* TestClock.adjust(1000)
    expect(yield* Fiber.join(wait)).toEqual(100)
  }))
