import { expect, it } from "@effect/vitest"
import { stuckExecutions, unfinishedScans } from "../../../adapters/observe/stuckExecutions.ts"

const summary = (workflow: string, count: number, isComplete = true, error?: string): never =>
  ({ workflow, counts: { Stuck: count }, isComplete, error, newest: () => [{ id: "1", reason: "why" }] }) as never

it.each([
  [[summary("A", 0)], []],
  [[summary("A", 1, false)], ['Executions of "A" are stuck, at least 1 in all. "1": why']],
  [[summary("A", 0), summary("B", 2), summary("C", 3)], [
    'Executions of "B" are stuck, 2 in all. "1": why. Also stuck: 3 of "C"'
  ]]
])(
  "One report names all workflows with stuck executions (%#)",
  (summaries, texts) => expect(stuckExecutions(summaries).map(({ text }) => text)).toEqual(texts)
)

it("An unfinished scan is reported with its error", () => {
  expect(unfinishedScans([summary("A", 0), summary("B", 0, false, "down")])).toMatchObject([{ advice: "down" }])
})
