import { expect, it } from "@effect/vitest"
import { answerQueue, sweepKey, sweepResponses } from "../../../../src/durable/store/housekeeping.ts"

const HOUR_MS = 3_600_000

it("the keys of cleanup tasks sort by their due time", () => {
  const keys = [0, 9.5, 10, 1e14].map((atMs) => sweepKey(atMs))
  expect(keys.toSorted()).toEqual(keys)
})

it.each([[0, 1, 2], [0.1, 1, 3], [0, 24, 30], [5, 24, 30], [5.1, 24, 36]])(
  "responses from hour %d that last %i hours are swept at hour %i",
  (taken, remembered, due) => {
    const [key] = sweepResponses({ sworm: "s", name: "a" }, taken * HOUR_MS, remembered * HOUR_MS)
    expect(key).toEqual(sweepKey(due * HOUR_MS, "a", answerQueue("s")))
  }
)
