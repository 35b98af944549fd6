import { expect, it } from "@effect/vitest"
import { ExecutionTally } from "../../../adapters/observe/executionTally.ts"

const entry = (startedMs: number, status = "Running"): never => ({ id: `${startedMs}`, startedMs, status }) as never

it("An execution counts once, under its latest status", () => {
  const tally = new ExecutionTally()
  for (const added of [entry(1), entry(2), entry(2, "Stuck")]) tally.add(added)
  expect(tally.counts).toMatchObject({ Running: 1, Stuck: 1 })
  expect([tally.newest(), tally.newest("Running")]).toEqual([[entry(2, "Stuck"), entry(1)], [entry(1)]])
})

it.each([["a retained", 1000, 1099], ["the last dropped", 500, 1099], ["an uncounted", 2000, 1100]])(
  "The counts beyond the newest 500 stay right when %s execution changes",
  (_, startedMs, runningCount) => {
    const tally = new ExecutionTally()
    for (let ms = 1; ms <= 1100; ms++) tally.add(entry(ms))
    expect([tally.newest()[0], tally.newest().at(-1)]).toEqual([entry(1100), entry(601)])
    tally.change(entry(startedMs), entry(startedMs, "Failed"))
    expect(tally.counts).toMatchObject({ Running: runningCount, Failed: 1 })
  }
)
