// The plans of a session expire by use and by age.
import { assert, it } from "@effect/vitest"
import { PlanExpiry } from "../../../adapters/postgres/planCaching.ts"

it.each([
  { ranMs: 499, ageMs: 9999, expires: false },
  { ranMs: 500, ageMs: 500, expires: true },
  { ranMs: 0, ageMs: 10_000, expires: true }
])("whether query plans expire after running for $ranMs ms within $ageMs ms: $expires", ({ ageMs, expires, ranMs }) => {
  const expiry = new PlanExpiry(0)
  expiry.addRunTime(ranMs)
  assert.deepStrictEqual([expiry.resetIfExpired(ageMs), expiry.resetIfExpired(ageMs)], [expires, false])
})
