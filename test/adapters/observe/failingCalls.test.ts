import { expect, it } from "@effect/vitest"
import { failingCalls } from "../../../adapters/observe/failingCalls.ts"

const totalsOf = (counts: ReadonlyArray<ReadonlyArray<number>>) =>
  counts.map(([failures, calls], index) => ({
    sworm: "s",
    type: "T",
    message: `M${index}`,
    failures: failures!,
    calls: calls!,
    lastFailure: "Timeout"
  }))

it.each([
  [[], [[5, 100]], '5 of 100 calls of "M0"'],
  [[], [[5, 101]], undefined],
  [[], [[4, 4]], undefined],
  [[[9, 900]], [[14, 910]], '5 of 10 calls of "M0"'],
  [[], [[9, 9000], [2, 2], [3, 3]], '3 of 3 calls of "M2"']
])("From the failures and calls %j to %j, the report is: %s", (before, now, text) => {
  expect(failingCalls("a", totalsOf(before), totalsOf(now))?.text.split(" to ")[0]).toBe(text)
})
