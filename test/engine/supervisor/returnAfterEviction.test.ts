// [R11] What a node brings back from its side of a partition after the other nodes have evicted it.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import { Placement } from "@sworm/sworm"
import type { EngineClusterOptions, NodeSettings } from "../engineCluster.ts"
import { steer } from "../support.ts"
import { Journal, JournalCluster, type JournalOptions, NAME } from "./journals.ts"

const MAJORITY = ["a", "b", "c"]

const clusterOf = (options?: JournalOptions, settings: NodeSettings = {}, setup: EngineClusterOptions = {}) =>
  new JournalCluster(options, { ...setup, settings: { forgetAfter: "3 seconds", tombAge: "1 second", ...settings } })

const awaitEviction = (cluster: JournalCluster, majority = ["a", "b"]) =>
  cluster.until(
    "the majority has evicted the others",
    () => majority.every((node) => cluster.members(node).length === majority.length)
  )

const awaitReturn = (cluster: JournalCluster) =>
  cluster.until("a node has returned", () => cluster.eventsOf("Returned").length > 0)

it("a returning node deletes what it has deleted, and the cluster continues above the epochs that it has used", async () => {
  const cluster = await clusterOf().open("a", "b", "x")
  for (const name of ["deleted@a", "untouched@x"]) await cluster.register("a", name)
  await cluster.write("a", "kept")
  await cluster.split(["a", "b"], ["x"])
  await cluster.get("x", (journals) => journals.unregister("deleted@a"))
  const epochs = [cluster.epoch("x", NAME)!, cluster.epoch("a", "untouched@x")]
  await awaitEviction(cluster)
  await cluster.reunite(2)

  expect([cluster.running(), await cluster.read("x")]).toEqual([[`${NAME} on a`, "untouched@x on a"], ["kept"]])
  expect(cluster.epoch("b", NAME)).toBeGreaterThan(epochs[0]!)
  expect(cluster.epoch("b", "untouched@x")).toBe(epochs[1])
  expect(cluster.eventsOf("Returned")).toMatchObject([{ node: "x", kept: 0, stopped: 2 }])
  expect(cluster.eventsOf("StateDropped").map(({ ref }) => `${ref.name} on ${ref.node}`).sort())
    .toEqual(["deleted@a on a", `${NAME} on x`, "untouched@x on x"])
})

it("a deletion on the evicted side doesn't delete a process that the cluster has registered separately", async () => {
  const cluster = clusterOf()
  await cluster.form("a", "b", "x")
  await cluster.part(["a", "b"], ["x"])
  for (const node of "ax") await cluster.register(node, NAME, [node])
  const epoch = cluster.epoch("x", NAME)!
  await cluster.get("x", (journals) => journals.unregister(NAME))
  await awaitEviction(cluster)
  await cluster.reunite()
  await awaitReturn(cluster)
  expect([await cluster.read("x"), cluster.losses]).toEqual([["a"], []])
  expect(cluster.epoch("x", NAME)).toBeGreaterThan(epoch)
})

it.each(
  [
    { onReturn: "register", running: ["hosted@y on a"] },
    { onReturn: "stop", running: [] }
  ] as const
)("the process of a node that was lost on the evicted side follows `onReturn: $onReturn`", async (expected) => {
  const placement = Placement.make(
    "not on x",
    (name, nodes) => nodes.find(({ id }) => name.endsWith(id)) ?? nodes.find(({ id }) => id === "a")
  )
  const cluster = clusterOf({ placement }, { onReturn: expected.onReturn })
  await cluster.form(...MAJORITY, "x", "y")
  await cluster.part(MAJORITY, ["x", "y"])
  await cluster.register("x", "hosted@y")
  await cluster.get("y", (journals) => Scope.provide(journals.adopt("adopted"), Scope.makeUnsafe()))
  await awaitEviction(cluster, MAJORITY)
  cluster.world.crash("y")
  cluster.world.network.heal()
  await awaitReturn(cluster)
  await cluster.reunite(expected.running.length)
  expect([cluster.running(), cluster.isRegistered("a", "adopted")]).toEqual([expected.running, false])
  expect(cluster.isRegistered("a", "hosted@y")).toBe(expected.onReturn === "register")
})

it("a process that waits for its quorum on the evicted side starts in the cluster", async () => {
  const cluster = clusterOf({ placement: Placement.quorum(2, steer) })
  await cluster.form(...MAJORITY, "x", "y")
  await cluster.part(MAJORITY, ["x", "y"])
  await cluster.register("x", "one@x", ["args"])
  await cluster.leave("y")
  await awaitEviction(cluster, MAJORITY)
  expect([cluster.running(), cluster.isRegistered("x", "one@x")]).toEqual([[], true])
  await cluster.reunite()
  expect(await cluster.read("b", "one@x")).toEqual(["args"])
  expect(cluster.eventsOf("Returned")).toMatchObject([{ kept: 1, stopped: 0 }])
})

