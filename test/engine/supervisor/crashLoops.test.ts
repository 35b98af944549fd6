/** Tests that a crash loop pauses a process in memory that has snapshots, and costs it neither its name nor its state. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import { JournalCluster, type JournalOptions, NAME } from "./journals.ts"

const EACH_CALL: JournalOptions = { snapshot: "eachCall" }

const open = async (options: JournalOptions, ...nodes: ReadonlyArray<string>): Promise<JournalCluster> => {
  // The proof of a crash lets the second of two nodes continue.
  const cluster = await new JournalCluster(options, { isOnLoopback: true }).open(...nodes)
  await cluster.write("a", "before")
  return cluster
}

const countPauses = (cluster: JournalCluster): number =>
  cluster.eventsOf("GivenUp").filter(({ pauseMs }) => pauseMs !== undefined).length

/** Crashes the process once, while its `init` fails on these nodes. Returns the function that repairs `init`. */
const crashDuringOutage = async (cluster: JournalCluster, ...nodes: ReadonlyArray<string>): Promise<() => void> => {
  cluster.observer.onInit = (node) => nodes.includes(node) ? Effect.die("the service is down") : Effect.void
  await cluster.crashProcess("a")
  await cluster.until("the process has paused twice", () => countPauses(cluster) === 2)
  return () => cluster.observer.onInit = () => Effect.void
}

/** Retries the read for longer than the longest pause. */
const readWhenRunning = (cluster: JournalCluster, node: string): Promise<ReadonlyArray<string>> =>
  cluster.call(node, (journal) => Effect.retry(journal.Read(), { schedule: Schedule.spaced(500), times: 130 }))

describe.each<readonly [string, JournalOptions]>([
  ["after each call", EACH_CALL],
  ["every 100 ms", { snapshot: { every: 100 } }]
])("a process with a snapshot %s", (_, options) => {
  it.each([[["a"]], [["a", "b"]]])("keeps its state after four calls that throw (nodes: %j)", async (nodes) => {
    const cluster = await open(options, ...nodes)
    await cluster.pass(200)
    for (let crashes = 0; crashes < 4; crashes++) await cluster.crashProcess("a")
    await cluster.until("the process pauses", () => countPauses(cluster) === 1)
    expect(await cluster.call("a", (journal) => Effect.flip(journal.Read()))).toMatchObject({ code: "Crashed" })
    expect([await readWhenRunning(cluster, "a"), cluster.losses]).toEqual([["before"], []])
  })

  it("keeps its state after one crash while init needs a service that is down", async () => {
    const cluster = await open(options, "a", "b")
    await cluster.pass(200)
    const repair = await crashDuringOutage(cluster, "a")
    repair()
    expect([await readWhenRunning(cluster, "b"), cluster.losses]).toEqual([["before"], []])
  })
})

describe("a paused process keeps its state", () => {
  it("if its node is killed", async () => {
    const cluster = await open(EACH_CALL, "a", "b")
    await crashDuringOutage(cluster, "a")
    cluster.world.crash("a")
    expect(await readWhenRunning(cluster, "b")).toEqual(["before"])
  })

  it("if its replica is killed, and later its node", async () => {
    const cluster = await open(EACH_CALL, "a", "b")
    await crashDuringOutage(cluster, "a")
    await cluster.form("c")
    cluster.world.crash("b")
    await cluster.untilLasting("b is dead", () => cluster.status("a", "b") !== "alive", 30_000)
    cluster.world.crash("a")
    expect(await readWhenRunning(cluster, "c")).toEqual(["before"])
  })

  it("if another instance runs across a partition, and merges with that instance", async () => {
    const cluster = await open({ ...EACH_CALL, merges: true }, "a", "b")
    await cluster.split(["a"], ["b"])
    await cluster.write("a", "on a")
    await cluster.write("b", "on b")
    const repair = await crashDuringOutage(cluster, "a")
    await cluster.heal()
    repair()
    await cluster.reunite()
    expect(await readWhenRunning(cluster, "b")).toEqual(expect.arrayContaining(["on a", "on b"]))
  })

  it.each([[["a", "b"]], [["b", "a"]]])("in a deploy that replaces %j while init fails everywhere", async (order) => {
    const cluster = await open(EACH_CALL, "a", "b")
    const repair = await crashDuringOutage(cluster, "a", "b", "new-a", "new-b")
    for (const node of order) {
      await cluster.form(`new-${node}`)
      await cluster.leave(node)
    }
    repair()
    expect([await readWhenRunning(cluster, "new-a"), cluster.losses]).toEqual([["before"], []])
  })
})

describe.each([false, true])("a reset with dropState: %s", (dropState) => {
  it.each([true, false])("has an effect that survives a kill (during a pause: %s)", async (isPaused) => {
    const cluster = await open(EACH_CALL, "a", "b")
    const repair = await crashDuringOutage(cluster, "a")
    repair()
    if (!isPaused) await readWhenRunning(cluster, "a")
    await cluster.get("b", (journals) => journals.reset(NAME, { dropState }))
    expect(await cluster.get("a", ({ givenUp }) => givenUp)).toEqual([])
    cluster.world.crash("a")
    expect(await readWhenRunning(cluster, "b")).toEqual(dropState ? [] : ["before"])
  })
})
