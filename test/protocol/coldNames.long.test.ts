// Nightly only.
// Cold storage returns names unchanged, and a replica that uses it behaves like one without.
import { assert, describe, it } from "@effect/vitest"
import type { NameEntry } from "../../src/protocol/rules/claims.ts"
import { type ColdName, ColdNames } from "../../src/protocol/table/coldNames.ts"
import { nameKey, parseKey } from "../../src/protocol/wire/entries.ts"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import { Replica } from "../../src/protocol/rules/replica.ts"
import { claim, entry, released, tombstone } from "./support.ts"

const BOOT = 1_797_000_000_000
const sections = [`${BOOT}/a`, `${BOOT + 7}/b`]
const nameOf = (at: number): string => at % 11 === 0 ? `größe-${at}-日本` : `thing:${at}`

/** A claim as registrations make it, with numbers as large as real ones. */
const plain = (below: (limit: number) => number): NameEntry => {
  const start = (BOOT + below(1e6)) * 1024
  return entry(claim(BOOT + below(1000), [`${below(1e6)}/${sections[below(2)]}`], {
    start,
    continuity: start + below(9),
    spec: { type: `T${below(3)}`, args: { from: below(9), text: "x".repeat(below(40)) }, restart: "transient" },
    metadata: below(4) === 0 ? { room: below(99) } : undefined,
    groups: below(6) === 0 ? ["group"] : []
  }))
}

const unusual: ReadonlyArray<NameEntry> = [
  entry(released(5, ["1/1/a"])),
  entry(claim(5, ["1/1/a"]), tombstone(4, ["2/1/a"])),
  entry(claim(5, ["1/1/a", "2/1/a"])),
  entry(claim(5, ["01/1/a"])),
  entry(claim(5, ["1/1/a"], { merged: ["1/1/b"] })),
  entry(claim(Number.MAX_SAFE_INTEGER, ["1/1/a"])),
  entry(claim(5, ["1/1/a"], { start: Number.MAX_SAFE_INTEGER })),
  entry(claim(5, ["1/1/a"], { spec: { type: "T", args: "x".repeat(5000), restart: "transient" } }))
]

describe("the compact in-memory storage of names", () => {
  it("returns each entry unchanged, through random histories with removals and compaction", () => {
    for (let seed = 1; seed <= 6; seed++) {
      const random = seededRandom(seed)
      const below = (limit: number): number => Math.floor(random() * limit)
      const cold = new ColdNames([seed, 1])
      const stored = new Map<string, ColdName>()
      const places = new Map<string, number>()
      for (let step = 1; step <= 8000; step++) {
        const name = nameOf(below(4000))
        const place = cold.find("Things", name)
        assert.strictEqual(place, places.get(name), `seed ${seed}, step ${step}: ${name}`)
        if (place === undefined) {
          const added = { section: sections[below(2)]!, sworm: "Things", name, version: step, entry: plain(below) }
          places.set(name, cold.add(added.section, "Things", name, step, added.entry)!)
          stored.set(name, added)
        } else {
          assert.deepStrictEqual(cold.read(place), stored.get(name))
          cold.remove(place)
          places.delete(name)
          stored.delete(name)
        }
        if (step % 500 === 0) cold.compact((_section, _version, place) => places.set(cold.read(place).name, place))
      }
      assert.strictEqual(cold.size, stored.size)
      const all = Array.from(cold.places(), (place) => cold.read(place).name)
      assert.deepStrictEqual(all.sort(), [...stored.keys()].sort())
    }
  })

  it("rejects entries that it couldn't return unchanged", () => {
    const cold = new ColdNames([1, 1])
    cold.add(sections[0]!, "Things", "first", 1, entry(claim(5, ["1/1/a"])))
    for (const one of unusual) assert.isUndefined(cold.add(sections[0]!, "Things", "second", 2, one))
    const good = entry(claim(5, ["1/1/a"]))
    for (const name of ["\ud800", "x".repeat(513)]) {
      assert.isUndefined(cold.add(sections[0]!, "Things", name, 2, good))
      assert.isUndefined(cold.find("Things", name))
    }
    assert.strictEqual(cold.size, 1)
  })

  it("is compacted in steps of 500 records, between which names are found and removed", () => {
    const cold = new ColdNames([1, 1])
    const names = Array.from({ length: 30_000 }, (_, at) => `name ${at}`)
    const places = names.map((name, at) => cold.add(sections[0]!, "Things", name, at + 1, entry(claim(5, ["1/1/a"])))!)
    const kept = new Set(names.filter((_, at) => at % 3 === 0))
    for (const [at, name] of names.entries()) if (!kept.has(name)) cold.remove(places[at]!)
    const moved: Array<number> = []
    for (let isMore = true; isMore;) {
      let count = 0
      isMore = cold.compact(() => count++)
      const name = names[3 * 400 * moved.push(count)]
      if (name !== undefined && kept.delete(name)) cold.remove(cold.find("Things", name)!)
    }
    assert.strictEqual(Math.max(...moved), 500)
    assert.isAbove(moved.length, 10)
    assert.deepStrictEqual(names.filter((name) => cold.find("Things", name) !== undefined), [...kept])
  })

  it("has room for new boots of nodes, however many there were", () => {
    const cold = new ColdNames([1, 1])
    for (let boot = 1; boot <= 70_000; boot++) {
      const place = cold.add(`${boot}/a`, "Things", "one", 1, entry(claim(5, ["1/1/a"])))
      if (place === undefined) return assert.fail(`no room for run ${boot}`)
      cold.remove(place)
      cold.compact(() => {})
    }
  })

  it("keeps equal names of two sworms apart", () => {
    const cold = new ColdNames([1, 1])
    const one = cold.add(sections[0]!, "One", "same", 1, entry(claim(5, ["1/1/a"])))
    assert.isUndefined(cold.find("Two", "same"))
    const two = cold.add(sections[0]!, "Two", "same", 2, entry(claim(6, ["1/1/a"])))
    assert.deepStrictEqual([cold.find("One", "same"), cold.find("Two", "same")], [one, two])
  })
})

