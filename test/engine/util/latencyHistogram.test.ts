import { expect, it } from "@effect/vitest"
import {
  addLatency,
  addSparse,
  makeLatencies,
  percentile,
  toSparse
} from "../../../src/util/pacing/latencyHistogram.ts"

it.each([0.001, 0.3, 1, 1.03, 77, 90_000])("a percentile of %d ms is wrong by at most 19 percent", (ms) => {
  const latencies = makeLatencies()
  addLatency(latencies, ms, 1)
  expect(Math.abs(percentile(latencies, 0.5)! / ms - 1)).toBeLessThan(0.19)
})

it("histograms add up, and count extreme durations in their outer buckets", () => {
  const latencies = makeLatencies()
  expect(percentile(latencies, 0.5)).toEqual(undefined)
  addLatency(latencies, 0, 3)
  addLatency(latencies, 1e9, 1)
  addSparse(latencies, toSparse(latencies))
  expect(toSparse(latencies)).toEqual([0, 6, 53, 2])
  expect([0.75, 0.76].map((fraction) => percentile(latencies, fraction)! > 1)).toEqual([false, true])
})
