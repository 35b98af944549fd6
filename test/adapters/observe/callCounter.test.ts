import { expect, it } from "@effect/vitest"
import { Context, Effect, Exit, Metric } from "effect"
import { SwormError } from "@sworm/sworm"
import { CallCounter } from "../../../adapters/observe/callCounter.ts"

const failure = (reason: SwormError.CallError["reason"]) =>
  Exit.fail(new SwormError.CallError({ name: "a", reason, detail: "" }))

it.each<[string, number, unknown]>([
  ["Declared", 0, Exit.fail("sold out")],
  ["Interrupted", 0, Exit.interrupt()],
  ["NotRegistered", 0, failure("NotRegistered")],
  ["InvalidInput", 0, Exit.fail(new SwormError.InvalidInput({ what: "x", detail: "" }))],
  ["Timeout", 1, failure("Timeout")],
  ["Died", 1, Exit.die("bug")]
])("The outcome %s is published once, and counts as %i failures", (outcome, failures, exit) => {
  const counter = new CallCounter()
  const counts = counter.countsOf("s", { type: "T", tag: "Book" } as never)
  counts.answered += 2
  counts.failed(exit as never)
  counter.context = Context.make(Metric.MetricRegistry, new Map())
  Effect.runSync(Effect.replicateEffect(counter.flush, 3))
  expect(counter.totals).toMatchObject([{ calls: 3, failures }])
  expect(Metric.snapshotUnsafe(counter.context)).toMatchObject([{ attributes: { outcome }, state: { count: 1 } }, {
    attributes: { outcome: "answered" },
    state: { count: 2 }
  }])
})
