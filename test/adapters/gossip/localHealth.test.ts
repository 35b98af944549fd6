import { expect, it } from "@effect/vitest"
import { LocalHealth } from "../../../adapters/gossip/swim/localHealth.ts"

it("the factor of the timeouts stays between 1 and 9", () => {
  const health = new LocalHealth()
  for (const [delta, factor] of [[-1, 1], [2, 3], [20, 9], [-1, 8]] as const) {
    health.adjust(delta)
    expect(health.factor).toEqual(factor)
  }
})

it("a tick is late after twice its interval, except after a deliberate pause", () => {
  const health = new LocalHealth()
  expect([1000, 1200, 1401, 1501].map((nowMs) => health.lag(nowMs, 100))).toEqual([0, 0, 201, 0])
  health.resume()
  expect([health.lag(9000, 100), health.factor]).toEqual([0, 2])
})
