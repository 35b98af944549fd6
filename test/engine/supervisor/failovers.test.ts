// [R4] Failovers that are delayed, fail, or are overtaken by a change of their name.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import { Placement } from "@sworm/sworm"
import { variants } from "../../support/variants.ts"
import { steer } from "../support.ts"
import { Journal, JournalCluster, NAME, unreadableOn } from "./journals.ts"

const awaitRunning = (cluster: JournalCluster, ...instances: ReadonlyArray<string>) =>
  cluster.until(`${instances} runs`, () => cluster.running().join() === instances.join())

const registerAll = (cluster: JournalCluster, names: ReadonlyArray<string>) =>
  cluster.get("a", (journals) => journals.registerAll(Journal, names.map((name) => ({ name, args: { lines: [] } }))))

it("a start that fails is reported and retried with growing pauses, until it succeeds", async () => {
  const cluster = await new JournalCluster().open("a", "b")
  const attemptsMs: Array<number> = []
  cluster.observer.onInit = () =>
    Effect.suspend(() => attemptsMs.push(cluster.nowMs) <= 3 ? Effect.die("no database") : Effect.void)
  cluster.world.crash("a")
  await cluster.until("three starts have failed", () => cluster.eventsOf("StartFailed").length === 3)
  expect(cluster.why("b", NAME)).toContain("no database")
  await awaitRunning(cluster, `${NAME} on b`)
  const [first, second, third] = attemptsMs.slice(1).map((atMs, index) => atMs - attemptsMs[index]!)
  expect([first! > 0, second! > 1.5 * first!, third! > 1.5 * second!]).toEqual([true, true, true])
  expect(cluster.eventsOf("StartFailed")[0]).toMatchObject({
    name: NAME,
    detail: expect.stringContaining("no database")
  })
})

describe("while the `init` of a failover runs,", () => {
  const beginSlowFailover = async (fail: (cluster: JournalCluster) => void, ...nodes: ReadonlyArray<string>) => {
    const cluster = await new JournalCluster().open(...nodes)
    await cluster.write("b", "written on a")
    let hasBegun = false
    cluster.observer.onInit = () => hasBegun ? Effect.void : (hasBegun = true, Effect.sleep(4000))
    fail(cluster)
    await cluster.until("the failover has begun", () => hasBegun)
    return cluster
  }

  it("the previous node may return, and its instance continues", async () => {
    const cluster = await beginSlowFailover(({ world }) => world.network.partition(["a"], ["b"]), "a", "b")
    await cluster.heal()
    await cluster.pass(4000)
    expect([cluster.running(), await cluster.read("b")]).toEqual([[`${NAME} on a`], ["written on a"]])
    expect([cluster.eventsOf("Started").length, cluster.losses]).toEqual([1, []])
  })

  it("the name may get a new registration, which doesn't start with the args of the old one", async () => {
    const cluster = await beginSlowFailover(({ world }) => world.network.partition(["a"], ["b"]), "a", "b")
    await cluster.get("a", (journals) => journals.unregister(NAME))
    await cluster.register("a", NAME, ["new args"])
    await cluster.heal()
    cluster.world.crash("a")
    await awaitRunning(cluster, `${NAME} on b`)
    await cluster.pass(4000)
    expect(await cluster.read("b")).toEqual(["new args"])
  })
})

it("a failover with a quorum begins above the epochs that the previous node has used behind a partition", async () => {
  const cluster = await new JournalCluster({ placement: Placement.quorum(2, steer) }).open("a", "b", "c")
  cluster.world.network.partition(["a"], ["b", "c"])
  for (const _ of [1, 2]) await cluster.crashProcess("a")
  await cluster.read("a")
  const hiddenEpoch = cluster.epoch("a", NAME)!
  await awaitRunning(cluster, `${NAME} on b`)
  expect(cluster.epoch("b", NAME)).toBeGreaterThan(hiddenEpoch)
})

