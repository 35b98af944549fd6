import { expect, it } from "@effect/vitest"
import { ReadAhead } from "../../../src/util/concurrency/readAhead.ts"
import { times } from "../../support/stubs.ts"

it.each([[999, "value"], [1000, undefined]])(
  "after %i ms, the first take returns %s, and the second nothing",
  (ageMs, value) => {
    let nowMs = 50
    const cache = new ReadAhead<string>(() => nowMs)
    cache.put("s", "a", "value")
    nowMs += ageMs
    expect(cache.has("s", "a")).toEqual(value !== undefined)
    expect(["other", "s", "s"].map((sworm) => cache.take(sworm, "a"))).toEqual([undefined, value, undefined])
  }
)

it("the cache keeps the latest 4096 results", () => {
  const cache = new ReadAhead<number>(() => 0)
  times(4097, (index) => cache.put("s", `${index}`, index))
  expect([cache.take("s", "0"), cache.take("s", "1")]).toEqual([undefined, 1])
})
