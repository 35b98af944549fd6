// Nightly only.
import { assert, describe, it } from "@effect/vitest"
import { LargeMap } from "../../src/protocol/table/largeMap.ts"

interface Item {
  readonly name: string
  readonly turn: number
}

/** Below, within and above the numbers at which the entries are divided. */
const SIZES = [10, 50_000, 52_000, 120_000]

describe("a large map", () => {
  it.each(SIZES)("has the same entries as a Map, while %i names come, change and go", (size) => {
    const map = new LargeMap<Item>(1)
    const usual = new Map<string, Item>()
    const compare = (): void => {
      assert.strictEqual(map.size, usual.size)
      assert.deepStrictEqual(Array.from(map.values(), ({ name }) => name).sort(), [...usual.keys()].sort())
      const expected = new Set(usual.values())
      assert.strictEqual(new Set(map.values()).size, expected.size)
      for (const item of map.values()) if (!expected.has(item)) assert.fail(`it has an old item of turn ${item.turn}`)
    }
    const set = (name: string, turn: number): void => {
      const item = { name, turn }
      map.set(item)
      usual.set(name, item)
    }
    const drop = (name: string): void => assert.strictEqual(map.delete(name), usual.delete(name))
    for (let turn = 0; turn < size; turn++) {
      set(`name ${turn}`, turn)
      if (turn % 7 === 0) set(`name ${turn >> 1}`, turn)
      if (turn % 11 === 0) drop(`name ${turn >> 2}`)
    }
    compare()
    for (let at = 0; at < size; at++) assert.strictEqual(map.get(`name ${at}`), usual.get(`name ${at}`))
    assert.isUndefined(map.get("another"))
    for (const name of usual.keys()) drop(name)
    compare()
    set("again", 0)
    compare()
  })

  it("keeps a value that is replaced while it is being divided, and has shrunk again", () => {
    const map = new LargeMap<Item>(1)
    for (let turn = 0; turn < 50_000; turn++) map.set({ name: `name ${turn}`, turn })
    for (let turn = 40_000; turn < 50_000; turn++) map.delete(`name ${turn}`)
    map.set({ name: "name 0", turn: -1 })
    for (let turn = 50_000; turn < 80_000; turn++) map.set({ name: `name ${turn}`, turn })
    assert.strictEqual(map.get("name 0")?.turn, -1)
  })

  it("yields all entries to an iteration during which it grows", () => {
    const map = new LargeMap<Item>(1)
    for (let turn = 0; turn < 49_000; turn++) map.set({ name: `name ${turn}`, turn })
    const seen: Array<number> = []
    let added = 49_000
    for (const { turn } of map.values()) {
      if (turn < 49_000) seen.push(turn)
      if (added < 90_000) map.set({ name: `name ${added}`, turn: added++ })
    }
    assert.deepStrictEqual(seen, Array.from({ length: 49_000 }, (_, turn) => turn))
    assert.strictEqual(map.size, added)
  })
})