describe("a registry replica with compact storage", () => {
  /** All readable data of a replica. */
  const said = (replica: Replica, names: ReadonlyArray<string>): unknown => ({
    deltas: replica.deltasFor(new Map(), Infinity),
    sizes: [...replica.sections()].map((id) => [id, replica.sizeOf(id)]),
    keys: [...replica.sections()].map((id) => [id, [...replica.keysOf(id)].sort()]),
    values: [...replica.sections()].map((id) =>
      names.map((name) => [replica.get(id, nameKey("Things", name)), replica.versionOf(id, nameKey("Things", name))])
    )
  })

  it("sends the same updates as a plain replica, in random histories", () => {
    let writtenCold = 0
    for (let seed = 1; seed <= 40; seed++) {
      const random = seededRandom(seed)
      const below = (limit: number): number => Math.floor(random() * limit)
      const names = Array.from({ length: 40 }, (_, at) => nameOf(at))
      const changes: [Array<unknown>, Array<unknown>] = [[], []]
      const [usual, cooling] = changes.map((told) =>
        new Replica(`${BOOT}/own`, (section, key, before, after) => {
          told.push([section, key, before, after])
          // as the directory does
          const parsed = parseKey(key)
          if (parsed?._tag === "Name") cooling!.thaw(parsed.sworm, parsed.name)
        })
      ) as [Replica, Replica]
      const others = sections.map((id) => new Replica(id, () => {}))
      for (let step = 0; step < 150; step++) {
        const name = names[below(names.length)]!
        const value = below(5) === 0 ? undefined : below(6) === 0 ? unusual[below(4)]! : plain(below)
        const at = below(3)
        const writer = others[at]
        if (writer === undefined) {
          const key = nameKey("Things", name)
          const isNew = value !== undefined && [...usual.sections()].every((id) => usual.get(id, key) === undefined)
          const version = isNew ? cooling.writeCold("Things", name, value) : undefined
          if (version !== undefined) {
            writtenCold++
            changes[1].push([cooling.own, key, undefined, value])
          }
          assert.strictEqual(usual.write(key, value), version ?? cooling.write(key, value))
        } else {
          writer.write(nameKey("Things", name), value)
          const from = usual.version(writer.own)
          if (below(3) > 0) {
            const [delta] = writer.deltasFor(new Map([[writer.own, from]]), Infinity)
            for (const one of [usual, cooling]) assert.isTrue(one.apply(delta!))
          }
        }
        // a name that one section alone has may rest, as the directory sees to it
        const resting = names[below(names.length)]!
        const holders = [...usual.sections()].filter((id) => usual.get(id, nameKey("Things", resting)) !== undefined)
        if (holders.length === 1) cooling.cool(holders[0]!, "Things", resting)
        if (step % 40 === 39) cooling.compactCold()
        if (step === 90) { for (const one of [usual, cooling]) one.renew(`${BOOT + 9}/own`) }
        if (step === 120) {
          for (const one of [usual, cooling]) {
            one.bury(sections[0]!)
            one.exhume(sections[0]!)
          }
        }
      }
      const sorted = (all: Array<unknown>): Array<unknown> => all.map((one) => JSON.stringify(one)).sort()
      assert.deepStrictEqual(sorted(changes[1]), sorted(changes[0]), `seed ${seed}`)
      assert.deepStrictEqual(said(cooling, names), said(usual, names), `seed ${seed}`)
    }
    assert.isAbove(writtenCold, 100)
  })

  it("discards a large section in steps, and reports each entry once", () => {
    const writer = new Replica(sections[0]!, () => {})
    const names = Array.from({ length: 3500 }, (_, at) => `thing-${at}`)
    for (const name of names) writer.write(nameKey("Things", name), entry(claim(5, ["1/1/a"])))
    const deltas = writer.deltasFor(new Map(), Infinity)
    const dropped: Array<string> = []
    const copy: Replica = new Replica(`${BOOT}/own`, (_section, key, _before, after) => {
      const parsed = parseKey(key)
      if (parsed?._tag === "Name") copy.thaw(parsed.sworm, parsed.name)
      if (after === undefined) dropped.push(key)
    })
    const receive = (): void => {
      for (const delta of deltas) assert.isTrue(copy.apply(delta))
      // most of them rest
      for (const name of names.slice(500)) assert.isTrue(copy.cool(sections[0]!, "Things", name))
    }
    const keys = names.map((name) => nameKey("Things", name)).sort()
    receive()
    copy.bury(sections[0]!)
    assert.lengthOf(dropped, 1000)
    assert.strictEqual(copy.version(sections[0]!), 0)
    // one that is read for a change in between is told, too
    assert.isDefined(copy.thaw("Things", names[3000]!))
    for (let told = 1000; copy.runCleanupBatch(); told += 1000) assert.lengthOf(dropped, told + 1000)
    assert.deepStrictEqual([...dropped].sort(), keys)
    assert.strictEqual(copy.coldSize, 0)

    // a section that comes back while it is discarded
    copy.exhume(sections[0]!)
    receive()
    dropped.length = 0
    copy.bury(sections[0]!)
    copy.exhume(sections[0]!)
    for (const delta of deltas) assert.isTrue(copy.apply(delta))
    assert.deepStrictEqual([...dropped].sort(), keys)
    assert.isFalse(copy.runCleanupBatch())
    assert.strictEqual(copy.sizeOf(sections[0]!).keys, names.length)
  })
})
