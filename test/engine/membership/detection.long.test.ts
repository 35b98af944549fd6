// Nightly only.
// Failure detection and rejoining: whole nodes with default timings, in simulated time.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { Discovery, Membership } from "@sworm/sworm"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { EngineCluster, sameNames } from "../engineCluster.ts"
import { Stage, steerOnAllSides, type Things, TIMEOUT_MS } from "../support.ts"
import { begun, clusterOf, fill, on } from "./detection.ts"

describe("a lost node", () => {
  const detection: ReadonlyArray<readonly [string, (cluster: EngineCluster<Things>) => void]> = [
    ["that crashes, and whose port refuses connections", (cluster) => cluster.world.crash("c")],
    ["that hangs", (cluster) => cluster.world.hold("c", true)],
    ["whose cable is cut", (cluster) => cluster.world.network.partition(["c"], ["a", "b", "d"])]
  ]
  it.each(detection)(
    "[D24] is declared dead by all others within 5 s, and its processes run again within another 2 s (%s)",
    async (_, lose) => {
      const cluster = clusterOf({ isOnLoopback: true })
      await cluster.form("a", "b", "c", "d")
      await fill(cluster, "a", on("c", 100))
      lose(cluster)
      const rest = ["a", "b", "d"]
      await cluster.until("it is dead", () => rest.every((id) => cluster.status(id, "c") === "dead"), 5000)
      await cluster.until("all runs again", () => cluster.running(...rest).length === 100, 2000)
      for (const id of rest) await cluster.until("as all know", () => cluster.whereis(id, "n10@c") !== "c", 1000)
    },
    TIMEOUT_MS
  )

  it("[D24] that crashes without a proof has its processes restarted within 3 s, once it has been silent", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c", "d")
    await fill(cluster, "a", on("c", 100))
    cluster.world.crash("c")
    await cluster.until("all runs again", () => cluster.running().length === 100, 3000)
  }, TIMEOUT_MS)

  it("[D24] has its processes restarted on the last node, even right after the loss of another node", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c", "d")
    for (const id of ["a", "b", "c", "d"]) await fill(cluster, "a", on(id, 20))
    for (const [i, id] of ["b", "c", "d"].entries()) {
      cluster.world.crash(id)
      const left = ["a", "b", "c", "d"].filter((other) => !["b", "c", "d"].slice(0, i + 1).includes(other))
      await cluster.until("the rest have all", () => cluster.running(...left).length === 80, 7000)
    }
  }, TIMEOUT_MS)
})

describe("a partition", () => {
  it.each([[["a"], ["b"]], [["a", "b"], ["c", "d"]], [["a"], ["b", "c", "d"]]])(
    "[P80] [D19] [T2] heals by itself, even after the sides have evicted each other (sides: %j and %j)",
    async (one, other) => {
      const cluster = clusterOf({ settings: { forgetAfter: "30 seconds" } }, new Stage(), steerOnAllSides)
      await cluster.form(...one, ...other)
      for (const id of [...one, ...other]) await fill(cluster, id, on(id, 3))
      await cluster.part(one, other)
      await cluster.pass(90_000)
      assert.deepStrictEqual(cluster.members("a").length, one.length, "the others are forgotten")
      cluster.world.network.heal()
      await cluster.together(20_000)
      await cluster.until("each name runs once", () => {
        const names = cluster.running().map((copy) => copy.split(" on ")[0])
        return cluster.isAgreed() && names.length === new Set(names).size
      })
      sameNames(cluster.names("a"), [...one, ...other].flatMap((id) => on(id, 3)))
    },
    TIMEOUT_MS
  )

  it(
    "[P80] [D19] [T2] heals even if the seed nodes have evicted the isolated node, since one side still tries to connect",
    async () => {
      const addresses = { a: [], b: [VirtualNetwork.addressOf("a")] } as Record<string, ReadonlyArray<string>>
      const cluster = clusterOf({
        settings: { forgetAfter: "10 seconds" },
        discovery: (id) => Discovery.seeds(addresses[id]!)
      })
      await cluster.form("a", "b")
      await cluster.part(["a"], ["b"])
      await cluster.until("a has forgotten b", () => cluster.status("a", "b") === undefined, 120_000)
      cluster.world.network.heal()
      await cluster.together(20_000)
    },
    TIMEOUT_MS
  )

  it("[P80] that comes and goes loses no name, and each returning node is a member again", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    await fill(cluster, "a", [...on("a", 3), ...on("b", 3), ...on("c", 3)])
    for (const [one, other] of [[["a"], ["b", "c"]], [["b"], ["a", "c"]], [["c"], ["a", "b"]]] as const) {
      await cluster.part(one, other)
      await cluster.heal()
      await cluster.until("nine, once each", () => cluster.running().length === 9 && cluster.isAgreed())
    }
  }, TIMEOUT_MS)
})

