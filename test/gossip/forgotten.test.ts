// [H24] Sides of a partition that lasted longer than nodes are remembered find each other again (PROTOCOL R11).
import { assert, describe, it } from "@effect/vitest"
import { seededRandom } from "../../src/protocol/rules/random.ts"
import { Roster } from "../../adapters/gossip/swim/roster.ts"
import type { SwimConfig } from "../../adapters/gossip/swim/swim.ts"
import { Village } from "./swimCluster.ts"

const config: SwimConfig = {
  probeIntervalMs: 500,
  probeTimeoutMs: 300,
  indirectProbes: 3,
  suspicionMaxMs: 2000,
  suspicionMinMs: 1000,
  retransmit: 4,
  forgetAfterMs: 60_000
}

const seeds = Array.from({ length: 20 }, (_, at) => at + 1)

const seesAll = (village: Village): void => {
  const all = [...village.swims.keys()].join("")
  assert.deepStrictEqual(village.seen(), [...all].map(() => all))
}

/** Checks that all nodes see each other, know that the others do, and wait for no other member. */
const isOne = (village: Village): void => {
  seesAll(village)
  for (const swim of village.swims.values()) assert.sameMembers(swim.roster.awaited(), [...village.swims.keys()])
}

describe("a split that lasts longer than dead nodes are remembered", () => {
  it.each(seeds)("heals: all nodes of the smaller side rejoin, and no others (seed %i)", (seed) => {
    const village = new Village(["a", "b", "x", "y", "z"], config, seed)
    village.run(30_000)
    isOne(village)
    village.part(["a", "b"], ["x", "y", "z"])
    village.run(80_000)
    assert.deepStrictEqual(village.seen(), ["ab", "ab", "xyz", "xyz", "xyz"])
    assert.strictEqual(village.swims.get("a")!.members.size, 2)
    village.heal()
    village.run(30_000)
    isOne(village)
    assert.sameMembers([...new Set(village.returned)], ["a", "b"])
  })
})

describe("a split in which one side has forgotten the other early", () => {
  it("keeps tombstones until all nodes know of the eviction", () => {
    const village = new Village(["a", "b", "c", "x"], config, 1)
    village.run(30_000)
    village.part(["x"])
    village.run(30_000)
    assert.strictEqual(village.forgetLongestDead("a"), "x")
    const { roster } = village.swims.get("a")!
    assert.sameMembers(roster.awaited(), ["a", "b", "c", "x"])
    village.run(10_000)
    assert.sameMembers(roster.awaited(), ["a", "b", "c"])
  })

  it.each(seeds)("makes only the smaller side rejoin (seed %i)", (seed) => {
    const village = new Village(["a", "b", "x", "y", "z"], config, seed)
    village.run(30_000)
    village.part(["a", "b"], ["x", "y", "z"])
    village.run(10_000)
    assert.isUndefined(village.forgetLongestDead("x"), "not yet")
    village.run(20_000)
    assert.isUndefined(village.forgetLongestDead("a"), "it is the smaller side")
    while (village.forgetLongestDead("x") !== undefined) village.run(1000)
    village.heal()
    village.run(30_000)
    isOne(village)
    assert.sameMembers([...new Set(village.returned)], ["a", "b"])
  })

  it.each(seeds)("makes a single node rejoin when it meets any of the others (seed %i)", (seed) => {
    const village = new Village(["a", "b", "c", "x"], config, seed)
    village.run(30_000)
    village.part(["x"])
    village.run(30_000)
    assert.strictEqual(village.forgetLongestDead("a"), "x")
    village.run(5000)
    assert.strictEqual(village.swims.get("c")!.members.get("x")!.forgotten, true)
    village.part(["x", "c"], ["a", "b"])
    village.run(10_000)
    assert.deepStrictEqual(village.returned, ["x"])
    village.heal()
    village.run(30_000)
    isOne(village)
    assert.deepStrictEqual(village.returned, ["x"])
  })

  it.each(seeds)("makes two nodes rejoin that only a third one connects (seed %i)", (seed) => {
    const village = new Village(["a", "b", "c"], config, seed)
    village.run(30_000)
    village.part(["a"], ["b"], ["c"])
    village.run(30_000)
    while (village.forgetLongestDead("a") !== undefined) village.run(1000)
    while (village.forgetLongestDead("c") !== undefined) village.run(1000)
    village.heal()
    village.cut("a", "c")
    village.run(60_000)
    seesAll(village)
    assert.notInclude(village.returned, "a")
  })

  it.each(seeds)("makes only a node rejoin whose own data is old (seed %i)", (seed) => {
    const village = new Village(["a", "b", "c", "w", "z"], config, seed)
    village.run(30_000)
    village.part(["w"])
    village.run(30_000)
    village.part(["w"], ["z"])
    village.run(10_000)
    village.part(["z"])
    village.run(25_000)
    assert.isUndefined(village.swims.get("z")!.members.get("w"), "z has forgotten w, which is back with the others")
    assert.strictEqual(village.swims.get("a")!.members.get("z")!.forgotten, undefined, "z has not been away for long")
    village.heal()
    village.run(30_000)
    isOne(village)
    assert.deepStrictEqual(village.returned, ["z"])
  })

  it("repeated at random leaves one cluster in the end, and always some node to learn from", () => {
    for (let seed = 1; seed <= 60; seed++) {
      const random = seededRandom(seed)
      const ids = ["a", "b", "c", "d", "e"].slice(0, 2 + Math.floor(random() * 4))
      const village = new Village(ids, config, seed)
      village.run(30_000)
      for (let round = 0; round < 3; round++) {
        const sides: Array<Array<string>> = [[], [], []]
        for (const id of ids) sides[Math.floor(random() * 3)]!.push(id)
        village.part(...sides)
        for (let i = 0; i < 4; i++) {
          village.run(random() * 15_000)
          village.forgetLongestDead(ids[Math.floor(random() * ids.length)]!)
        }
        if (random() < 0.7) village.heal()
        village.run(random() * 10_000)
      }
      village.heal()
      village.run(60_000)
      isOne(village)
      assert.isFalse(village.isLost, `seed ${seed}`)
    }
  })
})

it("a node that has rejoined is accepted when it says so, or when it knows the same of all members", () => {
  const alive = { boot: 1, incarnation: 0, status: "alive", address: "", synced: true, labels: {} } as const
  for (const says of ["so", "the same"]) {
    const roster = new Roster({ ...alive, id: "a" }, 60_000, () => [])
    const anew = { ...alive, id: "x", life: 1 }
    roster.apply({ ...alive, id: "x" }, 0)
    assert.isTrue(roster.isAccepted("x"))
    roster.apply(anew, 0)
    assert.isFalse(roster.isAccepted("x"), "heard of it from another")
    if (says === "so") roster.recordLife(anew)
    else roster.recordAgreement("x")
    assert.isTrue(roster.isAccepted("x"))
  }
})
