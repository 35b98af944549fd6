import { expect, it } from "@effect/vitest"
import { Context, Effect, Metric, Ref } from "effect"
import { TestClock } from "effect/testing"
import * as Yjs from "@sworm/sworm/yjs"
import { ChangeNotifier } from "../../../adapters/yjs/changeNotifier.ts"
import { stub } from "../../support/stubs.ts"
import { onServers } from "./servers.ts"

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

it.each(["initial", "onChange"] as const)(
  "In an outage, each failure of `%s` is counted, and few are logged",
  (hook) => {
    const countOf = (hook: string): number => {
      const metric = Metric.snapshotUnsafe(Context.empty()).find(({ attributes, id }) =>
        id === "sworm_document_hook_failures_total" && attributes?.["type"] === "Doc" && attributes["hook"] === hook
      )
      return metric?.type === "Counter" ? Number(metric.state.count) : 0
    }
    const otherHook = hook === "initial" ? "onChange" : "initial"
    const [countBefore, otherCountBefore] = [countOf(hook), countOf(otherHook)]
    let calls = 0
    const fail = () => (calls++, Effect.fail("the database is unavailable"))
    return onServers({ [hook]: fail, debounce: 1 }, function* ({ client, cluster }) {
      const edit = (name: string) => Yjs.edit(client("a", name), (doc) => doc.getText().insert(0, "a"))
      yield* Effect.forEach([..."abcde"], (name) => Effect.exit(edit(name)), { concurrency: "unbounded" })
      yield* cluster.advance("2 seconds")
      expect(calls).toBeGreaterThanOrEqual(5)
      expect([countOf(hook) - countBefore, countOf(otherHook)]).toEqual([calls, otherCountBefore])
      const lines = () => cluster.warnings.filter((line) => line.includes(`The function ${hook} has failed`))
      expect(lines()).toEqual([expect.stringContaining("the database is unavailable")])
      yield* cluster.eventually(Effect.sync(() => expect(lines()[1]).toMatch(/and \d+ more like this/)))
    }, { nodes: ["a"] })
  }
)
