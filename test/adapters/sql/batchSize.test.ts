import { expect, it } from "@effect/vitest"
import { BatchSize } from "../../../adapters/sql/BatchSize.ts"
import { times } from "../../support/stubs.ts"

const KB = 1024

it.each([
  ["a fast, full batch doubles the limit", 9, 64, 299, 128],
  ["a fast batch with room keeps the limit", 9, 63, 1, 64],
  ["a batch near the target keeps the limit", 9, 64, 300, 64],
  ["a slow batch lowers the limit in proportion", 9, 64, 1200, 32],
  ["slowness leaves at least 16 KB", 9, 64, 60_000, 16],
  ["a slow batch never raises the limit", 9, 640, 1200, 64],
  ["the duration of one row counts as latency", 1, 40, 5000, 64],
  ["the duration of a small batch counts as latency", 9, 32, 5000, 64]
])("%s", (_, rows, kilobytes, tookMs, limit) => {
  const size = new BatchSize()
  size.recordDuration(rows, kilobytes * KB, tookMs)
  expect(size.maxBytes).toEqual(limit * KB)
})

it("batches grow to 8 MB despite a high latency", () => {
  const size = new BatchSize()
  size.recordDuration(1, 1, 2000)
  times(10, () => size.recordDuration(9, size.maxBytes, 2100))
  expect(size.maxBytes).toEqual(8 * KB * KB)
})

it.each([[64 * KB, 8 * KB], [KB * KB, 64 * KB], [2, 1]])(
  "a timeout of %i bytes leaves a limit of %i",
  (bytes, limit) => {
    const size = new BatchSize()
    size.recordTimeout(bytes)
    expect(size.maxBytes).toEqual(limit)
  }
)