it("more stored processes than may read concurrently all restart, except those that are deleted meanwhile", async () => {
  const cluster = new JournalCluster({ durable: true }, { database: true })
  const names = Array.from({ length: 70 }, (_, index) => `${index}@a`)
  await cluster.form("a", "b")
  await registerAll(cluster, names)
  const onEach = <A, E>(
    names: ReadonlyArray<string>,
    use: (journals: Parameters<Parameters<typeof cluster.get>[1]>[0], name: string) => Effect.Effect<A, E>
  ) =>
    cluster.get("b", (journals) => Effect.forEach(names, (name) => use(journals, name), { concurrency: "unbounded" }))
  await onEach(names, (journals, line) => journals.client(Journal, line).Write({ line }))
  const reading = new Set<unknown>()
  cluster.world.stores.observe(({ args: [, name] }) => void (names.includes(name as string) && reading.add(name)))
  cluster.world.stores.change({ delay: { minMs: 200, maxMs: 200 } })
  cluster.world.crash("a")
  await cluster.until("the first failovers read", () => reading.size > 0)
  const [deleted, ...queued] = names.filter((name) => !reading.has(name))
  expect(queued.length).toBeGreaterThan(0)
  expect(queued.length).toBeLessThan(names.length / 2)
  await cluster.get("b", (journals) => journals.unregister(deleted!))
  const kept = names.filter((name) => name !== deleted)
  await cluster.until("the others run", () => cluster.running().length === kept.length)
  expect(await onEach(kept, (journals, name) => journals.client(Journal, name).Read())).toEqual(
    kept.map((name) => [name])
  )
})

it.each(variants([{}, { coolFrom: 1 }]))(
  "a failover of more names than one batch decides restarts all of them (%j)",
  async (setup) => {
    const cluster = new JournalCluster({}, setup)
    const names = Array.from({ length: 520 }, (_, index) => `${index}@a`)
    await cluster.form("a")
    await registerAll(cluster, names)
    // The second node receives all names together.
    await cluster.form("b")
    cluster.world.crash("a")
    await cluster.until("all have restarted", () => cluster.eventsOf("Started").length === 2 * names.length)
    expect(cluster.running("b")).toHaveLength(names.length)
  }
)

it("a process skips a home that is out of memory", async () => {
  const usedBytes: Record<string, number> = {}
  const cluster = await new JournalCluster({}, {
    memory: (node) => () => [{ of: "heap", usedBytes: usedBytes[node] ?? 0, limitBytes: 100 * 2 ** 20 }]
  }).open("a", "b", "c")
  usedBytes["b"] = 99 * 2 ** 20
  cluster.world.crash("a")
  await awaitRunning(cluster, `${NAME} on c`)
})

describe("a state that the home of a failover can't decode", () => {
  const loseHolder = async (...nodes: ReadonlyArray<string>) => {
    const cluster = await new JournalCluster({ snapshot: "eachCall" }, { isOnLoopback: true }).open(...nodes)
    await cluster.write("a", unreadableOn("b"))
    cluster.world.crash("a")
    return cluster
  }

  it("continues on another node", async () => {
    const cluster = await loseHolder("a", "b", "c")
    await awaitRunning(cluster, `${NAME} on c`)
    expect([await cluster.read("b"), cluster.eventsOf("StartFailed")]).toEqual([[unreadableOn("b")], []])
  })

  it("is reported once, and continues as soon as a node joins that can decode it", async () => {
    const cluster = await loseHolder("a", "b")
    await cluster.until("the reason is known", () => cluster.why("b", NAME).includes("no node can continue"))
    await cluster.pass(2000)
    expect(cluster.eventsOf("StartFailed")).toHaveLength(1)
    await cluster.form("c")
    await cluster.until("it runs on the new node", () => cluster.running("c").length === 1, 2000)
    expect(await cluster.read("b")).toEqual([unreadableOn("b")])
    expect(cluster.why("c", NAME)).not.toContain("no node can continue")
  })
})

