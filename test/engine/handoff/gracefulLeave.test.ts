// A leave is not delayed by processes that can't move, or by the changes of other nodes.
import { assert, describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, Thing, thingsOf, TIMEOUT_MS } from "../support.ts"
import { Job, type JobsOptions, startJobs } from "./jobs.ts"

describe("a node that leaves", () => {
  it("finishes within 20 seconds although a handler never ends", { timeout: TIMEOUT_MS }, async () => {
    const stage = new Stage()
    const cluster = new EngineCluster(thingsOf(stage), { settings: { shutdownTimeout: undefined } })
    await cluster.form("a", "b")
    await cluster.get("a", (things) => things.register("one@a", Thing, { start: 0 }))
    cluster.begin("a", (things) => things.client(Thing, "one@a").Pass({ door: "never", then: "nothing" }))
    await cluster.until("it is busy", () => stage.count("at never") === 1)
    const since = cluster.nowMs
    await cluster.leave("a")
    assert.isBelow(cluster.nowMs - since, 20_000)
  })

  it(
    "shuts down without delay although many registry updates of another node are arriving",
    { timeout: TIMEOUT_MS },
    async () => {
      const cluster = new EngineCluster(thingsOf(new Stage()), { settings: { shutdownTimeout: undefined } })
      // The older node keeps running while the other one is suspended.
      for (const id of ["b", "a"]) await cluster.form(id)
      // too many for one turn: the node that leaves merges them on a timer, and the acknowledgement of its last write follows them
      const many = Array.from({ length: 1000 }, (_, i) => ({ name: `n${i}@b`, args: { start: 0 } }))
      cluster.world.hold("a", true)
      cluster.begin("b", (things) => things.registerAll(Thing, many))
      await cluster.until("b has started its share", () => cluster.names("b").length > 256)
      cluster.world.hold("a", false)
      const since = cluster.nowMs
      await cluster.leave("a")
      assert.isBelow(cluster.nowMs - since, 1000)
    }
  )
})

describe("without `shutdownTimeout`, a leaving node", () => {
  const hangsOnB: JobsOptions = { init: ({ node }) => node === "b" ? Effect.never : Effect.void }
  const settings = (handoffTimeout: number) => ({ settings: { shutdownTimeout: undefined, handoffTimeout } })

  it("gives up after ten seconds without a move", async () => {
    const { leave, register } = await startJobs("ab", hangsOnB, settings(12_000))
    await register(["x@a"])
    expect(await leave("a")).toSatisfy((tookMs) => tookMs >= 10_000 && tookMs < 11_000)
  })

  it("continues for longer while its processes keep moving", async () => {
    const { leave, register, states, work } = await startJobs("ab", {}, settings(20_000))
    await register(["x@a", "y@a"])
    await work("x@a", 6000)
    await work("y@a", 12_000)
    await leave("a")
    expect(await states(["x@a", "y@a"])).toEqual([101, 101])
  })

  it("waits for an unanswered offer to time out if another node can take the process", async () => {
    const { cluster, leave, register, states } = await startJobs("abc", hangsOnB, settings(12_000))
    await register(["x@a"])
    await leave("a")
    expect([await states(["x@a"]), cluster.whereis("c", "x@a")]).toEqual([[1], "c"])
  })
})

describe("a process that is paused after its crashes", () => {
  const startPaused = async (init?: JobsOptions["init"]) => {
    const jobs = await startJobs("ab", { durable: true, restartLimit: { max: 0, within: 1000 }, init }, {
      database: true
    })
    await jobs.register(["x@a"])
    await jobs.cluster.ask("a", (client) => client.client(Job, "x@a").Crash({ afterMs: 0 }))
    await jobs.cluster.pass(50)
    return jobs
  }

  it("moves when its node leaves", async () => {
    const { leave, states, warnings } = await startPaused()
    await leave("a")
    expect([await states(["x@a"]), warnings("a").join().includes("handed over")]).toEqual([[1], false])
  })

  it("doesn't delay its leaving node if it can't start anywhere, because the store has its state", async () => {
    let starts = 0
    const { leave } = await startPaused(() => starts++ === 0 ? Effect.void : Effect.fail("still broken"))
    expect(await leave("a")).toBeLessThan(3000)
  })
})
