import { expect, it } from "@effect/vitest"
import { Headers } from "effect/http"
import { ClientRateLimits, type RateLimitOptions, TokenBuckets } from "../../../adapters/web/rateLimits.ts"

it.each([
  { perSecond: 2, timesMs: [0, 0, 0, 499, 500, 500], admittedMs: [0, 0, 500] },
  { perSecond: 2, timesMs: [0, 9000, 9000, 9000], admittedMs: [0, 9000, 9000] },
  { perSecond: 0.5, timesMs: [0, 0, 1999, 2000], admittedMs: [0, 2000] },
  { perSecond: Infinity, timesMs: [0, 0, 0], admittedMs: [0, 0, 0] }
])("A rate of $perSecond admits $admittedMs of $timesMs", ({ admittedMs, perSecond, timesMs }) => {
  const buckets = new TokenBuckets(perSecond)
  expect(timesMs.filter((atMs) => buckets.take("a", atMs))).toEqual(admittedMs)
})

it.each<[string, boolean, RateLimitOptions["key"]]>([
  ["no key", false, undefined],
  ["the same key", true, () => ""],
  ["long keys that differ at the end", false, ({ user }) => "x".repeat(200) + user],
  ["keys that aren't strings", true, () => ({}) as never]
])("Two connections with %s share a limit: %s", (_, isShared, key) => {
  const limits = new ClientRateLimits({ perSecond: 1, key }, () => {})
  const isRejected = (id: number) => limits.count("calls", id, Headers.fromInput({ user: `${id}` }), 0) !== undefined
  expect([1, 2].map(isRejected)).toEqual([false, isShared])
})
