// A manual move lasts until the hosts of the sworm or their labels change.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { Handoff, Membership, Placement } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, type ThingsOptions, TIMEOUT_MS } from "../support.ts"

/** Longer than the pause after which rebalancing checks a process that has arrived away from its home. */
const LATE_ROUND_MS = 40_000

type Cluster = EngineCluster<Things>

const move = (cluster: Cluster, name: string, to: string): Promise<unknown> =>
  cluster.get("a", () => Handoff.Handoff.use((handoff) => handoff.move("Things", name, to)))

const command = (cluster: Cluster, name: "cordon" | "uncordon" | "pause" | "resume", node: string): Promise<void> =>
  cluster.get("a", () => Handoff.Handoff.use((handoff) => handoff[name](node)))

const setLabels = (cluster: Cluster, id: string, labels: Record<string, string>): Promise<unknown> =>
  cluster.get(id, () => Membership.Membership.use((membership) => membership.setLabels(labels)))

describe.each(["gossip", "strict"])("on the %s backend, a manual move", { timeout: TIMEOUT_MS }, (backend) => {
  const form = async (ids: string, options?: ThingsOptions): Promise<Cluster> => {
    const things = thingsOf(new Stage(), options)
    const cluster = new EngineCluster<Things>(things, { strict: () => backend === "strict" ? {} : undefined })
    await cluster.form(...ids)
    return cluster
  }
  const formAndMove = async (): Promise<Cluster> => {
    const cluster = await form("abc")
    await cluster.get("a", (things) => things.register("x@a", Thing, { start: 0 }))
    await move(cluster, "x@a", "b")
    return cluster
  }

  it("outlasts rebalancing, a crash and a cordon, and every node explains it", async () => {
    const cluster = await formAndMove()
    await cluster.ask("a", (things) => things.client(Thing, "x@a").Crash({ bytes: 1 }))
    for (const name of ["cordon", "uncordon", "pause", "resume"] as const) await command(cluster, name, "b")
    await cluster.pass(LATE_ROUND_MS)
    expect(cluster.running()).toEqual(["x@a on b"])
    for (const id of "abc") {
      expect(await cluster.get(id, (things) => things.explain("x@a"))).toMatchObject({
        home: "a",
        pendingMove: undefined,
        why: `it was moved to "b" manually: it stays there until the hosts of "Things" or their labels change`
      })
    }
  })

  it.each<[string, (cluster: Cluster) => Promise<unknown>]>([
    ["a host joins", (cluster) => cluster.form("d")],
    ["a host leaves", (cluster) => cluster.leave("c")],
    ["a label changes", (cluster) => setLabels(cluster, "c", { zone: "west" })],
    ["a label changes, and changes back during a pause", async (cluster) => {
      await command(cluster, "pause", "b")
      for (const labels of [{ zone: "west" }, {}]) {
        await setLabels(cluster, "c", labels)
        await cluster.pass(1000)
      }
      await command(cluster, "resume", "b")
    }]
  ])("ends when %s", async (_, change) => {
    const cluster = await formAndMove()
    await change(cluster)
    await cluster.until("it is back", () => cluster.running().join() === "x@a on a", 10_000)
  })

  it("keeps a process that is on the target already", async () => {
    const cluster = await form("ab")
    await command(cluster, "cordon", "a")
    for (const name of ["x@a", "y@a"]) await cluster.get("a", (things) => things.register(name, Thing, { start: 0 }))
    await move(cluster, "x@a", "b")
    await command(cluster, "uncordon", "a")
    await cluster.until("the other process has moved", () => cluster.whereis("a", "y@a") === "a")
    await cluster.pass(2000)
    expect(cluster.running()).toEqual(["x@a on b", "y@a on a"])
  })

  it("makes other processes give way under a placement by load", async () => {
    const cluster = await form("ab", { placement: Placement.leastLoaded })
    const names = [..."stuvwxyz"]
    await cluster.get("a", (things) => Effect.forEach(names, (name) => things.register(name, Thing, { start: 0 })))
    const moved = names.filter((name) => cluster.whereis("a", name) === "a")
    for (const name of moved) await move(cluster, name, "b")
    await command(cluster, "resume", "b")
    await cluster.until("the load is shared", () => cluster.running("a").length >= 3)
    expect(moved.map((name) => cluster.whereis("a", name))).toEqual(moved.map(() => "b"))
  })
})
