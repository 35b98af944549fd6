// The next copy of an ended name, and calls by `ensure` that no process has handled.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Process, Sworm, SwormError } from "@sworm/sworm"
import { itVirtual } from "../../support/virtualTime.ts"
import { EngineCluster, failureOf } from "../engineCluster.ts"
import { Stage, steer, Thing, type Things, thingsOf, type ThingsOptions, TIMEOUT_MS } from "../support.ts"

const clusterOf = (stage: Stage, options: ThingsOptions = {}): EngineCluster<Things> =>
  new EngineCluster(thingsOf(stage, options))

const start = (things: Sworm.SwormClient<typeof Thing>) => things.register("one@a", Thing, { start: 0 })

describe("[R2] while a process closes after its registration has ended", () => {
  it("the name is free if its node dies", async () => {
    const stage = new Stage()
    const cluster = clusterOf(stage, { stop: () => stage.pass("the end"), shutdownTimeout: "1 hour" })
    await cluster.form("a", "b", "c")
    await cluster.get("b", start)
    await cluster.get("b", (things) => things.unregister("one@a"))
    const next = cluster.begin("b", start)
    await cluster.pass(20_000)
    assert.strictEqual(stage.count("init one@a"), 1, "copies while the first one closes")
    assert.isUndefined(next.exit)
    cluster.world.crash("a")
    const took = await cluster.until("the next one runs elsewhere", () => cluster.running().length === 1)
    assert.isBelow(took, 5000)
    assert.isTrue(Exit.isSuccess(await cluster.ended(next)))
  }, TIMEOUT_MS)

  it("a new registration of the name waits, and fails with the reason at its timeout", async () => {
    const stage = new Stage()
    const cluster = clusterOf(stage, { stop: () => stage.pass("the end"), shutdownTimeout: "infinite" })
    await cluster.form("a", "b")
    await cluster.get("b", start)
    await cluster.get("b", (things) => things.unregister("one@a"))
    const exit = await cluster.ask("b", start)
    assert.include(String(Option.getOrThrow(Exit.findErrorOption(exit))), `is still closing on "a"`)
    await cluster.get("a", () => stage.open("the end"))
    await cluster.get("b", start)
    assert.strictEqual(stage.count("init one@a"), 2)
  }, TIMEOUT_MS)

  it("a `stop` hook that hangs delays the next registration for shutdownTimeout, and no longer", async () => {
    const stage = new Stage()
    const cluster = clusterOf(stage, { stop: () => Effect.never, shutdownTimeout: "3 seconds" })
    await cluster.form("a", "b")
    await cluster.get("b", start)
    const sinceMs = cluster.nowMs
    await cluster.get("b", (things) => things.unregister("one@a"))
    assert.isBelow(cluster.nowMs - sinceMs, 2500, "unregister does not wait for all of it")
    await cluster.get("b", start)
    assert.isAtLeast(cluster.nowMs - sinceMs, 3000)
    assert.isBelow(cluster.nowMs - sinceMs, 3500)
  }, TIMEOUT_MS)

  it("its node waits for it before it leaves", async () => {
    const stage = new Stage()
    const cluster = clusterOf(stage, { stop: () => Effect.sleep("2 seconds") })
    await cluster.form("a", "b")
    await cluster.get("b", start)
    cluster.begin("a", (things) => things.unregister("one@a"))
    await cluster.until("it closes", () => stage.lines.includes("stop Unregistered"))
    await cluster.leave("a")
    assert.include(stage.lines, "stopped Unregistered")
  }, TIMEOUT_MS)
})

it(
  "a process whose restarts keep failing frees its name, even if a resource that `init` has acquired never closes",
  async () => {
    const stage = new Stage()
    let isBroken = false
    const cluster = clusterOf(stage, {
      snapshot: false,
      init: () =>
        Effect.andThen(
          Effect.acquireRelease(Effect.void, () => isBroken ? Effect.never : Effect.void),
          Effect.suspend(() => isBroken ? Effect.fail("broken") : Effect.void)
        ),
      shutdownTimeout: "1 second"
    })
    await cluster.form("a", "b")
    await cluster.get("b", start)
    isBroken = true
    await cluster.ask("b", (things) => things.client(Thing, "one@a").Crash({ bytes: 1 }))
    const took = await cluster.until("it is given up", () => cluster.names("b").length === 0)
    assert.isBelow(took, 8000)
    isBroken = false
    await cluster.get("b", start)
  },
  TIMEOUT_MS
)

// ---- calls right after the end

const Counter = Process.make("Counter", {
  state: Schema.Int,
  protocol: [Rpc.make("Finish", { payload: { afterMs: Schema.Int } }), Rpc.make("Add", { success: Schema.Int })]
})
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter] }) {}
const CountersLayer = Counters.layer.pipe(
  Layer.provide(Counters.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: {
      Finish: ({ afterMs }, self) => Effect.andThen(afterMs === 0 ? Effect.void : Effect.sleep(afterMs), self.stop),
      Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1)
    }
  })),
  Layer.provide(Memory.layer)
)

describe("a caller whose call has made a process stop itself", () => {
  for (const restart of ["permanent", "transient"] as const) {
    itVirtual(`can immediately call the next instance (restart policy: ${restart})`, () =>
      Effect.gen(function* () {
        const counters = yield* Counters
        const counter = counters.ensure(Counter, "one", {}, { restart })
        for (const afterMs of [0, 1]) {
          yield* counter.Add()
          yield* counter.Finish({ afterMs })
          const added = yield* counter.Add()
          // lets everything else run that follows from the end
          yield* Effect.promise(() => new Promise((resolve) => setImmediate(resolve)))
          assert.deepStrictEqual([added, yield* counter.Add()], [1, 2])
        }
      }).pipe(Effect.provide(CountersLayer)))
  }
})

