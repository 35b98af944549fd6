// Nightly only.
/** Tests that rebalancing risks one process of a type if the old instances have to close first. */
import { Process, Sworm } from "@sworm/sworm"
import * as Observe from "@sworm/sworm/observe"
import { Effect, Latch, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { MIN_RECOVERY_WAIT_MS } from "../../../src/protocol/rules/trialMoves.ts"
import { steer, TIMEOUT_MS } from "../support.ts"
import { EngineCluster } from "../engineCluster.ts"

const Rates = Process.make("Rates", { protocol: [Rpc.make("Get", { success: Schema.Int })] })
class Caches extends Sworm.Service<Caches>()("Caches", { processes: [Rates], durable: false, placement: steer }) {}

const SIZE = 8
const MINUTE = 60_000
/** The manifest in deploy.md has a `minReadySeconds` of 15, and its probe needs 6 seconds to notice a change. */
const UNREADY_WITHIN_MS = 9000

type Load = (node: string, name: string) => Effect.Effect<void>
const works: Load = () => Effect.void
const fails: Load = () => Effect.delay(Effect.die("the service is down"), 5)
const hangs: Load = () => Effect.never
const takes = (ms: number): Load => () => Effect.sleep(ms)
const onNewNode = (load: Load): Load => (node, name) => node === "new" ? load(node, name) : Effect.void

interface Options {
  readonly size?: number
  /** The hook that starts the refresher. */
  readonly refresher?: "init" | "acquire" | "run"
  readonly firstLoad?: Load
  readonly settings?: { readonly redistributeAfter?: number; readonly movesPerSecond?: number }
}

describe.each([true, false])("rebalancing to a new node (strict backend: %s)", { timeout: TIMEOUT_MS }, (isStrict) => {
  /** Starts caches on "a" and "b". Then their `init` begins to run `load`, and their home, the node "new", joins. */
  const addNode = async (
    load: Load,
    { firstLoad = works, refresher = "init", settings, size = SIZE }: Options = {}
  ) => {
    const app = { load: firstLoad, runs: 0, closed: new Set<string>() }
    const refresh = (name: string) =>
      Effect.forkScoped(Effect.ensuring(Effect.never, Effect.sync(() => app.closed.add(name))))
    const ratesOn = (node: string) => {
      const code = {
        init: ({ name }: { readonly name: string }) =>
          Effect.andThen(app.load(node, name), refresher === "init" ? Effect.asVoid(refresh(name)) : Effect.void),
        run: () => Effect.andThen(Effect.sync(() => app.runs++), Effect.never),
        handlers: { Get: () => Effect.succeed(1) }
      }
      return refresher === "acquire"
        ? Caches.toLayer(Rates, ({ name }) => refresh(name), code)
        : Caches.toLayer(Rates, code)
    }
    const options = { callTimeout: 20_000, ...settings }
    const cluster = new EngineCluster((id) => ({ service: Caches, layer: Layer.provide(Caches.layer, ratesOn(id)) }), {
      strict: () => isStrict ? options : undefined,
      settings: options
    })
    await cluster.form("a", "b")
    const names = Array.from({ length: size }, (_, index) => `${index}@new`)
    const countFailures = async (use: (caches: Caches["Service"], name: string) => Effect.Effect<unknown, unknown>) =>
      (await cluster.get(
        "b",
        (caches) => Effect.filter(names, (name) => Effect.isFailure(use(caches, name)), { concurrency: size })
      )).length
    expect(await countFailures((caches, name) => caches.register(name, Rates, {}))).toBe(0)
    app.load = load
    await cluster.form("new")
    const countMoved = () => names.filter((name) => cluster.whereis("new", name) === "new").length
    // The result is `undefined` while the first check waits for the node to announce itself.
    const isReady = () => cluster.look("new", Effect.map(Observe.ready, ({ isWell }) => isWell), undefined)
    return {
      app,
      cluster,
      isReady,
      countDown: () => countFailures((caches, name) => caches.client(Rates, name).Get()),
      untilMoved: (count: number, withinMs: number) =>
        cluster.until(`${count} have moved`, () => countMoved() >= count, withinMs),
      untilUnready: () => cluster.until("the node is not ready", () => isReady() === false, UNREADY_WITHIN_MS)
    }
  }

  it.each<[string, Load, Options]>([
    ["fails", fails, {}],
    ["fails after `acquire`", fails, { refresher: "acquire" }],
    ["fails slowly", (node, name) => Effect.delay(fails(node, name), 3000), {}],
    ["hangs", hangs, {}]
  ])(
    "if `init` can't succeed on any node (it %s), only two processes go down, and the new node is not ready",
    async (_, load, options) => {
      const { app, cluster, countDown, isReady, untilMoved, untilUnready } = await addNode(load, options)
      await untilUnready()
      await cluster.always("the node is not ready", () => isReady() === false, 2.5 * MINUTE)
      expect([await countDown(), app.closed.size]).toEqual([2, 2])
      // The first trials may still be paused when the next trial lets the others move.
      const trials = new Set(app.closed)
      app.load = (_, name) => Effect.sync(() => void trials.delete(name))
      const deadlineMs = cluster.nowMs + 2.5 * MINUTE
      await cluster.until("the trials have restarted", () => trials.size === 0, deadlineMs - cluster.nowMs)
      await untilMoved(SIZE - 2, deadlineMs - cluster.nowMs)
      expect([await countDown(), isReady()]).toEqual([0, true])
    }
  )

  it("a process that refreshes its data in `run` stays available during an outage, and moves afterwards", async () => {
    const { app, countDown, untilMoved, untilUnready } = await addNode(fails, { refresher: "run" })
    await untilUnready()
    expect(await countDown()).toBe(0)
    app.load = works
    await untilMoved(SIZE, MINUTE)
  })

  it.each([["fails", fails], ["hangs", hangs]])(
    "if `init` can't succeed on the new node (it %s), that node is not ready and no call fails",
    async (_, load) => {
      const { cluster, countDown, isReady, untilUnready } = await addNode(onNewNode(load))
      await untilUnready()
      expect(await countDown()).toBe(0)
      await cluster.always("the node is not ready", () => isReady() === false, MINUTE)
    }
  )

  it.each(["init", "acquire"] as const)(
    "if `init` hangs on the new node, no trial fails a call, however many follow (resource in %s)",
    async (refresher) => {
      const tried: Array<string> = []
      const load: Load = (node, name) => Effect.suspend(() => (tried.push(name), hangs(node, name)))
      const { cluster, countDown } = await addNode(onNewNode(load), { refresher })
      while (tried.length < 4) {
        expect(await countDown()).toBe(0)
        await cluster.pass(3000)
      }
      expect(await countDown()).toBe(0)
    }
  )

  it("if the only process fails to start, the new node stays ready", async () => {
    const { app, cluster, isReady } = await addNode(fails, { size: 1 })
    await cluster.always("the node is ready", () => isReady() !== false, UNREADY_WITHIN_MS)
    expect(app.closed.size).toBe(1)
  })

  it.each([
    ["first", "on the new node", 0, 5000],
    ["first", "everywhere", 0, 4 * MINUTE],
    ["second", "everywhere", 1, 5000]
  ])(
    "if a single process fails to start, the others still move (the %s one fails %s)",
    async (_, where, position, withinMs) => {
      const tried = new Set<string>()
      const load: Load = (node, name) => [...tried.add(name)][position] === name ? fails(node, name) : Effect.void
      const { isReady, untilMoved } = await addNode(where === "everywhere" ? load : onNewNode(load))
      await untilMoved(SIZE - 1, withinMs)
      expect(isReady()).toBe(true)
    }
  )

  it.each([1, 2])("in a large sworm, %i broken processes delay the new node by seconds only", async (brokenCount) => {
    const broken = new Set<string>()
    const load: Load = (node, name) =>
      broken.has(name) || (broken.size < brokenCount && broken.add(name)) ? fails(node, name) : Effect.void
    const { isReady, untilMoved } = await addNode(load, { size: 450 })
    await untilMoved(450 - brokenCount, 15_000)
    expect(isReady()).toBe(true)
  })

  it("in a large sworm, an outage takes down one process in 200, and a bad deploy takes down none", async () => {
    for (const [load, expectedDown] of [[fails, 3], [onNewNode(fails), 0]] as const) {
      const { cluster, countDown, isReady, untilUnready } = await addNode(load, { size: 450 })
      await untilUnready()
      await cluster.always("the node is not ready", () => isReady() === false, MINUTE)
      expect(await countDown()).toBe(expectedDown)
    }
  })

  it("if the first move, which tests the new node, hangs and can't be interrupted, the other processes still move", async () => {
    const device = Latch.makeUnsafe()
    let trial: string | undefined
    const connect: Load = (_, name) => (trial ??= name) === name ? Effect.uninterruptible(device.await) : Effect.void
    const { isReady, untilMoved } = await addNode(connect, { refresher: "acquire" })
    await untilMoved(SIZE, MIN_RECOVERY_WAIT_MS + 2 * MINUTE).finally(() => device.openUnsafe())
    expect(isReady()).toBe(true)
  })

  it.each([["starting", hangs], ["down", fails]])(
    "if the process that is moved first as a test is deleted (while it is %s), the others still move",
    async (_, load) => {
      const { app, cluster, untilMoved, untilUnready } = await addNode(load)
      await untilUnready()
      await cluster.get("a", (caches) => caches.unregister([...app.closed][0]!))
      app.load = works
      await untilMoved(SIZE - 1, 10_000)
    }
  )

  it("if `init` is always slow, all processes move and the node stays ready", async () => {
    const { cluster, isReady, untilMoved } = await addNode(takes(15_000), { firstLoad: takes(15_000) })
    await cluster.always("the node is ready", () => isReady() !== false, 20_000)
    await untilMoved(SIZE, 20_000)
  })

  it("if `init` has become slow, but ends within `callTimeout`, no call fails and all processes move", async () => {
    const { countDown, isReady, untilMoved } = await addNode(takes(15_000))
    await untilMoved(1, 1000)
    expect([await countDown(), isReady()]).toEqual([0, true])
    await untilMoved(SIZE, 20_000)
  })

  it("if `init` is slow only on the new node, the second attempt to move a process there succeeds", async () => {
    const { isReady, untilMoved } = await addNode(onNewNode(takes(25_000)))
    await untilMoved(SIZE - 1, 2 * MINUTE)
    expect(isReady()).toBe(true)
  })

  it("`Handoff.move` and a leaving node don't wait for the first move, which tests the new node", async () => {
    const { app, cluster, untilMoved } = await addNode(takes(15_000), { firstLoad: takes(15_000) })
    await cluster.untilLasting("the trial starts", () => app.closed.size === 1, 500)
    const name = cluster.names("a").find((name) => !app.closed.has(name))!
    expect((await cluster.ended(cluster.moving(name, "new", "a")))._tag).toBe("Success")
    cluster.world.leave("a")
    await untilMoved(SIZE, 1000)
  })

  it.each([20, 200])(
    "%i healthy processes move in two rounds, and the new node postpones only one move request",
    async (size) => {
      const { app, countDown, untilMoved } = await addNode(takes(100), { size })
      await untilMoved(size, 2000)
      expect([await countDown(), app.runs]).toEqual([0, 2 * size + 1])
    }
  )

  it.each([20, 200])(
    "during an outage, each attempt to rebalance interrupts `run` in only one of %i processes",
    async (size) => {
      const { app, cluster } = await addNode(fails, { size })
      // The pause between rounds doubles from one second, and starts over after the second trial.
      await cluster.always("at most nine runs have restarted", () => app.runs <= size + 9, 50_000)
      expect(app.closed.size).toBe(2)
    }
  )

  it.each([
    [{ redistributeAfter: 2 * MINUTE }, 4000],
    [{ movesPerSecond: 1 }, (SIZE + 2) * 1000]
  ])(
    "processes whose moves were postponed don't wait for the rebalancing delay a second time (%o)",
    async (settings, withinMs) => {
      const { untilMoved } = await addNode(takes(1500), { settings })
      await untilMoved(1, 3 * MINUTE)
      await untilMoved(SIZE, withinMs)
    }
  )
})
