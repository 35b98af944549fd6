import { assert, it } from "@effect/vitest"
import { BloomFilter } from "../../../../src/node/directory/bloomFilter.ts"
import { NameSlot } from "../../../../src/node/directory/nameSlot.ts"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { SwormNames } from "../../../../src/node/directory/swormNames.ts"

it("a Bloom filter of names matches every added name, and almost no other", () => {
  const random = seededRandom(1)
  const texts = ["", "é", "日本", "a/b", "thing:"]
  const nameOf = (at: number): string =>
    `${texts[Math.floor(random() * texts.length)]}${at}-${Math.floor(random() * 1e9)}`
  const names = Array.from({ length: 50_000 }, (_, at) => nameOf(at))
  const filter = new BloomFilter(names.slice(0, 10_000))
  for (const name of names.slice(10_000)) filter.add(name)
  const has = (name: string): boolean => {
    const bytes = new TextEncoder().encode(`before${name}after`)
    return filter.mayHave(bytes, 6, bytes.length - 5)
  }
  assert.isTrue(names.every(has))
  assert.isFalse(filter.isFull)
  const others = Array.from({ length: 20_000 }, (_, at) => `name-${at}`)
  assert.isBelow(others.filter(has).length, 1000)
})

it("look-ups in a registry that expects a million names stay correct while names are added and removed", () => {
  const sworm = new SwormNames("Things")
  const slots = Array.from({ length: 3000 }, (_, at) => new NameSlot("Things", `größe ${at}`))
  for (const [at, slot] of slots.entries()) {
    if (at === 100) sworm.countColdArrivals("1/a", 1e6)
    assert.isUndefined(sworm.slot(slot.name))
    sworm.add(slot)
    assert.strictEqual(sworm.slot(slot.name), slot)
    if (at % 2 === 1) sworm.slots.delete(slot.name)
  }
  for (const [at, slot] of slots.entries()) assert.strictEqual(sworm.slot(slot.name), at % 2 === 0 ? slot : undefined)
})
