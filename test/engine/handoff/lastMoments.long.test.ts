// Nightly only.
/** Tests events that coincide with the end of a process on a leaving node, or with the end of a quorum. */
import { expect, it } from "@effect/vitest"
import { Placement, Process, Sworm } from "@sworm/sworm"
import { Effect, Latch, Layer, Ref, Schema, type Scope, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { EngineCluster } from "../engineCluster.ts"

const Job = Process.make("Job", {
  state: Schema.Int,
  protocol: [Rpc.make("Increment", { success: Schema.Int }), Rpc.make("Hang"), Rpc.make("Work")]
})

interface Setup {
  readonly durable: boolean
  readonly placement?: Placement.Placement
  readonly init?: (name: string) => Effect.Effect<unknown, never, Scope.Scope>
  readonly work?: (state: Ref.Ref<number>) => Effect.Effect<void>
  readonly callTimeout?: number
  readonly mailboxCapacity?: number
  readonly stopMs?: number
  readonly run?: (state: Ref.Ref<number>, name: string) => Effect.Effect<void>
}

const open = async (nodes: ReadonlyArray<string>, { callTimeout, init, run, stopMs = 0, work, ...options }: Setup) => {
  class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], ...options }) {}
  const layer = Jobs.toLayer(Job, {
    init: ({ name }) => Effect.as(init?.(name) ?? Effect.void, 0),
    run: ({ name, state }) => run?.(state, name) ?? Effect.void,
    stop: () => Effect.sleep(stopMs),
    handlers: {
      Increment: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1),
      Hang: () => Effect.never,
      Work: (_, { state }) => work!(state)
    }
  })
  const cluster = new EngineCluster({ service: Jobs, layer: Layer.provide(Jobs.layer, layer) }, {
    database: true,
    settings: { callTimeout, shutdownTimeout: undefined }
  })
  await cluster.form(...nodes)
  // Names are placed on both nodes once the grace period of the join is over.
  await cluster.pass(5000)
  const registerOnA = async (count: number): Promise<ReadonlyArray<string>> => {
    const names: Array<string> = []
    for (let index = 0; names.length < count; index++) {
      const { name, node } = await cluster.get("a", (jobs) => jobs.register(`job-${index}`, Job, {}))
      if (node === "a") names.push(name)
      else await cluster.get("a", (jobs) => jobs.unregister(name))
    }
    return names
  }
  return { cluster, registerOnA }
}

it("a linked process never runs twice if its side of a partition loses the quorum and new nodes form another one", async () => {
  const running: Array<string> = []
  const run: Setup["run"] = (_, name) =>
    Effect.acquireUseRelease(
      Effect.sync(() => running.push(name)),
      () => Effect.never,
      () => Effect.sync(() => running.splice(running.indexOf(name), 1))
    )
  const setup = { durable: true, placement: Placement.quorum(2), stopMs: 4000, run }
  const { cluster, registerOnA } = await open(["a", "b"], setup)
  const names = await registerOnA(8)
  await cluster.get("a", (jobs) => jobs.link({ strategy: "one_for_all", names }))
  await cluster.pass(1000)
  cluster.world.leave("b")
  await cluster.pass(1000)
  await cluster.form("b", "c")
  await cluster.pass(500)
  cluster.world.network.partition(["a"], ["b", "c"])
  await cluster.always("no name runs twice", () => new Set(running).size === running.length, 60_000)
  expect(running).toHaveLength(names.length)
})

it("a leaving node hands a state change to the next node although the write of that change to the store hangs", async () => {
  const trigger = Latch.makeUnsafe()
  const run: Setup["run"] = (state) => trigger.whenOpen(Effect.andThen(trigger.close, Ref.set(state, 10)))
  const { cluster, registerOnA } = await open(["a", "b"], { durable: true, run })
  const [name] = await registerOnA(1)
  await cluster.get("a", (jobs) => jobs.client(Job, name!).Increment())
  cluster.world.stores.change({ away: "silent" }, { node: "a", store: "snapshots" })
  await cluster.get("a", () => trigger.open)
  await cluster.pass(2000)
  const leaving = cluster.world.leave("a")
  await cluster.until("a has left", () => leaving?.exit !== undefined)
  expect(await cluster.get("b", (jobs) => jobs.client(Job, name!).Increment())).toBe(11)
})

