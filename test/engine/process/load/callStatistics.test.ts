import { expect, it } from "@effect/vitest"
import { CallStatistics, withKey, zeroPhaseTimes } from "../../../../src/process/load/callStatistics.ts"
import { times } from "../../../support/stubs.ts"

const sample = (message: string, handler = 1, isTimerMessage = false) => ({
  kind: withKey({ sworm: "s", type: "T", message }),
  isTimerMessage,
  tookMs: handler,
  parts: { ...zeroPhaseTimes(), handler }
})

it.each([[0, 2], [5, 12], [99, 122]])(
  "the last %i minutes and the current minute have %i calls, since an hour is kept",
  (minutes, calls) => {
    const statistics = new CallStatistics(() => 69 * 60_000)
    times(70, (minute) => statistics.add(sample("A", 3), 2, minute * 60_000))
    expect(statistics.recentMinutes(minutes)).toMatchObject([{ calls, parts: { handler: 3 * calls } }])
  }
)

it("a minute has up to 100 kinds of message, which are listed by total time", () => {
  const statistics = new CallStatistics(() => 0)
  times(101, (index) => statistics.add(sample(`${index}`, index), 1, 0))
  expect(statistics.recentMinutes(0).map(({ message }) => message)).toEqual(times(100, String).reverse())
  expect(times(2, () => statistics.take().calls)).toEqual([101, 0])
})

it("the node's totals omit timers, and report each error once", () => {
  const statistics = new CallStatistics(() => 0)
  statistics.add(sample("A", 1, true), 1, 0)
  for (const isTimer of [true, false]) statistics.failed(sample("A").kind, isTimer)
  expect(times(2, () => statistics.take())).toMatchObject([{ calls: 0, errors: 1 }, { calls: 0, errors: 0 }])
  expect(statistics.recentMinutes(0)).toMatchObject([{ calls: 1, errors: 2 }])
})
