// Two runs of one node id: one takes part, and the other waits until that one has ended.
import { assert, describe, it } from "@effect/vitest"
import { Exit } from "effect"
import { EngineCluster, type EngineClusterOptions } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, TIMEOUT_MS } from "../support.ts"

/** Hosts `a`, `a2`, `a3` run a node with the id `a` each. */
const clusterOf = (options: EngineClusterOptions = {}): EngineCluster<Things> =>
  new EngineCluster(thingsOf(new Stage(), { redistribution: "passive" }), {
    idOn: (host) => host.slice(0, 1),
    ...options
  })

const isSynced = (cluster: EngineCluster<Things>, host: string): boolean =>
  cluster.members(host).some(({ id, synced }) => id === host.slice(0, 1) && synced)

/** The boot of `a` that a node believes, and its status. */
const seenBy = (cluster: EngineCluster<Things>, host: string): string => {
  const a = cluster.members(host).find(({ id }) => id === "a")
  return `${a?.address} ${a?.status}`
}

const warningsOf = (cluster: EngineCluster<Things>, host: string): ReadonlyArray<string> =>
  cluster.world.nodes.get(host)!.machine.warnings.filter((line) => line.includes("stays outside"))

const names = ["one@a", "two@a", "three@a"]

const add = (cluster: EngineCluster<Things>, from: string, name: string): Promise<number> =>
  cluster.get(from, (things) => things.client(Thing, name).Add({ by: 1 }))

describe("a second node with the id of a running one", () => {
  it("doesn't join, logs why, and joins once the first has gone", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    for (const name of names) await cluster.get("b", (things) => things.register(name, Thing, { start: 7 }))
    cluster.start("a2")
    await cluster.always(
      "it stays outside, and the first is a member",
      () =>
        !isSynced(cluster, "a2") && isSynced(cluster, "a") &&
        ["b", "c"].every((host) => seenBy(cluster, host) === "virtual:a alive"),
      15_000
    )
    assert.lengthOf(warningsOf(cluster, "a2"), 1)
    assert.lengthOf(warningsOf(cluster, "a"), 0)
    assert.strictEqual(await add(cluster, "b", "one@a"), 8, "its processes have kept their states")
    assert.isTrue(Exit.isSuccess(await cluster.ask("a", (things) => things.register("four@a", Thing, { start: 0 }))))
    await cluster.leave("a")
    await cluster.until(
      "the second is a member",
      () => isSynced(cluster, "a2") && ["b", "c"].every((host) => seenBy(cluster, host) === "virtual:a2 alive")
    )
    for (const name of names) {
      assert.isAtLeast(await add(cluster, "a2", name), 8, "what the first had has not lost its state")
    }
  }, TIMEOUT_MS)
})

describe("a node whose id another one has taken", () => {
  it("doesn't rejoin after a suspension until the other has gone, and keeps its states", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    for (const name of names) await cluster.get("b", (things) => things.register(name, Thing, { start: 7 }))
    cluster.world.hold("a", true)
    cluster.start("a2")
    await cluster.until(
      "the second is a member",
      () => isSynced(cluster, "a2") && seenBy(cluster, "b") === "virtual:a2 alive"
    )
    cluster.world.hold("a", false)
    await cluster.until("the first knows", () => !isSynced(cluster, "a") && warningsOf(cluster, "a").length === 1)
    await cluster.always(
      "it stays outside",
      () => !isSynced(cluster, "a") && seenBy(cluster, "b") === "virtual:a2 alive",
      10_000
    )
    assert.match(warningsOf(cluster, "a")[0]!, /has taken the place of this one/)
    await cluster.get("b", (things) => things.unregister("two@a"))
    await cluster.leave("a2")
    await cluster.until(
      "the first is back",
      () => isSynced(cluster, "a") && ["b", "c"].every((host) => seenBy(cluster, host) === "virtual:a alive")
    )
    await cluster.untilLasting("one copy of each", () => cluster.isAgreed() && cluster.running().length === 2)
    assert.strictEqual(await add(cluster, "c", "one@a"), 8, "its state, and not that of the copy which began anew")
  }, TIMEOUT_MS)

  it("gives way to the newer node when the partition between them heals", async () => {
    const cluster = clusterOf()
    await cluster.form("a", "b", "c")
    for (const name of names) await cluster.get("b", (things) => things.register(name, Thing, { start: 7 }))
    await cluster.part(["a", "b"], ["c"])
    cluster.world.network.partition(["a", "b"], ["a2"])
    cluster.start("a2")
    await cluster.until(
      "each side has one",
      () => isSynced(cluster, "a") && isSynced(cluster, "a2") && seenBy(cluster, "c") === "virtual:a2 alive"
    )
    cluster.world.network.heal()
    await cluster.until(
      "the later one is believed",
      () =>
        !isSynced(cluster, "a") && isSynced(cluster, "a2") &&
        ["b", "c"].every((host) => seenBy(cluster, host) === "virtual:a2 alive")
    )
    await cluster.always("and stays", () => isSynced(cluster, "a2") && !isSynced(cluster, "a"), 10_000)
    cluster.world.crash("a2")
    await cluster.until(
      "the first is back",
      () => isSynced(cluster, "a") && ["b", "c"].every((host) => seenBy(cluster, host) === "virtual:a alive")
    )
    await cluster.untilLasting("one copy of each", () => cluster.isAgreed() && cluster.running().length === 3)
    for (const name of names) assert.strictEqual(await add(cluster, "c", name), 8)
  }, TIMEOUT_MS)
})

describe("a node whose clock was set back", () => {
  it.each(["a", "a2"])(
    "rejoins after a crash, and takes over a process with its state (on machine %s)",
    async (host) => {
      const cluster = clusterOf()
      await cluster.form("a", "b")
      cluster.world.crash("a")
      cluster.start(host)
      cluster.world.nodes.get(host)!.machine.jump(-3_600_000)
      await cluster.until(
        "it is a member",
        () => isSynced(cluster, host) && seenBy(cluster, "b") === `virtual:${host} alive`
      )
      await cluster.get(host, (things) => things.register("one@b", Thing, { start: 7 }))
      await cluster.leave("b")
      assert.strictEqual(await add(cluster, host, "one@b"), 8)
    },
    TIMEOUT_MS
  )
})
