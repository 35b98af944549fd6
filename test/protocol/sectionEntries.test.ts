// A section finds names by sworm and name, and everything else by its key: to callers both are one map.
import { assert, describe, it } from "@effect/vitest"
import { closingKey, nameKey, swormKey } from "../../src/protocol/wire/entries.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import { SectionEntries } from "../../src/protocol/table/sectionEntries.ts"

const KINDS = [nameKey, closingKey, (sworm: string): string => swormKey(sworm)]

describe("the entries of a registry section", () => {
  it("match a plain map, through random histories of names, other keys and several sworms", () => {
    for (let seed = 1; seed <= 5; seed++) {
      const random = seededRandom(seed)
      const below = (limit: number): number => Math.floor(random() * limit)
      const entries = new SectionEntries(1)
      const plain = new Map<string, readonly [version: number, value: unknown]>()
      for (let version = 1; version <= 3000; version++) {
        const key = KINDS[below(KINDS.length)]!(`Sworm${below(3)}`, `name ${below(200)}`)
        const before = plain.get(key)
        assert.deepStrictEqual(entries.get(key)?.value, before?.[1], `seed ${seed}, version ${version}: ${key}`)
        if (below(4) === 0) {
          entries.delete(key)
          plain.delete(key)
        } else {
          const value = below(5) === 0 ? undefined : { version }
          assert.strictEqual(entries.set(key, version, value).before?.version, before?.[0])
          plain.set(key, [version, value])
        }
        assert.strictEqual(entries.size, plain.size)
      }
      const found = Array.from(entries, ({ key, value, version }) => [key, [version, value]] as const)
      assert.deepStrictEqual(new Map(found), plain)
      assert.lengthOf(found, plain.size)
    }
  })
})
