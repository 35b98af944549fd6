import { expect, it } from "@effect/vitest"
import { Context, Effect, Metric } from "effect"
import { makeTimesMetrics } from "../../../adapters/observe/callTimes.ts"

it("The counters follow the totals of each message, in seconds, however often they are published", () => {
  const context = Context.make(Metric.MetricRegistry, new Map())
  let calls = 0
  const publish = makeTimesMetrics({
    totalTimes: () =>
      ["A", "B"].map((message) => ({ sworm: "s", type: "T", message, calls, parts: { store: 500 * calls } })) as never
  })
  for (calls of [2, 2, 6]) Effect.runSyncWith(context)(publish)
  expect(Metric.snapshotUnsafe(context).map(({ state }) => Object(state).count)).toEqual([6, 3, 6, 3])
})
