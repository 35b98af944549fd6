// [R7] What remains of two instances of a process when a partition heals. In most tests "a" has the older state, and
// the instance on "b" survives, because its failover has given it the higher epoch.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Scope } from "effect"
import { Journal, JournalCluster, type JournalOptions, NAME, unreadableOn } from "./journals.ts"
import type { EngineClusterOptions } from "../engineCluster.ts"
import { countOf, steerOnAllSides } from "../support.ts"

const splitPair = async (options?: JournalOptions, setup?: EngineClusterOptions): Promise<JournalCluster> => {
  const cluster = await new JournalCluster(options, setup).open("a", "b")
  await cluster.split(["a"], ["b"])
  return cluster
}

/** Registers the name on both sides of a partition. The instance on "a" is older, and survives. */
const registerTwice = async (options?: JournalOptions): Promise<JournalCluster> => {
  const cluster = new JournalCluster(options)
  await cluster.form("a", "b")
  await cluster.part(["a"], ["b"])
  for (const node of "ab") await cluster.register(node)
  return cluster
}

const writeOnce = (cluster: JournalCluster, node: string, line: string, name?: string) =>
  cluster.call(node, (journal) => journal.WriteOnce({ line }), name)

describe("the surviving instance", () => {
  it("has the states, groups, aliases and remembered responses of both instances, and a higher epoch", async () => {
    const cluster = await splitPair({ merges: true })
    for (const node of "ab") {
      await writeOnce(cluster, node, node)
      await cluster.get(node, (journals) =>
        Effect.all([
          journals.join(`group ${node}`, NAME),
          journals.alias(`alias ${node}`, NAME),
          journals.setMetadata(NAME, node)
        ]))
    }
    const [epoch, conflicts] = [cluster.epoch("b", NAME)!, countOf("sworm_conflicts_settled")]
    await cluster.reunite()

    expect([await writeOnce(cluster, "a", "a"), await writeOnce(cluster, "a", "b")]).toEqual([["a"], ["b"]])
    expect([await cluster.read("b", "alias a"), await cluster.read("a", "alias b")]).toEqual([["b", "a"], ["b", "a"]])
    const { groups, metadata, ref } = await cluster.entry("a")
    expect([groups.toSorted(), metadata, ref.node]).toEqual([["group a", "group b"], "b", "b"])
    expect(ref.epoch).toBeGreaterThan(epoch)
    expect([cluster.losses, countOf("sworm_conflicts_settled") - conflicts]).toEqual([[], 1])
  })

  it("keeps its older state without `resolveConflict`, and runs a retried call of the dropped state again", async () => {
    const cluster = await registerTwice()
    for (const node of "ab") await writeOnce(cluster, node, node)
    await cluster.reunite()
    expect(await writeOnce(cluster, "b", "b")).toEqual(["a", "b"])
    expect(cluster.eventsOf("StateDropped")).toHaveLength(1)
  })

  it("continues the lineage of a state that it has taken, so that this state also wins the next conflict", async () => {
    const cluster = await new JournalCluster().open("a", "b", "c")
    await cluster.write("a", "oldest")
    await cluster.split(["a", "b"], ["c"])
    await cluster.write("c", "older")
    await cluster.part(["a"], ["b"])
    await cluster.until("three instances run", () => cluster.running().length === 3)
    cluster.world.network.heal("a", "b")
    await cluster.until("a has handed its state over", () => cluster.eventsOf("Stopped").length === 1)
    await cluster.reunite()
    expect(await cluster.read("c")).toEqual(["oldest"])
  })

  it("doesn't take an older state that has acknowledged nothing", async () => {
    const cluster = await splitPair({ snapshot: "eachCall", placement: steerOnAllSides })
    await cluster.write("b", "acknowledged")
    await cluster.reunite()
    expect(await cluster.read("a")).toEqual(["acknowledged"])
  })

  it.each(
    [
      { snapshot: false, lines: ["b"], dropped: ["a"] },
      { snapshot: "eachCall", lines: ["a", "b"], dropped: [] }
    ] as const
  )("fires or reports the timers of the other instance (snapshot: $snapshot)", async ({ dropped, lines, snapshot }) => {
    const cluster = await splitPair({ merges: true, snapshot })
    for (const line of "ab") await cluster.call(line, (journal) => journal.WriteLater({ line, ms: 4000 }))
    await cluster.reunite()
    await cluster.pass(4000)
    expect((await cluster.read("b")).toSorted()).toEqual(lines)
    expect(cluster.eventsOf("TimerDropped").map(({ timer }) => timer)).toEqual(dropped)
  })

  it("has replicated the merged state when the other instance closes", async () => {
    const cluster = await splitPair({ merges: true, snapshot: { every: "1 hour" } })
    for (const node of "ab") await cluster.write(node, node)
    await cluster.reunite()
    cluster.world.crash("b")
    await cluster.until("a has taken over", () => cluster.running("a").length === 1)
    expect(await cluster.read("a")).toEqual(["b", "a"])
  })
})

