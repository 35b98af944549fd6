// On gossip, an instance that another node may have replaced responds only after the store has confirmed it.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit } from "effect"
import { add, looks, NAME, openCounter } from "./replacedInstances.ts"

type CounterCluster = Awaited<ReturnType<typeof openCounter>>["cluster"]

const lookInEachWay = (cluster: CounterCluster, node: string): Promise<ReadonlyArray<number>> =>
  cluster.get(node, (counters) => Effect.forEach(Object.values(looks), (look) => look(counters)))

describe.each(Object.entries(looks))("%s never shows the state of a replaced instance", (_, look) => {
  const expectNotStale = async (cluster: CounterCluster): Promise<void> => {
    expect(await cluster.get("b", add)).toBe(2)
    cluster.world.hold("a", false)
    expect(await cluster.ask("a", look)).not.toEqual(Exit.succeed(1))
  }

  it("behind a network partition", async () => {
    const { cluster } = await openCounter()
    await cluster.part(["a"], ["b", "c"])
    await expectNotStale(cluster)
  })

  it("after a pause, of which its node knows nothing", async () => {
    const { cluster } = await openCounter()
    cluster.world.hold("a", true)
    await cluster.until("it counts as dead", () => cluster.status("b", "a") === "dead")
    await expectNotStale(cluster)
  })
})

it("A takeover and a deletion wait for the lease of a node that is declared dead without noticing it", async () => {
  for (const isDeleted of [false, true]) {
    const { cluster } = await openCounter()
    // A firewall refuses the others' connections, while the node is paused too briefly to lose its leases.
    cluster.world.hold("a", true)
    cluster.world.network.kill("a")
    await cluster.until("it counts as dead", () => cluster.status("b", "a") === "dead")
    const change = cluster.begin("b", (counters) => isDeleted ? counters.unregister(NAME) : add(counters))
    await cluster.pass(200)
    expect(change.exit).toBeUndefined()
    expect(Exit.isSuccess(await cluster.ended(change))).toBe(true)
  }
})

it("An instance is confirmed once after a lapse, even if the node that has replaced it has gone", async () => {
  const { cluster } = await openCounter()
  await cluster.part(["a"], ["b", "c"])
  await cluster.get("b", add)
  for (const node of ["b", "c"]) cluster.world.crash(node)
  cluster.world.network.heal()
  await cluster.form("b", "c")
  await cluster.pass(3000)
  expect(await cluster.get("a", looks["a read"]!)).toBe(2)
})

it("A healthy cluster asks the store for nothing, not after a pause, a join, a move or a proved death", async () => {
  const { cluster, requests } = await openCounter({ isOnLoopback: true })
  const events = [
    () => cluster.pass(5000),
    () => cluster.form("d"),
    () => cluster.leave("c"),
    () => (cluster.world.crash("d"), cluster.pass(3000)),
    () => cluster.ended(cluster.moving(NAME, "b", "a")).then(() => cluster.get("b", add))
  ]
  for (const event of events) {
    await event()
    requests.length = 0
    await lookInEachWay(cluster, "a")
    expect(requests).toEqual([])
  }
})

it("A node without a majority keeps responding, and its responses share reads of the store", async () => {
  const { cluster, requests } = await openCounter()
  for (const node of ["b", "c"]) cluster.world.crash(node)
  await cluster.pass(10_000)
  const requestsFor = async (count: number): Promise<ReadonlyArray<string>> => {
    requests.length = 0
    const reads = await cluster.get(
      "a",
      (counters) => Effect.replicateEffect(looks["a read"]!(counters), count, { concurrency: "unbounded" })
    )
    expect(new Set(reads)).toEqual(new Set([1]))
    return [...requests]
  }
  expect([await requestsFor(10), await requestsFor(100)]).toEqual([["get", "get"], ["get", "get"]])
  expect(await lookInEachWay(cluster, "a")).toEqual([1, 1, 1])
  expect(requests).not.toContain("commit")
})

it("An instance that the store can't confirm responds when the store is back", async () => {
  const { cluster } = await openCounter()
  await cluster.part(["a", "b"], ["c"])
  cluster.world.stores.change({ away: "refusing" })
  for (const look of Object.values(looks)) expect(Exit.isFailure(await cluster.ask("a", look))).toBe(true)
  const waiting = Object.values(looks).map((look) => cluster.begin("a", look))
  await cluster.pass(300)
  cluster.world.stores.heal()
  for (const look of waiting) expect(await cluster.ended(look)).toEqual(Exit.succeed(1))
})
