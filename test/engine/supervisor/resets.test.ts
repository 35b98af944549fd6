// What `reset` keeps and drops, for each reason why a process doesn't run.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import type { Supervisor } from "@sworm/sworm"
import { failureOf } from "../engineCluster.ts"
import { JournalCluster, type JournalOptions, NAME, unreadableOn } from "./journals.ts"

const inMemory = { durable: false, snapshot: "eachCall", restartLimit: { max: 0, within: "1 minute" } } as const
const withoutSnapshots = { ...inMemory, snapshot: false } as const
const durable = { ...inMemory, durable: true } as const

const openWithStore = async (options: JournalOptions, ...nodes: ReadonlyArray<string>) => {
  const cluster = await new JournalCluster(options, { database: true }).open(...nodes)
  await cluster.write("a", "before")
  return cluster
}

const failPermanently = async (cluster: JournalCluster): Promise<void> => {
  await cluster.crashProcess("a")
  await cluster.until("it has failed permanently", () => cluster.eventsOf("GivenUp").length === 1)
  await cluster.pass(100)
}

const reset = (cluster: JournalCluster, node: string, options?: Supervisor.ResetOptions, name = NAME) =>
  cluster.get(node, (journals) => journals.reset(name, options))

const failedNames = async (cluster: JournalCluster, node: string) =>
  (await cluster.get(node, ({ givenUp }) => givenUp)).map(({ name }) => name)

/** Kills all nodes and starts one, so that only the stored data remains. */
const restartAll = (cluster: JournalCluster, node = "a"): Promise<void> => {
  for (const { id } of cluster.world.running) cluster.world.crash(id)
  return cluster.form(node)
}

describe.each([
  { dropState: false, lines: ["before"], dropped: 0 },
  { dropState: true, lines: [], dropped: 1 }
])("with dropState: $dropState,", ({ dropState, dropped, lines }) => {
  const countDropped = (cluster: JournalCluster) => cluster.eventsOf("StateDropped").length

  it("a freed name in memory is registered again with its metadata and groups, but without its state", async () => {
    const cluster = await openWithStore(withoutSnapshots, "a", "b")
    await cluster.get("a", (journals) => Effect.andThen(journals.join("group", NAME), journals.setMetadata(NAME, 7)))
    await failPermanently(cluster)
    expect([cluster.isRegistered("b", NAME), await failedNames(cluster, "b")]).toEqual([false, [NAME]])
    await reset(cluster, "b", { dropState })
    expect([await cluster.read("b"), countDropped(cluster)]).toEqual([[], dropped])
    expect(await cluster.entry("a")).toMatchObject({ groups: ["group"], metadata: 7 })
    expect(await failedNames(cluster, "a")).toEqual([])
  })

  it("a paused durable process restarts on request of another node, and its state is stored", async () => {
    const cluster = await openWithStore(durable, "a", "b")
    await cluster.get("a", (journals) => journals.alias("alias", NAME))
    const epoch = cluster.epoch("a", NAME)!
    await failPermanently(cluster)
    const ref = await reset(cluster, "b", { dropState }, "alias")
    expect([ref.name, ref.node, ref.epoch > epoch, countDropped(cluster)]).toEqual([NAME, "a", true, dropped])
    await restartAll(cluster)
    expect(await cluster.read("a")).toEqual(lines)
  })

  it("a sleeping durable process is woken", async () => {
    const cluster = await openWithStore({ ...durable, idleTimeout: "100 millis" }, "a")
    await cluster.until("it sleeps", () => cluster.names("a").length === 0)
    expect(await reset(cluster, "a", { dropState })).toMatchObject({ name: NAME, node: "a" })
    expect([await cluster.read("a"), countDropped(cluster)]).toEqual([lines, dropped])
  })
})

it("a reset changes nothing if the process runs, or if the name is unknown", async () => {
  for (const options of [withoutSnapshots, inMemory, durable]) {
    const cluster = await openWithStore(options, "a")
    const epoch = cluster.epoch("a", NAME)
    const exits = []
    for (const name of [NAME, "unknown"]) exits.push(await cluster.ask("a", (journals) => journals.reset(name)))
    expect(exits.map(failureOf)).toEqual([options === withoutSnapshots ? "NotRegistered" : undefined, "NotRegistered"])
    expect([await cluster.read("a"), cluster.epoch("a", NAME)]).toEqual([["before"], epoch])
  }
})

it("dropping a durable state fails while the store is unavailable", async () => {
  const cluster = await openWithStore(durable, "a")
  await failPermanently(cluster)
  cluster.world.stores.change({ away: "refusing" }, { store: "snapshots" })
  const exit = await cluster.ask("a", (journals) => journals.reset(NAME, { dropState: true }))
  expect([failureOf(exit), String(exit)]).toEqual(["Unavailable", expect.stringContaining("the old one may come back")])
})

describe("a state that no node can decode", () => {
  const awaitReason = (cluster: JournalCluster, node: string) =>
    cluster.until("the reason is known", () => cluster.why(node, NAME).includes("no node can continue"))

  it.each(["b", "c"])(
    "is given up by a reset on %s, and doesn't return with a node that can decode it",
    async (node) => {
      const cluster = await new JournalCluster({ ...inMemory, merges: true }).open("a", "b", "c")
      for (const other of "bc") await cluster.write("a", unreadableOn(other))
      cluster.world.crash("a")
      await awaitReason(cluster, node)
      expect(await reset(cluster, node)).toMatchObject({ name: NAME, node: "b" })
      expect([await cluster.write("c", "after"), cluster.losses]).toEqual([["after"], ["StateLost on b"]])
      await cluster.form("d")
      await cluster.leave("b")
      expect(await cluster.read("d")).toEqual(["after"])
    }
  )

  it.each([
    { dropState: false, loss: "StateLost on b" },
    { dropState: true, loss: "StateDropped on b" }
  ])("is replaced in the store by a reset of its durable name (dropState: $dropState)", async ({ dropState, loss }) => {
    const cluster = await openWithStore(durable, "a", "b")
    await cluster.write("a", unreadableOn("b"))
    cluster.world.crash("a")
    await awaitReason(cluster, "b")
    await reset(cluster, "b", { dropState })
    expect([await cluster.write("b", "after"), cluster.losses]).toEqual([["after"], [loss]])
    await restartAll(cluster)
    expect(await cluster.read("a")).toEqual(["after"])
  })
})

it("a reset doesn't give up a state whose store is only unavailable", async () => {
  const cluster = await openWithStore(durable, "a", "b")
  cluster.world.stores.change({ away: "refusing" }, { store: "snapshots" })
  cluster.world.crash("a")
  await cluster.until("the reason is known", () => cluster.why("b", NAME).includes("in the snapshot store"))
  expect(failureOf(await cluster.ask("b", (journals) => journals.reset(NAME)))).toBe("NotRegistered")
  cluster.world.stores.heal()
  expect([await cluster.read("b"), cluster.losses]).toEqual([["before"], []])
})

it("without replicas, dropState also registers a freed name again", async () => {
  const cluster = await new JournalCluster(withoutSnapshots).open("a")
  await cluster.write("a", "before")
  await failPermanently(cluster)
  await reset(cluster, "a", { dropState: true })
  expect([await cluster.read("a"), cluster.losses]).toEqual([[], ["StateLost on a", "StateDropped on a"]])
})
