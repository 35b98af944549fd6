// Nightly only.
// Which side of a split continues, and that both never run a name at once. [H20]
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Placement } from "@sworm/sworm"
import { EngineCluster } from "../../engineCluster.ts"
import { Stage, steer, Thing, thingsOf, TIMEOUT_MS } from "../../support.ts"

const ids = ["a", "b", "c", "d", "e"]
const names = ids.map((id) => `one@${id}`)

/** All five host one name each, then the cluster falls apart. */
const parted = async (
  placement: Placement.Placement,
  sides: ReadonlyArray<ReadonlyArray<string>>,
  stage = new Stage()
) => {
  const cluster = new EngineCluster(thingsOf(stage, { placement }), { seed: 5 })
  // starts the nodes in order, so that a is the oldest
  for (const id of ids) {
    cluster.start(id)
    await cluster.until(`${id} is one of them`, () => cluster.isTogether())
  }
  for (const name of names) await cluster.get("a", (things) => things.register(name, Thing, { start: 1 }))
  await cluster.until("each runs one", () => ids.every((id) => cluster.running(id).length === 1))
  for (const [at, side] of sides.entries()) cluster.world.network.partition(side, sides.slice(at + 1).flat())
  return cluster
}

const policies: ReadonlyArray<
  readonly [
    what: string,
    placement: Placement.Placement,
    sides: ReadonlyArray<ReadonlyArray<string>>,
    goesOn: ReadonlyArray<string>
  ]
> = [
  ["quorum(3), sides of 3 and 2", Placement.quorum(3, steer), [["a", "b", "c"], ["d", "e"]], ["a", "b", "c"]],
  ["quorum(3), sides of 2, 2 and 1", Placement.quorum(3, steer), [["a", "b"], ["c", "d"], ["e"]], []],
  ["keepMajority, sides of 2 and 3", Placement.keepMajority(steer), [["a", "b"], ["c", "d", "e"]], ["c", "d", "e"]],
  ["keepMajority, sides of 2, 2 and 1", Placement.keepMajority(steer), [["a", "b"], ["c", "d"], ["e"]], []],
  ["keepOldest, sides of 2 and 3", Placement.keepOldest(steer), [["a", "b"], ["c", "d", "e"]], ["a", "b"]],
  ["keepOldest, the oldest alone", Placement.keepOldest(steer), [["a"], ["b", "c", "d", "e"]], ["b", "c", "d", "e"]],
  ["downAll, sides of 4 and 1", Placement.downAll(steer), [["a", "b", "c", "d"], ["e"]], []]
]

describe("[H20] in a network partition", () => {
  it.each(policies)(
    "only the side that the quorum policy selects keeps running (%s)",
    async (_, placement, sides, goesOn) => {
      const cluster = await parted(placement, sides)
      const never = (): void => {
        for (const name of names) {
          const at = cluster.running().filter((line) => line.startsWith(`${name} on`))
          assert.isAtMost(at.length, 1, at.join(" and "))
        }
      }
      const wanted = goesOn.length === 0 ? 0 : names.length
      await cluster.until("the side that goes on has all, the others nothing", () => {
        never()
        return cluster.running().length === wanted &&
          ids.every((id) => goesOn.includes(id) || cluster.running(id).length === 0)
      })
      await cluster.always("it stays so", () => cluster.running().length === wanted, 10_000)
      cluster.world.network.heal()
      await cluster.until("all run, once", () => {
        never()
        return cluster.running().length === names.length && cluster.isAgreed()
      })
    },
    TIMEOUT_MS
  )

  it("of four nodes into halves, keepMajority keeps the half with the oldest member running", () => {
    const all = ["d", "b", "c", "a"].map((id) => ({ id, boot: 1 }))
    const survives = Placement.keepMajority().survives!
    assert.isTrue(survives(new Set(["a", "d"]), all))
    assert.isFalse(survives(new Set(["b", "c"]), all))
  })

  it("no policy leaves two sides running, however a cluster of up to five nodes is divided", () => {
    for (const placement of [Placement.keepMajority(), Placement.keepOldest(), Placement.downAll()]) {
      for (let count = 1; count <= 5; count++) {
        const all = ids.slice(0, count).map((id, at) => ({ id, boot: 10 - at }))
        for (let bits = 0; bits < 1 << count; bits++) {
          const one = new Set(all.filter((_, at) => (bits & (1 << at)) !== 0).map(({ id }) => id))
          const other = new Set(all.filter(({ id }) => !one.has(id)).map(({ id }) => id))
          const both = placement.survives!(one, all) && placement.survives!(other, all)
          assert.isFalse(both && one.size > 0 && other.size > 0, `${placement.name}: ${[...one]} and ${[...other]}`)
        }
      }
    }
  })

  it("a suspended node handles no message after the others have taken over its processes", async () => {
    const stage = new Stage()
    Effect.runSync(stage.open("door"))
    const cluster = await parted(Placement.quorum(3, steer), [], stage)
    cluster.world.hold("e", true)
    // This call is the node's first task when it resumes, before any timer or update can stop its outdated instance.
    const call = cluster.begin("e", (things) => things.client(Thing, "one@e").Pass({ door: "door", then: "nothing" }))
    await cluster.until("the others have it", () => cluster.running("a", "b", "c", "d").length === names.length)
    cluster.world.hold("e", false)
    const exit = await cluster.ended(call)
    await cluster.until(
      "it is home again",
      () => cluster.running("e").length === 1 && cluster.isTogether() && cluster.isAgreed()
    )
    assert.notInclude(stage.lines, "at door")
    assert.match(String(exit), /\(Stopped\): its node has lost the quorum.*The call was not executed/)
  }, TIMEOUT_MS)
})