it.each([
  ["is called", 1],
  ["is deleted", 0]
])(
  "a process that starts while the last node leaves is reported only if it loses state (it %s, reports: %i)",
  async (next, count) => {
    const { cluster } = await open(["a"], { durable: false, init: () => Effect.sleep(1010) })
    const events: Array<string> = []
    await cluster.get("a", (jobs) =>
      Effect.gen(function* () {
        yield* Effect.forkDetach(Stream.runForEach(jobs.events, ({ _tag }) => Effect.sync(() => events.push(_tag))))
        yield* Effect.forkDetach(Effect.gen(function* () {
          yield* jobs.register("x", Job, {})
          yield* next === "is called" ? jobs.client(Job, "x").Increment() : jobs.unregister("x")
          events.push(next)
        }))
      }))
    await cluster.pass(200)
    const leaving = cluster.world.leave("a")
    await cluster.until("a has left", () => leaving?.exit !== undefined)
    expect(events).toContain(next)
    expect(events.filter((event) => event === "StateLost")).toHaveLength(count)
  }
)

it("the caller of a linked process gets OutcomeUnknown if a shutdown interrupts the handler", async () => {
  const { cluster, registerOnA } = await open(["a"], { durable: true, stopMs: 2000 })
  const names = await registerOnA(2)
  await cluster.get("a", (jobs) => jobs.link({ strategy: "one_for_all", names }))
  const reasons: Array<string> = []
  for (const name of names) {
    await cluster.get(
      "a",
      (jobs) =>
        Effect.forkDetach(Effect.map(Effect.flip(jobs.client(Job, name).Hang()), ({ reason }) => reasons.push(reason)))
    )
  }
  await cluster.pass(200)
  cluster.world.leave("a")
  await cluster.until("both calls have failed", () => reasons.length === 2)
  expect(reasons).toEqual(["OutcomeUnknown", "OutcomeUnknown"])
})

it.each([0, 10, 30])(
  "when two nodes leave %i ms apart and the quorum is lost, a turn whose call to another process fails is not committed",
  async (gapMs) => {
    const work: Setup["work"] = (state) => Effect.andThen(Ref.set(state, 100), callUntilRefused)
    const { cluster, registerOnA } = await open(["a", "b", "c"], {
      durable: true,
      placement: Placement.quorum(2),
      work
    })
    const [caller, callee] = await registerOnA(2)
    const client = await cluster.get("a", (jobs) => Effect.succeed(jobs.client(Job, callee!)))
    const callUntilRefused: Effect.Effect<void> = Effect.ignore(Effect.forever(Effect.delay(client.Increment(), 3)))
    cluster.begin("a", (jobs) => jobs.client(Job, caller!).Work())
    await cluster.pass(100)
    cluster.world.leave("c")
    await cluster.pass(gapMs)
    cluster.world.leave("b")
    await cluster.pass(10_000)
    await cluster.form("b")
    expect(await cluster.get("a", (jobs) => jobs.client(Job, caller!, { timeout: "30 seconds" }).Increment())).toBe(1)
  }
)

it("a process with an uncommitted turn closes as soon as its quorum returns", async () => {
  const closed: Array<string> = []
  const init = (name: string) => Effect.addFinalizer(() => Effect.sync(() => closed.push(name)))
  const { cluster, registerOnA } = await open(["a", "b"], { durable: true, placement: Placement.quorum(2), init })
  const [name] = await registerOnA(1)
  await cluster.get("a", (jobs) => jobs.client(Job, name!).Increment())
  cluster.world.stores.change({ away: "silent" }, { node: "a", store: "snapshots" })
  cluster.begin("a", (jobs) => jobs.client(Job, name!).Increment())
  await cluster.pass(100)
  cluster.world.leave("b")
  await cluster.pass(500)
  expect(closed).not.toContain(name)
  cluster.start("b", "c")
  await cluster.until("the process has closed", () => closed.includes(name!), 2000)
})

