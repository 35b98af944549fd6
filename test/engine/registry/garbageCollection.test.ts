// What the registry keeps of dead nodes and deleted processes, and for how long.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { Registry } from "@sworm/sworm"
import { SLICE_SIZE } from "../../../src/util/pacing/timeSlicing.ts"
import { EngineCluster, type EngineClusterOptions } from "../engineCluster.ts"
import { Stage, Thing, type Things, type ThingsClient, thingsOf, type ThingsOptions } from "../support.ts"
import { tombsAt } from "./tombstoneRemovalFixtures.ts"

type Cluster = EngineCluster<Things>

const open = async (ids: string, options: EngineClusterOptions = {}, sworm: ThingsOptions = {}): Promise<Cluster> => {
  const cluster = new EngineCluster(thingsOf(new Stage(), { redistribution: "passive", ...sworm }), options)
  await cluster.form(...ids)
  return cluster
}

/** Whether any running node still has the registry entries of a dead node. */
const keepsDeadNode = (cluster: Cluster): boolean =>
  cluster.world.ready.some(({ id }) =>
    cluster.look(id, Registry.Registry.use(({ tables }) => tables), undefined)?.goneSections !== 0
  )

const kill = async (cluster: Cluster, id: string): Promise<void> => {
  cluster.world.crash(id)
  await cluster.until(
    `"${id}" is dead`,
    () => cluster.world.ready.every((node) => cluster.status(node.id, id) === "dead")
  )
}

const registerAndDelete = (name: string) => (things: ThingsClient) =>
  Effect.andThen(things.register(name, Thing, { start: 0 }), things.unregister(name))

describe("the registry entries of a dead node", () => {
  it("[R9] are kept until the last of several batches of its processes has failed over", async () => {
    const last = `${SLICE_SIZE + 1}@a`
    let isBlocked = false
    const init = ({ name }: { readonly name: string }) =>
      Effect.whileLoop({ while: () => isBlocked && name === last, body: () => Effect.sleep(100), step: () => {} })
    const cluster = await open("ab", { isOnLoopback: true }, { init })
    const processes = Array.from({ length: SLICE_SIZE + 2 }, (_, n) => ({ name: `${n}@a`, args: { start: n } }))
    await cluster.get("a", (things) => things.registerAll(Thing, processes.slice(0, -1)))
    await cluster.get(
      "a",
      (things) => Effect.andThen(things.registerAll(Thing, processes.slice(-1)), things.putMeta("k", 1))
    )
    isBlocked = true
    await kill(cluster, "a")
    await cluster.always("the entries are kept", () => keepsDeadNode(cluster), 3000)
    isBlocked = false
    await cluster.until("the entries are dropped", () => !keepsDeadNode(cluster), 5000)
    expect(cluster.names("b")).toHaveLength(processes.length)
    expect(await cluster.get("b", (things) => things.client(Thing, last).Get())).toBe(SLICE_SIZE + 1)
    expect(await cluster.get("b", (things) => things.meta("k"))).toEqual(Option.some(1))
  })

  it("[R9] leave its latest shared values, its current failures, its deletions and its epochs behind", async () => {
    const cluster = await open("abc", {}, { snapshot: false, restartLimit: { max: 0, within: 1000 } })
    const keys = ["k0", "k1", "k2", "k3", "k4", "k5"]
    const put = async (id: string, value: string, keys: ReadonlyArray<string>) => {
      await cluster.get(id, (things) => Effect.forEach(keys, (key) => things.putMeta(key, value)))
      await cluster.pass(50)
    }
    await put("b", "oldest", keys.slice(0, 3))
    await put("a", "of the dead node", keys)
    await put("c", "newest", keys.slice(5))
    for (const name of ["failed@a", "outdated@a"]) {
      await cluster.ask("a", (things) => things.ensure(Thing, name, { start: 0 }).Crash({ bytes: 1 }))
    }
    await cluster.until("both have failed", () => cluster.names("a").length === 0 && cluster.isAgreed())
    const { epoch } = await cluster.get("a", (things) => things.register("deleted@a", Thing, { start: 0 }))
    await cluster.get("a", (things) => things.unregister("deleted@a"))
    await kill(cluster, "a")
    await cluster.get("b", (things) => things.unregister("outdated@a"))
    await cluster.until("the entries are dropped", () => !keepsDeadNode(cluster), 10_000)

    for (const id of ["b", "c"]) {
      const values = await cluster.get(id, (things) => Effect.forEach(keys, things.meta))
      expect(values.map(Option.getOrUndefined)).toEqual([...keys.slice(1).map(() => "of the dead node"), "newest"])
      expect(await cluster.get(id, (things) => things.givenUp)).toMatchObject([{ name: "failed@a" }])
    }
    // Only the registrar of each name copies its tombstone, and "b" has written one more.
    expect([3, 4]).toContain(tombsAt(cluster, "b")! + tombsAt(cluster, "c")!)
    const next = await cluster.get("b", (things) => things.register("deleted@a", Thing, { start: 0 }))
    expect(next.epoch).toBeGreaterThan(epoch)
  })

  it("are kept for `tombAge` on a strict backend if they contain a tombstone", async () => {
    const cluster = await open("ab", { strict: () => ({ tombAge: "6 seconds" }) })
    const { epoch } = await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
    await cluster.get("a", (things) => things.unregister("one@a"))
    await cluster.leave("a")
    await cluster.until("the node is gone", () => keepsDeadNode(cluster))
    const keptMs = await cluster.until("the entries are dropped", () => !keepsDeadNode(cluster), 10_000)
    expect(keptMs).toBeGreaterThan(5000)
    expect(tombsAt(cluster, "b")).toBe(0)
    expect((await cluster.get("b", (things) => things.register("one@a", Thing, { start: 0 }))).epoch).toBeGreaterThan(
      epoch
    )
  })
})

