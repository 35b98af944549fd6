// An instance whose writes the store rejects, because another instance has stored the process behind a partition.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { JournalCluster, type JournalOptions, NAME } from "./journals.ts"

const durable = { durable: true } as const

const tryToWrite = async (cluster: JournalCluster, node: string, line: string): Promise<boolean> =>
  (await cluster.ended(cluster.beginCall(node, (journal) => journal.Write({ line }))))._tag === "Success"

/** Leaves an instance on "a" that lacks the line "on b". */
const outdate = async (options: JournalOptions): Promise<JournalCluster> => {
  const cluster = await new JournalCluster(options, { database: true }).open("a", "b")
  await cluster.write("a", "before")
  await cluster.split(["a"], ["b"])
  await cluster.write("b", "on b")
  return cluster
}

const awaitWritable = async (cluster: JournalCluster, node: string): Promise<void> => {
  for (const sinceMs = cluster.nowMs; !await tryToWrite(cluster, node, "after"); await cluster.pass(2000)) {
    expect(cluster.nowMs - sinceMs).toBeLessThan(60_000)
  }
}

describe("an outdated instance whose counterpart is lost", () => {
  it.each([false, true])(
    "continues with the stored state, groups, aliases and metadata (the other node restarts: %s)",
    async (restarts) => {
      const cluster = await outdate(durable)
      await cluster.get("b", (journals) => Effect.andThen(journals.join("group", NAME), journals.alias("alias", NAME)))
      expect(await tryToWrite(cluster, "a", "rejected")).toBe(false)
      await cluster.get("b", (journals) => journals.setMetadata(NAME, "latest"))
      const epoch = cluster.epoch("b", NAME)!
      cluster.world.crash("b")
      if (restarts) {
        cluster.world.network.heal()
        await cluster.form("b")
      }
      await awaitWritable(cluster, "a")
      expect(await cluster.read("a", "alias")).toEqual(["before", "on b", "after"])
      const { groups, metadata, ref } = await cluster.entry("a")
      expect([groups, metadata, ref.epoch > epoch]).toEqual([["group"], "latest", true])
    }
  )
})

it("an outdated instance doesn't supersede a counterpart that keeps storing changes", async () => {
  const cluster = await outdate(durable)
  const lines = ["before", "on b"]
  for (let round = 0; round < 5; round++) {
    expect(await tryToWrite(cluster, "a", "rejected")).toBe(false)
    await cluster.pass(5000)
    lines.push(`round ${round}`)
    expect(await cluster.write("b", lines.at(-1)!)).toEqual(lines)
  }
  await cluster.reunite()
  expect(await cluster.read("a")).toEqual(lines)
})

describe("if two clusters share a store", () => {
  const openBoth = async (options: JournalOptions): Promise<JournalCluster> => {
    const cluster = new JournalCluster(options, { database: true })
    cluster.world.network.partition(["a"], ["b"])
    cluster.start("a", "b")
    await cluster.until("each node is a cluster", () => cluster.isTogether(["a"]) && cluster.isTogether(["b"]))
    await cluster.register("a")
    await cluster.write("a", "before")
    return cluster
  }

  it("an instance closes once the store shows that the other cluster has deleted its process", async () => {
    const cluster = await openBoth(durable)
    await cluster.write("b", "on b")
    await cluster.get("b", (journals) => journals.unregister(NAME))
    expect(await tryToWrite(cluster, "a", "rejected")).toBe(false)
    await cluster.until("it has closed", () => cluster.running().length === 0 && !cluster.isRegistered("a", NAME))
    await cluster.register("a")
    expect(await cluster.read("a")).toEqual([])
  })

  it("an instance closes once a change of its groups shows that its process was deleted", async () => {
    const cluster = await openBoth({ durable: true })
    await cluster.read("b")
    await cluster.get("b", (journals) => journals.unregister(NAME))
    await cluster.ask("a", (journals) => journals.join("group", NAME))
    await cluster.until("it has closed", () => cluster.running().length === 0, 2000)
    expect(await cluster.get("a", (journals) => journals.exists(NAME))).toBe(false)
  })

  it("an instance logs that a node of another cluster has changed its state", async () => {
    const cluster = await openBoth(durable)
    await cluster.write("b", "on b")
    expect(await tryToWrite(cluster, "a", "rejected")).toBe(false)
    await awaitWritable(cluster, "a")
    expect(await cluster.read("a")).toEqual(["before", "on b", "after"])
    expect(cluster.warningsOn("a")).toMatch(/newer state of "one@a", from "b", which is no node of this cluster/)
  })
})
