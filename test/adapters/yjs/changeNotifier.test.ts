import { expect, it } from "@effect/vitest"
import { Effect, Ref } from "effect"
import { TestClock } from "effect/testing"
import { ChangeNotifier } from "../../../adapters/yjs/changeNotifier.ts"
import { stub } from "../../support/stubs.ts"

it.effect("The pause after a failed `onChange` doubles up to a minute, and a success resets the pause", () =>
  Effect.gen(function* () {
    const notifier = new ChangeNotifier("Doc", 100)
    let timerMs: number | undefined
    const setTimer = (_key: string, ms?: number) => Effect.sync(() => timerMs = ms)
    const self = {
      name: "doc",
      state: yield* Ref.make(1),
      timers: { after: setTimer, cancel: setTimer },
      commit: (turn: unknown) => turn,
      warn: () => {}
    }
    const pauseAfter = Effect.fnUntraced(function* (call: Effect.Effect<void, string>) {
      yield* notifier.onTimer(stub(self), Effect.succeed(() => call))
      yield* TestClock.adjust(1)
      return timerMs
    })
    for (const seconds of [1, 2, 4, 8, 16, 32, 60, 60]) {
      expect(yield* pauseAfter(Effect.fail("no"))).toBe(seconds * 1000)
    }
    expect(yield* pauseAfter(Effect.void)).toBeUndefined()
    expect(yield* pauseAfter(Effect.fail("no"))).toBe(1000)
    // An edit of another instance shows only in the stored version, and makes the next call due immediately.
    expect(yield* pauseAfter(Ref.set(self.state, 2))).toBe(0)
  }))
