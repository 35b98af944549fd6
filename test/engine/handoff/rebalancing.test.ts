/** Tests which processes rebalancing moves, and when. */
import { describe, expect, it } from "@effect/vitest"
import { Handoff, Placement } from "@sworm/sworm"
import { Effect } from "effect"
import { steer } from "../support.ts"
import { Job, namesAt, startJobs } from "./jobs.ts"

describe("with `movesPerSecond`, rebalancing", () => {
  /** Returns when "b" has received the first of six processes. The others follow at intervals of 250 ms. */
  const startSlowly = async () => {
    const jobs = await startJobs("a", {}, { settings: { movesPerSecond: 4 } })
    await jobs.register(namesAt("b", 6))
    jobs.cluster.start("b")
    const countMoved = () => jobs.starts.length - 6
    await jobs.cluster.until("the first process has moved", () => countMoved() > 0)
    return { ...jobs, countMoved }
  }

  it("moves one process at a time, stops while it is paused, and then continues", async () => {
    const { cluster, countMoved, handoff } = await startSlowly()
    await cluster.pass(600)
    expect(countMoved()).toBe(3)
    await handoff("a", ({ pause }) => pause())
    await cluster.pass(1200)
    expect(countMoved()).toBe(3)
    await handoff("a", ({ resume }) => resume())
    await cluster.pass(400)
    expect(countMoved()).toBe(5)
  })

  it("keeps to the limit when the cluster changes", async () => {
    const { cluster, countMoved } = await startSlowly()
    cluster.start("c")
    await cluster.pass(600)
    expect(countMoved()).toBeLessThanOrEqual(3)
  })

  it("doesn't slow down a node that leaves", async () => {
    const { countMoved, leave } = await startSlowly()
    expect(await leave("a")).toBeLessThan(250)
    expect(countMoved()).toBe(6)
  })
})

describe("rebalancing", () => {
  it("moves no further process once it is paused", async () => {
    const { cluster, handoff, register } = await startJobs("a", {
      init: ({ node }) => Effect.sleep(node === "b" ? 200 : 0)
    }, { settings: { concurrentMoves: 1 } })
    await register(namesAt("b", 3))
    cluster.start("b")
    await cluster.until("the first move has begun", () => cluster.running("a").length === 2)
    await handoff("a", ({ pause }) => pause())
    await cluster.pass(1000)
    expect(cluster.running("b")).toHaveLength(1)
  })

  it("asks the placement again after `resume`, although the cluster has not changed", async () => {
    let home = "a"
    const placement = Placement.make("table", (_, candidates) => candidates.find(({ id }) => id === home))
    const { cluster, handoff, register } = await startJobs("ab", { placement })
    await register(["x"])
    await cluster.pass(200)
    home = "b"
    await handoff("a", ({ resume }) => resume())
    await cluster.until("the process has moved", () => cluster.whereis("a", "x") === "b", 200)
  })

  it("moves each process as soon as its own `minResidence` is over", async () => {
    const { cluster, register } = await startJobs("a", {}, { settings: { minResidence: 2000 } })
    const sinceMs = cluster.nowMs
    await register(["old@b"])
    await cluster.pass(500)
    await register(["young@b"])
    cluster.start("b")
    for (const [name, dueMs] of [["old@b", 2000], ["young@b", 2500]] as const) {
      await cluster.until(`${name} has moved`, () => cluster.whereis("a", name) === "b")
      expect(cluster.nowMs - sinceMs - dueMs).toSatisfy((lateMs) => lateMs >= 0 && lateMs < 150)
    }
  })

  it("moves a process that was still starting when its home joined", async () => {
    const { cluster } = await startJobs("a", { init: ({ node }) => Effect.sleep(node === "a" ? 3000 : 0) })
    cluster.begin("a", (jobs) => jobs.register("x@b", Job, {}))
    await cluster.pass(10)
    await cluster.form("b")
    await cluster.until("the process has moved", () => cluster.whereis("a", "x@b") === "b", 3500)
  })

  it("retries a rejected move with growing pauses, and immediately after a change of the cluster", async () => {
    const { cluster, register, starts } = await startJobs("a", {
      init: ({ name, node }) => name === "broken@b" && node === "b" ? Effect.fail("not here") : Effect.void
    })
    const countAttempts = () => starts.filter((start) => start === "broken@b on b").length
    await register(["broken@b", "healthy@b"])
    await cluster.form("b")
    await cluster.pass(10_000)
    expect(cluster.running()).toEqual(["broken@b on a", "healthy@b on b"])
    const before = countAttempts()
    expect(before).toSatisfy((count) => count >= 4 && count <= 7)
    await cluster.form("c")
    await cluster.pass(1500)
    expect(countAttempts() - before).toBeGreaterThanOrEqual(2)
  })

  it("asks a process only once if it declines to move", async () => {
    let requests = 0
    const beginHandoff = () => Effect.sync(() => (requests++, Handoff.ignore))
    const { cluster, register } = await startJobs("a", { beginHandoff })
    await register(["x@b"])
    await cluster.form("b")
    await cluster.pass(1500)
    expect([requests, cluster.running()]).toEqual([1, ["x@b on a"]])
  })

  it("doesn't interrupt a process whose home is full, and moves it once there is room", async () => {
    let runs = 0
    const run = ({ name }: { readonly name: string }) => (name === "x@b" && runs++, Effect.never)
    const { cluster, register } = await startJobs("ab", { maxChildren: 1, run })
    await register(["first@b"])
    await cluster.pass(3000)
    await register(["x@b"])
    await cluster.pass(2000)
    expect([runs, cluster.whereis("a", "x@b")]).toEqual([1, "a"])
    await cluster.get("a", (jobs) => jobs.unregister("first@b"))
    await cluster.until("the process has moved", () => runs === 2, 30_000)
    expect(cluster.running()).toEqual(["x@b on b"])
  })
})

describe("under a placement by load, rebalancing", () => {
  it("moves only the newest processes, until the node is within its limit", async () => {
    const { cluster, register, starts, states } = await startJobs("a", { placement: Placement.leastLoaded })
    const names = [..."0123456789"]
    await register(names)
    await cluster.form("b")
    await cluster.pass(2500)
    // The limit is the node's share of five processes, plus one.
    expect(starts.slice(10).sort()).toEqual(["6 on b", "7 on b", "8 on b", "9 on b"])
    expect(await states(names)).toEqual(names.map(() => 1))
  })

  it("moves the excess processes after those that the placement doesn't allow on the node", async () => {
    let isBanned = false
    const placement: Placement.Placement = {
      ...steer,
      isSticky: true,
      limit: ({ id }) => id === "a" ? 2 : Infinity,
      allows: (name, { id }) => !(isBanned && name === "0" && id === "a"),
      pick: (_, candidates) => candidates.find(({ id }) => id === "b") ?? candidates[0]
    }
    const { cluster, handoff, register, starts } = await startJobs("a", { placement })
    await register([..."0123"])
    await handoff("a", ({ pause }) => pause())
    await cluster.form("b")
    await cluster.pass(3000)
    isBanned = true
    await handoff("a", ({ resume }) => resume())
    await cluster.pass(500)
    expect(starts.slice(4)).toEqual(["0 on b", "3 on b"])
  })
})
