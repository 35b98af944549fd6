// Nightly only.
// How soon the sides of a partition find each other after it has healed.
import { assert, describe, it } from "@effect/vitest"
import { EngineCluster, type EngineClusterOptions } from "../engineCluster.ts"
import { Stage, steerOnAllSides, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

/** Nodes that look for others by discovery, and at all of them, once an hour only. */
const clusterOf = (options: EngineClusterOptions = {}): EngineCluster<Things> =>
  new EngineCluster(thingsOf(new Stage(), { redistribution: "passive" }), {
    weather: { delay: { minMs: 1, maxMs: 3 } },
    ...options,
    settings: { redialInterval: "1 hour", ...options.settings }
  })

const six = ["a", "b", "c", "d", "e", "f"]

describe("after a partition", () => {
  it.each([1, 2, 3, 4, 5])(
    "that lasted a few seconds, all nodes immediately form one cluster again (seed %i)",
    async (seed) => {
      const cluster = clusterOf({ seed })
      await cluster.form(...six)
      await cluster.part(six.slice(0, 3), six.slice(3))
      cluster.world.network.heal()
      assert.isAtMost(await cluster.together(), 1000)
    },
    TIMEOUT_MS
  )

  it('nodes find each other sooner with the "local" preset, and later with the "wan" preset', async () => {
    const took = async (preset: "local" | "wan"): Promise<number> => {
      let sum = 0
      for (let seed = 1; seed <= 4; seed++) {
        const cluster = clusterOf({ seed, settings: { preset } })
        await cluster.form("a", "b")
        await cluster.part(["a"], ["b"])
        cluster.world.network.heal()
        sum += await cluster.together()
      }
      return sum
    }
    const [local, wan] = [await took("local"), await took("wan")]
    assert.isBelow(local, 4 * 250)
    assert.isBelow(local, wan)
    assert.isBelow(wan, 4 * 2100)
  }, TIMEOUT_MS)

  it.each([1, 2, 3])(
    "that lasted minutes, the first node that reaches the other side notifies all nodes (seed %i)",
    async (seed) => {
      const cluster = clusterOf({ seed })
      await cluster.form(...six)
      const [one, other] = [six.slice(0, 3), six.slice(3)]
      await cluster.part(one, other)
      await cluster.pass(600_000)
      // redials are half a minute apart by now
      cluster.world.network.heal()
      const isMet = (): boolean => one.some((a) => other.some((b) => cluster.status(a, b) === "alive"))
      assert.isAtMost(await cluster.until("two have met", isMet), 60_000)
      assert.isAtMost(await cluster.together(), 200)
    },
    TIMEOUT_MS
  )

  it("hanging connection attempts to nodes that stay unreachable don't delay the return of other nodes", async () => {
    const cluster = clusterOf()
    const away = Array.from({ length: 12 }, (_, i) => `x${10 + i}`)
    await cluster.form("a", "b", ...away)
    for (const id of away) cluster.world.hold(id, true)
    await cluster.until("they are dead", () => away.every((id) => cluster.status("a", id) === "dead"))
    await cluster.pass(5000)
    cluster.world.network.partition(["a"], ["b"])
    await cluster.until("a is alone", () => cluster.status("a", "b") === "dead" && cluster.status("b", "a") === "dead")
    cluster.world.network.heal()
    await cluster.until("a and b are together", () => cluster.isTogether(["a", "b"]), 2000)
  }, TIMEOUT_MS)

  it.each([15, 16, 23, 24])("seed %i: duplicate instances are merged before any process is moved", async (seed) => {
    const cluster = new EngineCluster<Things>(thingsOf(new Stage(), { placement: steerOnAllSides }), {
      seed,
      weather: { delay: { minMs: 5, maxMs: 9 } },
      settings: { redistributeAfter: "5 millis" }
    })
    await cluster.form("a", "b", "c")
    const names = Array.from({ length: 30 }, (_, i) => `n${10 + i}`)
    for (const name of names) await cluster.get("a", (things) => things.register(name, Thing, { start: 0 }))
    await cluster.part(["a", "b"], ["c"])
    await cluster.until(
      "both run all",
      () => cluster.running("a", "b").length === 30 && cluster.running("c").length === 30
    )
    cluster.world.network.heal()
    const hasAll = (id: string) => cluster.statuses(id).every((line) => line.endsWith("alive"))
    await cluster.until("all are connected", () => ["a", "b", "c"].every(hasAll))
    // a copy that moves can't take the other in: that waits for the next try
    await cluster.until("one copy of each is left", () => cluster.isAgreed() && cluster.running().length === 30, 30)
  }, TIMEOUT_MS)
})