it("while a node rejoins, its processes can crash, be deleted and join groups", async () => {
  const cluster = clusterOf({}, {}, { weather: { delay: { minMs: 20, maxMs: 30 } } })
  await cluster.form("a", "b", "x")
  await cluster.part(["a", "b"], ["x"])
  for (const name of ["crashes", "stops", "joins"]) await cluster.register("x", name, ["args"])
  const scope = Scope.makeUnsafe()
  await cluster.get("x", (journals) => Scope.provide(journals.adopt("released"), scope))
  await awaitEviction(cluster)
  const isRejoining = () => !cluster.isRegistered("x", "joins")
  const rejoining = Effect.repeat(Effect.sleep(5), { until: isRejoining })
  cluster.observer.onWrite = (_, line) => Effect.andThen(rejoining, line === "crash" ? Effect.die("boom") : Effect.void)
  cluster.beginCall("x", (journal) => journal.Write({ line: "crash" }), "crashes")
  cluster.world.network.heal()
  await cluster.until("x has dropped its registry", isRejoining)
  cluster.begin("x", (journals) => journals.unregister("stops"))
  const join = cluster.begin("x", (journals) => journals.join("group", "joins"))
  cluster.begin("x", () => Scope.close(scope, Exit.void))
  await awaitReturn(cluster)
  await cluster.reunite(2)
  await cluster.ended(join)

  expect(cluster.names("a")).toEqual(["crashes", "joins"])
  expect([await cluster.read("a", "crashes"), cluster.eventsOf("Crashed").length]).toEqual([["args"], 1])
  expect((await cluster.entry("x", "joins")).groups).toEqual(["group"])
})

it("an adopter is notified if another node has taken its name when it returns", async () => {
  const cluster = clusterOf()
  await cluster.form("a", "b", "x")
  await cluster.part(["a", "b"], ["x"])
  await cluster.get("x", (journals) => Scope.provide(journals.adopt(NAME), Scope.makeUnsafe()))
  await cluster.register("a")
  await awaitEviction(cluster)
  await cluster.reunite()
  await awaitReturn(cluster)
  expect(cluster.eventsOf("Stopped")).toMatchObject([{ ref: { name: NAME, node: "x" }, detail: expect.any(String) }])
  expect([cluster.whereis("x", NAME), cluster.losses]).toEqual(["a", []])
})

describe("a durable process whose node returns", () => {
  const openDurable = async () => {
    const options = { durable: true, snapshot: "eachCall" } as const
    const cluster = clusterOf(options, {}, { database: true })
    await cluster.form("a", "b", "x")
    await cluster.register("x", "one@x")
    await cluster.write("x", "before", "one@x")
    return cluster
  }

  it("stays deleted if the cluster has deleted it meanwhile", async () => {
    const cluster = await openDurable()
    await cluster.split(["a", "b"], ["x"])
    await cluster.get("a", (journals) => journals.unregister("one@x"))
    await awaitEviction(cluster)
    await cluster.pass(3000)
    await cluster.heal()
    await awaitReturn(cluster)
    const write = cluster.beginCall("x", (journal) => journal.Write({ line: "late" }), "one@x")
    expect((await cluster.ended(write))._tag).toBe("Failure")
    await cluster.reunite(0)
    expect(await cluster.get("a", (journals) => journals.exists("one@x"))).toBe(false)
  })

  it("gives way to the cluster's instance, and no state is reported as dropped", async () => {
    const cluster = await openDurable()
    await cluster.split(["a", "b"], ["x"])
    await cluster.write("a", "after", "one@x")
    await awaitEviction(cluster)
    await cluster.reunite()
    expect([await cluster.read("x", "one@x"), cluster.losses]).toEqual([["before", "after"], []])
  })
})

it("[R15] a node that another boot has replaced for a while merges its states with the restarted ones", async () => {
  const cluster = await new JournalCluster({ merges: true }, { idOn: (host) => host.slice(0, 1) }).open("a", "b", "c")
  await cluster.write("a", "first boot")
  cluster.world.hold("a", true)
  cluster.start("a2")
  await cluster.until("the second boot has joined", () => cluster.syncedOn("a2").length === 3)
  await cluster.until("the process has restarted", () => cluster.eventsOf("Started").length === 2)
  await cluster.write("b", "second boot")
  cluster.world.hold("a", false)
  await cluster.until("the first boot notices", () => cluster.warningsOn("a").includes("has taken the place"))
  await cluster.leave("a2")
  await awaitReturn(cluster)
  await cluster.reunite()
  expect((await cluster.read("b")).toSorted()).toEqual(["first boot", "second boot"])
  expect(cluster.eventsOf("Returned")).toMatchObject([{ kept: 1, stopped: 0 }])
})

it("two nodes that return together keep their processes and states", async () => {
  const cluster = clusterOf()
  await cluster.form(...MAJORITY, "x", "y")
  await cluster.part(MAJORITY, ["x", "y"])
  for (const node of "xy") {
    await cluster.register(node, `one@${node}`)
    await cluster.write(node, node, `one@${node}`)
  }
  await awaitEviction(cluster, MAJORITY)
  await cluster.reunite(2)
  expect([await cluster.read("a", "one@x"), await cluster.read("a", "one@y")]).toEqual([["x"], ["y"]])
  expect(cluster.eventsOf("Returned")).toMatchObject([{ kept: 1, stopped: 0 }, { kept: 1, stopped: 0 }])
})

it("a node that returns with more names than one batch decides keeps them all, and performs later failovers", async () => {
  const cluster = await clusterOf().open("a", "b")
  const names = Array.from({ length: 510 }, (_, index) => ({ name: `${index}@x`, args: { lines: [] } }))
  await cluster.form("x")
  await cluster.part(["a", "b"], ["x"])
  await cluster.get("x", (journals) => journals.registerAll(Journal, names))
  await awaitEviction(cluster)
  await cluster.heal()
  await awaitReturn(cluster)
  expect(cluster.eventsOf("Returned")).toMatchObject([{ kept: names.length, stopped: 1 }])
  for (const node of "ab") cluster.world.crash(node)
  expect(await cluster.read("x")).toEqual([])
})
