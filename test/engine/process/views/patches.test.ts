// Patches between values of a view lead to the same JSON text, so also to the same order of keys.
import { assert, describe, it } from "@effect/vitest"
import { JsonPatch, type Schema } from "effect"
import { LatestValue } from "../../../../src/process/views/latestValue.ts"
import { patchBetween } from "../../../../src/process/views/patches.ts"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"

const KEYS = ["a", "b", "c", "d", "e", "f", "0", "7", "12", "07", "4294967295", "", "a/b", "~", "__proto__"]

const valueOf = (random: () => number, depth: number): Schema.Json => {
  const kind = depth === 0 ? 1 : random()
  if (kind < 0.15) return Array.from({ length: random() * 4 }, () => valueOf(random, depth - 1))
  if (kind > 0.8) return [null, 1, "x"][Math.floor(random() * 3)]!
  const keys = KEYS.filter(() => random() < 0.8)
  if (random() < 0.5) keys.push(...keys.splice(Math.floor(random() * keys.length), 1))
  return Object.fromEntries(keys.map((key) => [key, valueOf(random, depth - 1)]))
}

describe("a patch between two values of a view", () => {
  it("reproduces the new value, including its key order", () => {
    const random = seededRandom(1)
    for (let round = 0; round < 1000; round++) {
      const [before, after] = [valueOf(random, 1 + round % 2), valueOf(random, 1 + round % 2)]
      assert.strictEqual(JSON.stringify(JsonPatch.apply(patchBetween(before, after), before)), JSON.stringify(after))
    }
  })

  it("is short if keys are appended, removed, moved to the end, or numeric", () => {
    const before = { 1: 0, 9: 0, c: 0, a: 0, b: 0, z: 0 }
    const { c, ...rest } = before
    const afters = [before, { ...before, d: 1 }, rest, { ...before, 5: 1 }, { ...before, a: 1 }, { ...rest, c }]
    assert.deepStrictEqual(afters.map((after) => patchBetween(before, { ...after }).length), [0, 1, 1, 1, 1, 2])
  })

  it("is sent if only the order of keys has changed", () => {
    const latest = new LatestValue({ nowMs: () => 0, isJson: true })
    for (const value of [{ a: 1, b: 2 }, { b: 2, a: 1 }]) latest.set(value)
    assert.deepStrictEqual(Object.keys(latest.value!), ["b", "a"])
  })
})