describe("a tombstone", () => {
  it("[R10] is kept for `tombAge` after the latest deletion of its name", async () => {
    const cluster = await open("a", { settings: { tombAge: "10 seconds" } })
    await cluster.get("a", registerAndDelete("once"))
    await cluster.get("a", registerAndDelete("twice"))
    await cluster.always("both are kept", () => tombsAt(cluster, "a") === 2, 6000)
    await cluster.get("a", registerAndDelete("twice"))
    const sinceMs = cluster.nowMs
    expect(await cluster.until("one is dropped", () => tombsAt(cluster, "a") === 1, 8000)).toBeGreaterThan(3900)
    await cluster.until("the other is dropped", () => tombsAt(cluster, "a") === 0, 20_000)
    expect(cluster.nowMs - sinceMs).toBeGreaterThanOrEqual(10_000)
  })

  it("is dropped after a minute if a durable process has taken its name", async () => {
    const cluster = await open("a", { database: true, settings: { tombAge: "1 hour" } }, { durable: true })
    for (const name of ["free", "reused"]) await cluster.get("a", registerAndDelete(name))
    await cluster.get("a", (things) => things.register("reused", Thing, { start: 5 }))
    await cluster.always("both are kept", () => tombsAt(cluster, "a") === 2, 59_000)
    await cluster.until("one is dropped", () => tombsAt(cluster, "a") !== 2, 5000)
    expect(tombsAt(cluster, "a")).toBe(1)
    expect(await cluster.get("a", (things) => things.client(Thing, "reused").Get())).toBe(5)
  })

  it("[R11] makes a node evict a dead member only if that member blocks more than `maxTombs`", async () => {
    const cluster = await open("abc", { settings: { tombAge: "1 second", maxTombs: 4, syncInterval: "500 millis" } })
    await kill(cluster, "c")
    const warnings = () => cluster.world.nodes.get("a")!.machine.warnings.join()
    const isEvicted = () => warnings().includes(`"c" was evicted`)
    // Each of the two living nodes may keep half of `maxTombs`.
    for (const name of ["1@a", "2@a"]) await cluster.get("a", registerAndDelete(name))
    await cluster.always("it stays a member", () => !isEvicted(), 5000)
    await cluster.get("a", registerAndDelete("3@a"))
    const tookMs = await cluster.until("it is evicted", isEvicted, 10_000)
    expect(tookMs, "a new tombstone isn't blocked yet").toBeGreaterThan(2900)
    expect(warnings()).toContain("tombstones of 3 names")
    await cluster.until("the tombstones are dropped", () => tombsAt(cluster, "a") === 0, 10_000)
  })
})