describe("a node that has left", () => {
  it(
    "[D20] [P81] is not dialled, doesn't return because of old updates, and can join again with a new boot",
    async () => {
      const cluster = clusterOf({ discovery: () => Discovery.seeds([VirtualNetwork.addressOf("a")]) })
      await cluster.form("a", "b", "c")
      await fill(cluster, "a", on("c", 3))
      await cluster.leave("c")
      await cluster.until("all know", () => ["a", "b"].every((id) => cluster.status(id, "c") === "left"))
      assert.strictEqual(cluster.running("a", "b").length, 3, "handed over before it went")
      const stays = () =>
        ["a", "b"].every((id) => cluster.status(id, "c") === "left" && cluster.candidates(id).length === 2)
      await cluster.always("it stays away", stays, 60_000)
      assert.deepStrictEqual(
        ["a", "b"].map((id) =>
          cluster.world.nodes.get(id)!.machine.warnings.filter((line) => line.includes(`:c"`)).length
        ),
        [0, 0],
        "nobody looks for it"
      )
      await cluster.form("c")
      assert.strictEqual(cluster.status("a", "c"), "alive")
    },
    TIMEOUT_MS
  )

  it("[D20] [P81] has the status left even on a node that was unreachable meanwhile", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    cluster.world.hold("b", true)
    await cluster.until("b is dead", () => cluster.status("a", "b") === "dead" && cluster.status("c", "b") === "dead")
    await cluster.leave("c")
    await cluster.until("a knows", () => cluster.status("a", "c") === "left", 100)
    cluster.world.hold("b", false)
    await cluster.until("b is back", () => cluster.status("a", "b") === "alive")
    await cluster.until("b knows", () => cluster.status("b", "c") === "left", 20_000)
    await cluster.always("c is gone", () => cluster.status("a", "c") === "left", 20_000)
  }, TIMEOUT_MS)

  it(
    "[P81] leaves its processes to the last node, even if it called `leave` twice and left together with another node",
    async () => {
      const cluster = clusterOf()
      await cluster.form("a", "b", "c")
      await fill(cluster, "a", [...on("a", 5), ...on("b", 5), ...on("c", 5)])
      const leaving = ["b", "c"].map((id) => {
        cluster.begin(id, () => Effect.flatMap(Membership.Membership, ({ leave }) => Effect.andThen(leave, leave)))
        return cluster.world.leave(id)!
      })
      await cluster.until(
        "both have left",
        () => leaving.every(({ exit }) => exit !== undefined && Exit.isSuccess(exit)),
        15_000
      )
      await cluster.until("a has all", () => cluster.running("a").length === 15)
      await cluster.leave("a")
    },
    TIMEOUT_MS
  )
})

describe("a slow node", () => {
  it(
    "[D22] that is suspended for a second now and then declares nobody dead, is not declared dead, and loses no process",
    async () => {
      const stage = new Stage()
      const cluster = clusterOf({}, stage)
      await cluster.form("a", "b", "c", "d")
      await fill(cluster, "a", [...on("a", 5), ...on("b", 5), ...on("c", 5)])
      for (let round = 0; round < 20; round++) {
        cluster.world.hold("b", true)
        await cluster.pass(1000)
        cluster.world.hold("b", false)
        await cluster.pass(700)
        for (const id of ["a", "b", "c", "d"]) {
          assert.isFalse(
            cluster.statuses(id).some((status) => status.endsWith("dead")),
            `${round}: ${cluster.statuses(id)}`
          )
        }
      }
      assert.strictEqual(begun(stage), 15)
      await cluster.together()
    },
    TIMEOUT_MS
  )

  it("[D22] whose frames are lost, late and out of order declares nobody dead, and nothing moves", async () => {
    const stage = new Stage()
    const cluster = clusterOf({ seed: 3 }, stage)
    await cluster.form("a", "b", "c", "d")
    await fill(cluster, "a", [...on("a", 5), ...on("b", 5), ...on("c", 5)])
    cluster.world.network.change({ delay: { minMs: 1, maxMs: 100 }, loss: 0.05, reordering: 0.1, duplication: 0.1 })
    for (let second = 0; second < 60; second++) {
      await cluster.pass(1000)
      for (const id of ["a", "b", "c", "d"]) assert.notInclude(cluster.statuses(id).join(), "dead")
    }
    assert.strictEqual(begun(stage), 15)
  }, TIMEOUT_MS)
})