it("a state whose nodes have all restarted is reported as lost, and not as unreachable", async () => {
  const cluster = await new JournalCluster({ snapshot: "eachCall" }).open("a", "b", "c")
  await cluster.write("a", "only on a and b")
  await cluster.until("c knows the replica", () => cluster.isAgreed())
  await cluster.pass(500)
  for (const node of "ab") cluster.world.crash(node)
  await cluster.form("a", "b")
  await cluster.until("it has restarted", () => cluster.running().length === 1)
  expect([await cluster.read("c"), cluster.eventsOf("StateUnreachable")]).toEqual([[], []])
  expect(cluster.eventsOf("StateLost")).toMatchObject([{ detail: expect.stringMatching(/are gone: a, b$/) }])
})

it.each([
  {
    reason: /accepts none of the 1 nodes/,
    options: { placement: Placement.make("only a", (_, nodes) => nodes.find(({ id }) => id === "a")) }
  },
  { reason: /no node that may run it has room/, options: { maxChildren: 2 } }
])("processes that can't restart are explained, and logged after a minute ($reason)", async ({ options, reason }) => {
  const cluster = await new JournalCluster(options).open("a", "b")
  await registerAll(cluster, "maxChildren" in options ? ["two@a", "one@b", "two@b"] : ["two@a"])
  cluster.world.crash("a")
  await cluster.pass(55_000)
  expect(cluster.why("b", NAME)).toMatch(reason)
  expect(cluster.warningsOn("b")).not.toContain("more than a minute")
  await cluster.pass(25_000)
  expect(cluster.warningsOn("b").match(/\d+ names? of "Journals" \w+ not run for more than a minute.*/g))
    .toEqual([expect.stringMatching(new RegExp(`^2 names .*"(one|two)@a": .*${reason.source}`))])
})

it("a process that was waiting for its restart after a crash counts as running after a failover", async () => {
  const cluster = await new JournalCluster({ backoff: Schedule.spaced("1 minute") }).open("a", "b")
  const status = async () => (await cluster.get("b", (journals) => journals.explain(NAME))).status
  await cluster.crashProcess("b")
  await cluster.pass(200)
  expect(await status()).toBe("down")
  cluster.world.crash("a")
  await awaitRunning(cluster, `${NAME} on b`)
  expect(await status()).toBe("running")
})

it("[H20] the target of an unfinished move serves only after a source with a quorum has certainly stopped", async () => {
  const cluster = await new JournalCluster({ placement: Placement.keepMajority(steer) }, {
    settings: { handoffTimeout: "300 millis", stopWithin: "12 seconds" }
  }).open("a", "b", "c")
  cluster.observer.onInit = () => Effect.sync(() => cluster.world.network.partition(["a"], ["b", "c"]))
  await cluster.ended(cluster.moving(NAME, "c", "a"))
  const writers: Array<string> = []
  cluster.observer.onWrite = (node) => Effect.sync(() => writers.push(node))
  for (const node of "ac") {
    cluster.beginCall(
      node,
      (journal) => Effect.forever(Effect.delay(Effect.ignore(journal.Write({ line: node })), 100))
    )
  }
  await cluster.until("the target has served for a while", () => writers.filter((node) => node === "c").length === 10)
  expect(writers.join("")).toMatch(/^a+c+$/)
  expect(cluster.eventsOf("StateUnreachable")).toEqual([])
})

it("a home that is out of memory asks the next node if the selected one doesn't respond", async () => {
  const cluster = await new JournalCluster({ durable: true, startTimeout: "1 second" }, {
    database: true,
    memory: (node) => () => [{ of: "heap", usedBytes: node === "b" ? 99 * 2 ** 20 : 0, limitBytes: 100 * 2 ** 20 }]
  }).open("a", "b", "c", "d")
  cluster.world.network.partition(["b"], ["c"])
  cluster.world.crash("a")
  await awaitRunning(cluster, `${NAME} on d`)
})