// ---- calls by `ensure`

const Worker = Process.make("Worker", {
  protocol: [Rpc.make("Do", { payload: { job: Schema.Int }, success: Schema.Int })]
})
class Workers extends Sworm.Service<Workers>()("Workers", { processes: [Worker] }) {}

/** Each handles one message, then ends; or, of those that are `tired`, none. */
const workersOf = (jobs: Array<number>, isTired = false) => {
  let starts = 0
  const layer = Workers.layer.pipe(Layer.provide(Workers.toLayer(Worker, {
    init: () => Effect.sync(() => void starts++),
    run: (self) => isTired ? self.stop : Effect.void,
    handlers: {
      Do: ({ job }, self) =>
        Effect.andThen(Effect.sleep(5), Effect.as(Effect.andThen(self.stop, Effect.sync(() => jobs.push(job))), job))
    }
  })))
  return { app: { service: Workers, layer }, starts: () => starts }
}

/** A process that stores its count elsewhere, and ends when it is idle. */
const Page = Process.make("Page", {
  state: Schema.Int,
  protocol: [Rpc.make("Visit", { success: Schema.Int })],
  idleTimeout: "1 second"
})
class Pages extends Sworm.Service<Pages>()("Pages", { processes: [Page] }) {}

describe("a process that saves its state and ends when it is idle", () => {
  it("has that state again with the next call, whenever that comes", async () => {
    const saved = new Map<string, number>()
    const ends: Array<Process.StopReason> = []
    const layer = Pages.layer.pipe(Layer.provide(Pages.toLayer(Page, {
      init: ({ name }) => Effect.sync(() => saved.get(name) ?? 0),
      handlers: { Visit: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) },
      stop: (reason, { name, state, stop }) =>
        Effect.gen(function* () {
          const count = yield* Ref.get(state)
          yield* Effect.sleep(300)
          saved.set(name, count)
          ends.push(reason)
          if (reason === "Idle") yield* stop
        })
    })))
    const cluster = new EngineCluster<Pages, Sworm.SwormClient<typeof Page>>({ service: Pages, layer })
    await cluster.form("a", "b")
    for (let visit = 1; visit <= 40; visit++) {
      const id = "ab"[visit % 2]!
      assert.strictEqual(await cluster.get(id, (pages) => pages.ensure(Page, "home", {}).Visit()), visit)
      // the pauses cover all cases: before the process is idle, while it closes, and after that
      await cluster.pass(visit * 47)
    }
    assert.isAbove(ends.length, 10)
    await cluster.until("nothing is left of it", () => cluster.names("a").length === 0)
  }, TIMEOUT_MS)
})

describe("a call through `ensure` whose process ends before handling it", () => {
  it("starts the process again: each call is executed once, though each handler ends the process", async () => {
    const done: Array<number> = []
    const cluster = new EngineCluster<Workers, Sworm.SwormClient<typeof Worker>>(workersOf(done).app)
    await cluster.form("a", "b", "c")
    const jobs = Array.from({ length: 30 }, (_, job) => job)
    const calls = jobs.map((job) =>
      cluster.begin("abc"[job % 3]!, (workers) => workers.ensure(Worker, "one", {}).Do({ job }))
    )
    for (const [job, call] of calls.entries()) assert.deepStrictEqual(await cluster.ended(call), Exit.succeed(job))
    assert.deepStrictEqual(done.sort((a, b) => a - b), jobs)
  }, TIMEOUT_MS)

  it("fails in time, after few starts, if the process ends itself each time", async () => {
    const workers = workersOf([], true)
    const cluster = new EngineCluster<Workers, Sworm.SwormClient<typeof Worker>>(workers.app)
    await cluster.form("a", "b")
    const sinceMs = cluster.nowMs
    const exit = await cluster.ask(
      "a",
      (workers) => workers.ensure(Worker, "one", {}, { timeout: "3 seconds" }).Do({ job: 1 })
    )
    assert.strictEqual(failureOf(exit), "CallError")
    assert.isBelow(cluster.nowMs - sinceMs, 3500)
    assert.isBelow(workers.starts(), 40)
  }, TIMEOUT_MS)

  it("isn't confused with a handler's error about a process of the same name in another sworm", async () => {
    let asked = 0
    const Front = Process.make("Front", { protocol: [Rpc.make("Ask", { error: SwormError.CallError })] })
    class Fronts extends Sworm.Service<Fronts>()("Fronts", { placement: steer, processes: [Front] }) {}
    const layer = Fronts.layer.pipe(
      Layer.provide(Fronts.toLayer(Front, {
        init: () => Effect.void,
        handlers: {
          Ask: (_, { name }) =>
            Effect.gen(function* () {
              asked++
              const workers = yield* Workers
              const call = workers.client(Worker, name).Do({ job: 1 })
              // the second call fails with an interruption as the first part of its cause
              if (asked % 2 === 0) yield* Effect.onExit(Effect.interrupt, () => call)
              yield* call
            })
        }
      })),
      Layer.provide(workersOf([]).app.layer)
    )
    const cluster = new EngineCluster<Fronts, Sworm.SwormClient<typeof Front>>({ service: Fronts, layer })
    await cluster.form("a", "b")
    for (const id of ["a", "a", "b", "b"]) {
      const exit = await cluster.ask(id, (fronts) => fronts.ensure(Front, "one@a", {}).Ask())
      const error = Option.getOrThrow(Exit.findErrorOption(exit))
      assert.strictEqual(error._tag === "CallError" && error.reason, "NotRegistered")
    }
    assert.strictEqual(asked, 4)
  }, TIMEOUT_MS)
})
