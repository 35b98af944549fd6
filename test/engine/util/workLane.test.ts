import { expect, it } from "@effect/vitest"
import { WorkLane } from "../../../src/util/pacing/workLane.ts"
import { times } from "../../support/stubs.ts"

it("jobs run in order across time slices, and only the first job begins the lane's wait", () => {
  let nowMs = 0
  const lane = new WorkLane(() => nowMs, () => {})
  const ran: Array<number> = []
  for (const id of [1, 2, 3, 4]) {
    nowMs = id
    lane.add({ run: () => void ran.push(id) })
  }
  expect(lane.idleSinceMs).toEqual(1)
  for (const count of [1, 3, 4]) {
    lane.runJobs(() => ran.length < count)
    expect(lane.size).toEqual(4 - count)
  }
  expect([ran, lane.idleSinceMs]).toEqual([[1, 2, 3, 4], 4])
})

it("a lane of 100,000 jobs rejects even a call without a deadline", () => {
  const [lane, job] = [new WorkLane(() => 0, () => {}), { run: () => {} }]
  times(99_999, () => lane.add(job))
  expect(lane.whyRejected(Infinity, false)).toEqual(undefined)
  lane.add(job)
  expect(lane.whyRejected(Infinity, false)).toContain("on its node")
})
