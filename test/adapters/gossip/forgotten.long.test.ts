// Nightly only.
// [H24] Sides of a partition that lasted longer than nodes are remembered find each other again (PROTOCOL R11).
import { assert, describe, it } from "@effect/vitest"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { Roster } from "../../../adapters/gossip/swim/roster.ts"
import type { SwimConfig } from "../../../adapters/gossip/swim/swim.ts"
import { SwimCluster } from "./swimCluster.ts"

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

const seesAll = (cluster: SwimCluster): void => {
  const all = [...cluster.swims.keys()].join("")
  assert.deepStrictEqual(cluster.seen(), [...all].map(() => all))
}

/** Checks that all nodes see each other, know that the others do, and wait for no other member. */
const isOne = (cluster: SwimCluster): void => {
  seesAll(cluster)
  for (const swim of cluster.swims.values()) assert.sameMembers(swim.roster.retainedIds(), [...cluster.swims.keys()])
}

describe("a network partition that lasts longer than forgetAfter", () => {
  it.each(seeds)("heals: all nodes of the smaller side rejoin, and no others (seed %i)", (seed) => {
    const cluster = new SwimCluster(["a", "b", "x", "y", "z"], config, seed)
    cluster.run(30_000)
    isOne(cluster)
    cluster.part(["a", "b"], ["x", "y", "z"])
    cluster.run(80_000)
    assert.deepStrictEqual(cluster.seen(), ["ab", "ab", "xyz", "xyz", "xyz"])
    assert.strictEqual(cluster.swims.get("a")!.members.size, 2)
    cluster.heal()
    cluster.run(30_000)
    isOne(cluster)
    assert.sameMembers([...new Set(cluster.returned)], ["a", "b"])
  })
})

describe("a network partition in which one side evicts the other early", () => {
  it("keeps tombstones until all nodes know of the eviction", () => {
    const cluster = new SwimCluster(["a", "b", "c", "x"], config, 1)
    cluster.run(30_000)
    cluster.part(["x"])
    cluster.run(30_000)
    assert.strictEqual(cluster.forgetLongestDead("a"), "x")
    const { roster } = cluster.swims.get("a")!
    assert.sameMembers(roster.retainedIds(), ["a", "b", "c", "x"])
    cluster.run(10_000)
    assert.sameMembers(roster.retainedIds(), ["a", "b", "c"])
  })

  it.each(seeds)("makes only the smaller side rejoin (seed %i)", (seed) => {
    const cluster = new SwimCluster(["a", "b", "x", "y", "z"], config, seed)
    cluster.run(30_000)
    cluster.part(["a", "b"], ["x", "y", "z"])
    cluster.run(10_000)
    assert.isUndefined(cluster.forgetLongestDead("x"), "not yet")
    cluster.run(20_000)
    assert.isUndefined(cluster.forgetLongestDead("a"), "it is the smaller side")
    while (cluster.forgetLongestDead("x") !== undefined) cluster.run(1000)
    cluster.heal()
    cluster.run(30_000)
    isOne(cluster)
    assert.sameMembers([...new Set(cluster.returned)], ["a", "b"])
  })

  it.each(seeds)("makes a single node rejoin when it meets any of the others (seed %i)", (seed) => {
    const cluster = new SwimCluster(["a", "b", "c", "x"], config, seed)
    cluster.run(30_000)
    cluster.part(["x"])
    cluster.run(30_000)
    assert.strictEqual(cluster.forgetLongestDead("a"), "x")
    cluster.run(5000)
    assert.strictEqual(cluster.swims.get("c")!.members.get("x")!.forgotten, true)
    cluster.part(["x", "c"], ["a", "b"])
    cluster.run(10_000)
    assert.deepStrictEqual(cluster.returned, ["x"])
    cluster.heal()
    cluster.run(30_000)
    isOne(cluster)
    assert.deepStrictEqual(cluster.returned, ["x"])
  })

  it.each(seeds)(
    "heals even if only a third node connects two nodes that have evicted each other (seed %i)",
    (seed) => {
      const cluster = new SwimCluster(["a", "b", "c"], config, seed)
      cluster.run(30_000)
      cluster.part(["a"], ["b"], ["c"])
      cluster.run(30_000)
      while (cluster.forgetLongestDead("a") !== undefined) cluster.run(1000)
      while (cluster.forgetLongestDead("c") !== undefined) cluster.run(1000)
      cluster.heal()
      cluster.cut("a", "c")
      cluster.run(60_000)
      seesAll(cluster)
      assert.notInclude(cluster.returned, "a")
    }
  )

  it.each(seeds)("makes a node rejoin only if its own data is outdated (seed %i)", (seed) => {
    const cluster = new SwimCluster(["a", "b", "c", "w", "z"], config, seed)
    cluster.run(30_000)
    cluster.part(["w"])
    cluster.run(30_000)
    cluster.part(["w"], ["z"])
    cluster.run(10_000)
    cluster.part(["z"])
    cluster.run(25_000)
    assert.isUndefined(cluster.swims.get("z")!.members.get("w"), "z has forgotten w, which is back with the others")
    assert.strictEqual(cluster.swims.get("a")!.members.get("z")!.forgotten, undefined, "z has not been away for long")
    cluster.heal()
    cluster.run(30_000)
    isOne(cluster)
    assert.deepStrictEqual(cluster.returned, ["z"])
  })

  it("ends in one cluster if it recurs at random, and always leaves a node to sync from", () => {
    for (let seed = 1; seed <= 60; seed++) {
      const random = seededRandom(seed)
      const ids = ["a", "b", "c", "d", "e"].slice(0, 2 + Math.floor(random() * 4))
      const cluster = new SwimCluster(ids, config, seed)
      cluster.run(30_000)
      for (let round = 0; round < 3; round++) {
        const sides: Array<Array<string>> = [[], [], []]
        for (const id of ids) sides[Math.floor(random() * 3)]!.push(id)
        cluster.part(...sides)
        for (let i = 0; i < 4; i++) {
          cluster.run(random() * 15_000)
          cluster.forgetLongestDead(ids[Math.floor(random() * ids.length)]!)
        }
        if (random() < 0.7) cluster.heal()
        cluster.run(random() * 10_000)
      }
      cluster.heal()
      cluster.run(60_000)
      isOne(cluster)
      assert.isFalse(cluster.isLost, `seed ${seed}`)
    }
  })
})

it("a rejoined node is accepted once it reports the rejoin itself, or has the same member list", () => {
  const alive = { boot: 1, incarnation: 0, status: "alive", address: "", synced: true, labels: {} } as const
  for (const says of ["so", "the same"]) {
    const roster = new Roster({ ...alive, id: "a" }, 60_000, () => [])
    const anew = { ...alive, id: "x", life: 1 }
    roster.apply({ ...alive, id: "x" }, 0)
    assert.isTrue(roster.isAccepted("x"))
    roster.apply(anew, 0)
    assert.isFalse(roster.isAccepted("x"), "heard of it from another")
    if (says === "so") roster.recordRejoinCount(anew)
    else roster.recordAgreement("x")
    assert.isTrue(roster.isAccepted("x"))
  }
})