it.each([2000, 60_000])(
  "a cast from init to a process that needs %i ms to start is handled or logged as dropped when the node leaves",
  async (initMs) => {
    let startMs = 0
    const init = (name: string): Effect.Effect<unknown> =>
      name === "receiver" ? Effect.sleep(startMs) : Effect.orDie(jobs.cast(Job, "receiver", "Increment"))
    const { cluster } = await open(["a"], { durable: true, init })
    const restart = async (): Promise<string> => {
      const { machine } = cluster.world.nodes.get("a")!
      await cluster.ended(cluster.world.leave("a")!)
      await cluster.form("a")
      return machine.warnings.join()
    }
    await cluster.get("a", (jobs) => jobs.register("receiver", Job, {}))
    await restart()
    startMs = initMs
    const jobs = await cluster.get("a", Effect.succeed)
    await cluster.get("a", () => jobs.register("sender", Job, {}))
    await cluster.pass(100)
    startMs = 0
    const warnings = await restart()
    const count = await cluster.get("a", (jobs) => jobs.client(Job, "receiver").Increment())
    expect([count, warnings.includes("A cast was dropped")]).toEqual(initMs === 2000 ? [2, false] : [1, true])
  }
)

it("a process that stops for lack of a quorum keeps its last state change if the quorum returns meanwhile", async () => {
  const run: Setup["run"] = (state) => Effect.onInterrupt(Effect.never, () => Effect.delay(Ref.set(state, 100), 3000))
  const { cluster, registerOnA } = await open(["a", "b"], { durable: true, placement: Placement.quorum(2), run })
  const [name] = await registerOnA(1)
  await cluster.get("a", (jobs) => jobs.client(Job, name!).Increment())
  cluster.world.leave("b")
  await cluster.pass(500)
  await cluster.form("b")
  await cluster.pass(5000)
  expect(await cluster.get("b", (jobs) => jobs.client(Job, name!).Increment())).toBe(101)
})

it.each([2000, 5000])(
  "an `init` that casts five times to a slowly starting process ends within callTimeout (%i ms), and loses no cast",
  async (callTimeout) => {
    let startMs = 0
    const init = (name: string): Effect.Effect<unknown> =>
      name === "receiver"
        ? Effect.sleep(startMs)
        : Effect.orDie(Effect.replicateEffect(jobs.cast(Job, "receiver", "Increment"), 5))
    const { cluster } = await open(["a"], { durable: true, init, callTimeout })
    await cluster.get("a", (jobs) => jobs.register("receiver", Job, {}))
    await cluster.ended(cluster.world.leave("a")!)
    await cluster.form("a")
    startMs = 8000
    const jobs = await cluster.get("a", Effect.succeed)
    const sinceMs = cluster.nowMs
    await cluster.get("a", () => jobs.register("sender", Job, {}))
    expect(cluster.nowMs - sinceMs).toBeLessThan(callTimeout)
    await cluster.pass(startMs)
    expect(await cluster.get("a", () => jobs.client(Job, "receiver").Increment())).toBe(6)
  }
)

it("a state change survives if the process moves to a node that begins to leave during init", async () => {
  let starts = 0
  const init = () => Effect.sleep(++starts === 2 ? 1010 : 0)
  const run: Setup["run"] = (state) => Effect.onInterrupt(Effect.never, () => Ref.set(state, 100))
  const { cluster, registerOnA } = await open(["a", "b"], { durable: true, init, run, stopMs: 500 })
  const [name] = await registerOnA(1)
  await cluster.get("a", (jobs) => jobs.client(Job, name!).Increment())
  starts = 1
  const leaving = cluster.world.leave("a")!
  await cluster.pass(200)
  await cluster.ended(cluster.world.leave("b")!)
  await cluster.ended(leaving)
  await cluster.form("a")
  expect(await cluster.get("a", (jobs) => jobs.client(Job, name!).Increment())).toBe(101)
})

it("init loses no cast to a slow receiver whose mailbox has room for more than 1,000 casts", async () => {
  let startMs = 0
  const init = (name: string): Effect.Effect<unknown> =>
    name === "receiver"
      ? Effect.sleep(startMs)
      : Effect.orDie(Effect.replicateEffect(jobs.cast(Job, "receiver", "Increment"), 1500))
  const { cluster } = await open(["a"], { durable: true, init, mailboxCapacity: 2000 })
  await cluster.get("a", (jobs) => jobs.register("receiver", Job, {}))
  await cluster.ended(cluster.world.leave("a")!)
  await cluster.form("a")
  startMs = 3000
  const jobs = await cluster.get("a", Effect.succeed)
  await cluster.get("a", () => jobs.register("sender", Job, {}))
  await cluster.pass(20_000)
  expect(await cluster.get("a", () => jobs.client(Job, "receiver").Increment())).toBe(1501)
})