it("more conflicts than fit into a batch are each merged once, and a busy instance delays only its own", async () => {
  const cluster = new JournalCluster({ merges: true })
  const names = Array.from({ length: 70 }, (_, index) => `${index}@a`)
  await cluster.form("a", "b")
  await cluster.get(
    "a",
    (journals) => journals.registerAll(Journal, names.map((name) => ({ name, args: { lines: [] } })))
  )
  await cluster.split(["a"], ["b"])
  for (const node of "ab") {
    await cluster.get(
      node,
      (journals) => Effect.forEach(names, (name) => journals.client(Journal, name).Write({ line: `${node} ${name}` }))
    )
  }
  const slowCalls = [..."ab"].map((node, index) =>
    cluster.beginCall(node, (journal) => journal.WriteSlowly({ line: "slow", ms: 4000 }), names[index])
  )
  await cluster.heal()
  await cluster.until("the idle instances have closed", () => cluster.eventsOf("Stopped").length === names.length - 2)
  expect(slowCalls.map(({ exit }) => exit)).toEqual([undefined, undefined])
  await cluster.reunite(names.length)

  const states = await cluster.get(
    "b",
    (journals) => Effect.forEach(names, (name) => journals.client(Journal, name).Read())
  )
  expect(states.map((lines) => lines.toSorted()))
    .toEqual(names.map((name, index) => [`a ${name}`, `b ${name}`, ...index < 2 ? ["slow"] : []]))
  expect([slowCalls.map(({ exit }) => exit?._tag), cluster.losses]).toEqual([["Success", "Success"], []])
})

it.each(["a", "b"])(
  "a process that calls `stop` on %s while its merge waits is deleted on both nodes",
  async (node) => {
    const cluster = await splitPair({ merges: true })
    const stop = cluster.beginCall(node, (journal) => journal.Stop({ afterMs: 3000 }))
    await cluster.heal()
    expect(stop.exit).toBeUndefined()
    expect(await cluster.ended(stop)).toEqual(Exit.void)
    await cluster.reunite(0)
    expect([cluster.isRegistered("a", NAME), cluster.isRegistered("b", NAME)]).toEqual([false, false])
  }
)

describe("a state that the surviving node can't decode", () => {
  it.each([true, false])("makes its own instance survive instead (`resolveConflict`: %s)", async (merges) => {
    const cluster = await splitPair({ merges })
    await cluster.write("a", unreadableOn("b"))
    await cluster.write("b", "b")
    await cluster.reunite()
    expect(cluster.running()).toEqual([`${NAME} on a`])
    expect(await cluster.read("b")).toEqual(merges ? [unreadableOn("b"), "b"] : [unreadableOn("b")])
    expect(cluster.losses).toEqual(merges ? [] : ["StateDropped on a"])
  })

  it("is dropped like any other state if it would have lost anyway", async () => {
    const cluster = await registerTwice()
    await cluster.write("a", "a")
    await cluster.write("b", unreadableOn("a"))
    await cluster.reunite()
    expect([cluster.running(), await cluster.read("b")]).toEqual([[`${NAME} on a`], ["a"]])
    expect(cluster.losses).toEqual(["StateDropped on a"])
  })

  it("stays if neither node can decode the other's state, and the other state is reported as lost", async () => {
    const cluster = await splitPair({ merges: true })
    await cluster.write("a", unreadableOn("b"))
    await cluster.write("b", unreadableOn("a"))
    await cluster.reunite()
    expect([await cluster.read("b"), cluster.losses]).toEqual([[unreadableOn("b")], ["StateLost on a"]])
    expect(cluster.eventsOf("StateLost")[0]!.detail).toContain('without the state from "b"')
  })
})

