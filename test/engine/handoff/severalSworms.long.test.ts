// Nightly only.
// Sworms whose layers depend on each other close in turn, and share the node's `shutdownTimeout`.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { durableWorld } from "../process/places/world.ts"

const Job = Process.make("Job", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { success: Schema.Int }), Rpc.make("Work", { payload: { ms: Schema.Int } })]
})

const swormOf = (id: string, durable: boolean, stop: Effect.Effect<void> = Effect.void) => {
  class Jobs extends Sworm.Service<Jobs>()(id, { processes: [Job], durable, redistribution: "passive" }) {}
  const code = Jobs.toLayer(Job, {
    init: () => Effect.succeed(0),
    stop: () => stop,
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1), Work: ({ ms }) => Effect.sleep(ms) }
  })
  const job = Effect.map(Jobs, (jobs) => jobs.ensure(Job, "job", {}, { timeout: "5 minutes" }))
  return {
    layer: Layer.provide(Jobs.layer, code),
    add: Effect.flatMap(job, (one) => one.Add()),
    work: (ms: number) => Effect.flatMap(job, (one) => one.Work({ ms }))
  }
}

describe.each(["strict", "gossip"] as const)("a node with several sworms, on %s,", (backend) => {
  it.each(["busy handlers", "hanging hooks", "hanging hooks, alone", "a silent store"])(
    "shuts down within 30 seconds even if its processes or its store hang (%s)",
    async (fault) => {
      const stop = fault.startsWith("hanging") ? Effect.never : Effect.void
      const slow = Array.from({ length: 7 }, (_, at) => swormOf(`Slow${at}`, true, stop))
      const last = swormOf("Last", false)
      const app = slow.reduce((below, { layer }) => Layer.provideMerge(layer, below), last.layer)
      const { leave, pass, run, start, world } = durableWorld(app, backend)
      await start("a")
      for (const { add } of [...slow, last]) await run("a", add)
      if (!fault.endsWith("alone")) await start("b")
      await pass(1000)
      if (fault === "a silent store") world.stores.change({ away: "silent" }, { store: "snapshots" })
      for (const { add, work } of slow) world.run("a", fault === "busy handlers" ? work(200_000) : add)
      await pass(100)
      const sinceMs = world.timeline.nowMs
      await leave("a")
      assert.isBelow(world.timeline.nowMs - sinceMs, 30_000)
      // the state of the last sworm survives only by a move
      if (fault === "busy handlers") assert.strictEqual(await run("b", last.add), 2)
    }
  )

  it("still gets its full shutdownTimeout if it stopped hosting some of the sworms long before", async () => {
    const last = swormOf("Last", false)
    const { leave, pass, run, start, world } = durableWorld(last.layer, backend)
    await start("a")
    await run("a", last.add)
    for (let at = 0; at < 5; at++) {
      const { add, layer } = swormOf(`Slow${at}`, true, Effect.never)
      await run("a", Effect.provide(add, layer) as Effect.Effect<number>)
    }
    await start("b")
    await pass(30_000)
    world.run("a", last.work(9000))
    await pass(100)
    await leave("a")
    assert.strictEqual(await run("b", last.add), 2)
  })
})
