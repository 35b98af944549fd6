import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestClock } from "effect/testing"
import { type CallTurn, CallTurns } from "../../../adapters/remote/callOrder.ts"

/** A small letter queues a call, and its capital letter ends that call. */
it.effect.each([
  { steps: "abc", first: "a" },
  { steps: "abcA", first: "b" },
  { steps: "abcB", first: "a" },
  { steps: "abcBA", first: "c" },
  { steps: "abcAB", first: "c" },
  { steps: "abBc", first: "a" },
  { steps: "abBcA", first: "c" },
  { steps: "aAb", first: "b" },
  { steps: "aAbAc", first: "b" }
])("After $steps, only the call $first may begin", ({ first, steps }) =>
  Effect.gen(function* () {
    const [turns, queued] = [new CallTurns(), new Map<string, CallTurn>()]
    turns.take("another key")
    for (const step of steps) {
      if (step === step.toLowerCase()) queued.set(step, turns.take("key"))
      else queued.get(step.toLowerCase())!.end()
    }
    const begun: Array<string> = []
    for (const [call, { wait }] of queued) {
      if (!steps.includes(call.toUpperCase())) {
        yield* Effect.forkChild(Effect.map(wait, () => begun.push(call)), { startImmediately: true })
      }
    }
    yield* TestClock.adjust(0)
    expect(begun).toEqual([first])
  }))

it.each<Effect.Effect<void, string>>([Effect.void, Effect.fail("no"), Effect.interrupt])(
  "A call leaves its queue however it exits (%#)",
  (call) => {
    const turns = new CallTurns()
    Effect.runSyncExit(turns.use("key", () => call))
    expect(turns.take("key").wait).toBe(Effect.void)
  }
)
