// How soon the sides of a partition find each other after it has healed.
import { assert, describe, it } from "@effect/vitest"
import { Town, type TownOptions } from "../../testCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../../support.ts"

/** Nodes that look for others by discovery, and at all of them, once an hour only. */
const townOf = (options: TownOptions = {}): Town<Things> =>
  new Town(thingsOf(new Stage(), { redistribution: "passive" }), {
    weather: { delay: { minMs: 1, maxMs: 3 } },
    ...options,
    settings: { redialInterval: "1 hour", ...options.settings }
  })

const six = ["a", "b", "c", "d", "e", "f"]

describe("after a partition", () => {
  it.each([1, 2, 3, 4, 5])("seed %i: a few seconds long, all nodes are one cluster at once", async (seed) => {
    const town = townOf({ seed })
    await town.form(...six)
    await town.part(six.slice(0, 3), six.slice(3))
    town.world.network.heal()
    assert.isAtMost(await town.together(), 1000)
  }, TIMEOUT_MS)

  it('presets: nodes find each other sooner with "local", and later with "wan"', async () => {
    const took = async (preset: "local" | "wan"): Promise<number> => {
      let sum = 0
      for (let seed = 1; seed <= 4; seed++) {
        const town = townOf({ seed, settings: { preset } })
        await town.form("a", "b")
        await town.part(["a"], ["b"])
        town.world.network.heal()
        sum += await town.together()
      }
      return sum
    }
    const [local, wan] = [await took("local"), await took("wan")]
    assert.isBelow(local, 4 * 250)
    assert.isBelow(local, wan)
    assert.isBelow(wan, 4 * 2100)
  }, TIMEOUT_MS)

  it.each([1, 2, 3])(
    "seed %i: minutes long, the first node that meets one of the other side tells all",
    async (seed) => {
      const town = townOf({ seed })
      await town.form(...six)
      const [one, other] = [six.slice(0, 3), six.slice(3)]
      await town.part(one, other)
      await town.pass(600_000)
      // redials are half a minute apart by now
      town.world.network.heal()
      const isMet = (): boolean => one.some((a) => other.some((b) => town.status(a, b) === "alive"))
      assert.isAtMost(await town.until("two have met", isMet), 60_000)
      assert.isAtMost(await town.together(), 200)
    },
    TIMEOUT_MS
  )

  it("nodes that stay away, and let dials hang, don't delay the return of others", async () => {
    const town = townOf()
    const away = Array.from({ length: 12 }, (_, i) => `x${10 + i}`)
    await town.form("a", "b", ...away)
    for (const id of away) town.world.hold(id, true)
    await town.until("they are dead", () => away.every((id) => town.status("a", id) === "dead"))
    await town.pass(5000)
    town.world.network.partition(["a"], ["b"])
    await town.until("a is alone", () => town.status("a", "b") === "dead" && town.status("b", "a") === "dead")
    town.world.network.heal()
    await town.until("a and b are together", () => town.isTogether(["a", "b"]), 2000)
  }, TIMEOUT_MS)

  it.each([15, 16, 23, 24])("seed %i: superfluous copies are merged before any process is moved", async (seed) => {
    const town = new Town<Things>(thingsOf(new Stage()), {
      seed,
      weather: { delay: { minMs: 5, maxMs: 9 } },
      settings: { redistributeAfter: "5 millis" }
    })
    await town.form("a", "b", "c")
    const names = Array.from({ length: 30 }, (_, i) => `n${10 + i}`)
    for (const name of names) await town.get("a", (things) => things.register(name, Thing, { start: 0 }))
    await town.part(["a", "b"], ["c"])
    await town.until("both run all", () => town.running("a", "b").length === 30 && town.running("c").length === 30)
    town.world.network.heal()
    const hasAll = (id: string) => town.statuses(id).every((line) => line.endsWith("alive"))
    await town.until("all are connected", () => ["a", "b", "c"].every(hasAll))
    // a copy that moves can't take the other in: that waits for the next try
    await town.until("one copy of each is left", () => town.isAgreed() && town.running().length === 30, 30)
  }, TIMEOUT_MS)
})
