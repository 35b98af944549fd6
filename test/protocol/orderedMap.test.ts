import { assert, describe, it } from "@effect/vitest"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import { OrderedMap } from "../../src/protocol/table/orderedMap.ts"

describe("an ordered map", () => {
  it("has the entries of a Map in the same order, through random histories", () => {
    for (let seed = 1; seed <= 50; seed++) {
      const random = seededRandom(seed)
      const maxSize = seed % 2 === 0 ? 5 : Infinity
      const map = maxSize === 5 ? new OrderedMap<string, number>(maxSize) : OrderedMap.large<number>(seed)
      const usual = new Map<string, number>()
      for (let turn = 0; turn < 200; turn++) {
        const key = `key ${Math.floor(random() * 12)}`
        if (random() < 0.02) { for (const one of [map, usual]) one.clear() }
        else if (random() < 0.4) { for (const one of [map, usual]) one.delete(key) }
        else {
          assert.strictEqual(map.set(key, turn), !usual.delete(key))
          if (usual.set(key, turn).size > maxSize) usual.delete([...usual.keys()][0]!)
        }
        assert.deepStrictEqual([...map.values()], [...usual.values()], `seed ${seed}`)
        assert.deepStrictEqual(map.oldest, [...usual][0])
        assert.deepStrictEqual([map.size, map.has(key), map.get(key)], [usual.size, usual.has(key), usual.get(key)])
      }
    }
  })

  it("skips entries that are deleted during an iteration, and continues after them", () => {
    const map = new OrderedMap<string, number>()
    for (let at = 0; at < 7; at++) map.set(`${at}`, at)
    const seen: Array<number> = []
    for (const at of map.values()) {
      seen.push(at)
      if (at === 1) { for (const key of ["1", "2", "3"]) map.delete(key) }
      if (at === 5) map.clear()
    }
    assert.deepStrictEqual(seen, [0, 1, 4, 5])
  })
})
