import { expect, it } from "@effect/vitest"
import { type BatchedChange, takeBatch } from "../../../../src/membership/strict/batches.ts"
import { stub, times } from "../../../support/stubs.ts"

const change = (name: string, _tag = "Pass", isWanted = true) =>
  stub<BatchedChange>({ requests: [[name, { _tag }]], writes: [], isWanted: () => isWanted })

it.each([
  ["conditions", "Pass", 120, 0, 59],
  ["steps", "Free", 120, 0, 30],
  ["512 KB", "Pass", 120, 128, 4],
  ["64 KB beyond the standard steps", "Free", 1000, 1, 64],
  ["one oversized change", "Pass", 120, 900, 1]
])("a batch is limited by %s", (_, tag, maxSteps, kilobytes, size) => {
  const queue = times(100, (index) => change(`${index}`, tag))
  const batch = takeBatch(queue, { maxSteps, versionKey: "v", bytesOf: () => kilobytes * 1024 })
  expect([batch.length, queue.length]).toEqual([size, 100 - size])
})

it("a batch drops unwanted changes, and ends before a name repeats", () => {
  const changes = [change("a"), change("b", "Pass", false), change("b"), change("a"), change("c")]
  const queue = [...changes]
  expect(takeBatch(queue, { maxSteps: 120, versionKey: "v", bytesOf: () => 0 })).toEqual([changes[0], changes[2]])
  expect(queue).toEqual(changes.slice(3))
})