describe("a state that its own node can't send", () => {
  const settings = { settleTimeout: "1 second", maxStateBytes: 64 * 1024 } as const
  const obstacles = [
    { line: unreadableOn("a"), reason: "does not fit its schema" },
    { line: "x".repeat(100_000), reason: "within settleTimeout" }
  ]

  it.each(obstacles)("is reported as lost ($reason)", async ({ line, reason }) => {
    const cluster = await splitPair({ merges: true }, { settings })
    await cluster.write("a", line)
    await cluster.write("b", "b")
    await cluster.reunite()
    expect([await cluster.read("a"), cluster.losses]).toEqual([["b"], ["StateLost on a"]])
    expect(cluster.eventsOf("StateLost")[0]!.detail).toContain(reason)
  })

  it.each(obstacles)("is replaced by its last snapshot in the merge ($reason)", async ({ line, reason }) => {
    const cluster = await new JournalCluster({ merges: true, snapshot: { every: "100 millis" } }, { settings })
      .open("a", "b", "c")
    await cluster.split(["a", "c"], ["b"])
    await cluster.write("a", "in the snapshot")
    await cluster.pass(500)
    await cluster.write("a", line)
    await cluster.write("b", "b")
    await cluster.reunite()
    expect([await cluster.read("a"), cluster.losses]).toEqual([["b", "in the snapshot"], ["StateDropped on a"]])
    expect(cluster.eventsOf("StateDropped")[0]!.detail).toMatch(new RegExp(`${reason}.* merged the last snapshot`))
  })
})

describe("a name that is adopted on one side of a partition", () => {
  const adoptOn = (cluster: JournalCluster, node: string) =>
    cluster.get(node, (journals) => Scope.provide(journals.adopt(NAME), Scope.makeUnsafe()))

  it("gives way to a later process of that name, which keeps its state", async () => {
    const cluster = new JournalCluster()
    await cluster.form("a", "b")
    await cluster.part(["a"], ["b"])
    await adoptOn(cluster, "a")
    await cluster.register("b")
    await cluster.write("b", "b")
    await cluster.reunite()
    await cluster.until("the adopter is notified", () => cluster.eventsOf("Stopped").length > 0)
    expect(cluster.eventsOf("Stopped")).toMatchObject([{ ref: { node: "a" }, detail: expect.any(String) }])
    expect([await cluster.read("a"), cluster.losses]).toEqual([["b"], []])
  })

  it("stays with the earlier of two adopters, and has the groups of both", async () => {
    const cluster = new JournalCluster()
    await cluster.form("a", "b")
    await cluster.part(["a"], ["b"])
    for (const node of "ba") {
      await adoptOn(cluster, node)
      await cluster.get(node, (journals) => journals.join(node, NAME))
      await cluster.pass(10)
    }
    await cluster.heal()
    await cluster.until("an adopter is notified", () => cluster.eventsOf("Stopped").length > 0)
    expect(cluster.eventsOf("Stopped")).toMatchObject([{ ref: { node: "a" }, detail: expect.stringContaining('"b"') }])
    const { groups, ref } = await cluster.entry("a")
    expect([ref.node, groups.toSorted()]).toEqual(["b", ["a", "b"]])
  })
})

it("deleting a merged process also deletes a third instance that has the loser's registration", async () => {
  const cluster = new JournalCluster()
  await cluster.form("a", "b", "c")
  await cluster.part(["a"], ["b", "c"])
  for (const node of "ab") await cluster.register(node)
  await cluster.until("c knows the second registration", () => cluster.whereis("c", NAME) === "b")
  cluster.world.network.partition(["b"], ["c"])
  cluster.world.network.heal("a", "b")
  await cluster.until(
    "b has lost, and c has taken over",
    () => cluster.eventsOf("Stopped").length === 1 && cluster.running("c").length === 1
  )
  await cluster.get("a", (journals) => journals.unregister(NAME))
  await cluster.reunite(0)
  expect(cluster.eventsOf("StateDropped").at(-1)).toMatchObject({ ref: { node: "c" } })
})

it("[H18] a frozen instance serves again if the survivor's node dies, and has the full time for its next merge", async () => {
  const cluster = await splitPair({ merges: true }, { settings: { settleTimeout: "3 seconds" } })
  await cluster.write("a", "a")
  cluster.beginCall("b", (journal) => journal.WriteSlowly({ line: "never", ms: 60_000 }))
  await cluster.heal()
  await cluster.until("the instance on a is frozen", () => cluster.running("a").length === 0)
  cluster.world.crash("b")
  expect(await cluster.read("a")).toEqual(["a"])

  await cluster.form("b")
  await cluster.split(["a"], ["b"])
  await cluster.write("b", "b")
  await cluster.reunite()
  expect([await cluster.read("a"), cluster.losses]).toEqual([["b", "a"], []])
})

it("an unchanged state isn't merged into the instance that has started from its snapshot", async () => {
  const cluster = await new JournalCluster({ merges: true, snapshot: "eachCall" }).open("a", "b")
  await cluster.write("a", "before")
  cluster.world.hold("a", true)
  await cluster.until("b has taken over", () => cluster.running("b").length === 1)
  await cluster.write("b", "b")
  cluster.world.hold("a", false)
  await cluster.reunite()
  expect([await cluster.read("a"), cluster.losses]).toEqual([["before", "b"], []])
})
