import { assert, describe, it } from "@effect/vitest"
import { type HasName, nameHash, NameMap } from "../../src/protocol/table/nameMap.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"

const SEED = 7

/** Pairs of names with the same hash, found by trying. */
const colliding = (pairs: number): Array<string> => {
  const random = seededRandom(1)
  const seen = new Map<number, string>()
  const names: Array<string> = []
  while (names.length < 2 * pairs) {
    const name = random().toString(36)
    const hash = nameHash(SEED, name)
    const other = seen.get(hash)
    if (other !== undefined && other !== name) names.push(other, name)
    seen.set(hash, name)
  }
  return names
}

describe("a map of names", () => {
  const names = [...colliding(3), "", "one", "größe", "0"]

  it("has the entries of a Map in the same order, through random histories of names whose hashes collide", () => {
    for (let seed = 1; seed <= 50; seed++) {
      const random = seededRandom(seed)
      const map = new NameMap<HasName & { readonly turn: number }>(SEED)
      const usual = new Map<string, HasName & { readonly turn: number }>()
      for (let turn = 0; turn < 150; turn++) {
        const name = names[Math.floor(random() * names.length)]!
        if (random() < 0.45) assert.strictEqual(map.delete(name), usual.delete(name))
        else map.set(usual.set(name, { name, turn }).get(name)!)
        assert.deepStrictEqual([map.size, ...map.values()], [usual.size, ...usual.values()], `seed ${seed}`)
        for (const one of names) assert.strictEqual(map.get(one), usual.get(one), `seed ${seed}`)
      }
    }
  })

  it("gives colliding names different hashes with another seed", () => {
    assert.strictEqual(new Set(names.map((name) => nameHash(SEED, name))).size, names.length - 3)
    assert.strictEqual(new Set(names.map((name) => nameHash(SEED + 1, name))).size, names.length)
  })
})
