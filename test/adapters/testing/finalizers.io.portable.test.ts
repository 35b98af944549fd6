/** Tests that `TestCluster` releases the resources of all nodes when a test has ended. */
import { Effect, Layer, Schema, Stream } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { Rpc } from "effect/rpc"
import { once } from "node:events"
import { type AddressInfo, createServer } from "node:net"
import { afterEach, describe, expect, it, vi } from "vitest"
import { Handoff, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import * as Web from "@sworm/sworm/web"
import { TIMEOUT_MS } from "../../engine/support.ts"

const Shop = Process.make("Shop", {
  protocol: [Rpc.make("Open"), Rpc.make("Slow"), Rpc.make("Watch", { success: Schema.Int, stream: true })]
})
class Shops extends Sworm.Service<Shops>()("Shops", { processes: [Shop] }) {}

const realPause = Effect.promise(() => new Promise((resolve) => setTimeout(resolve, 1)))

/** A program whose layer, processes and handlers hold resources. `pause` delays each release. */
const makeProgram = (pause: Effect.Effect<unknown> = Effect.void) => {
  const seen = { open: 0, released: [] as Array<string>, otherCode: [] as Array<string> }
  const resource = (name: string) =>
    Effect.acquireRelease(
      Effect.sync(() => void seen.open++),
      () => Effect.map(pause, () => [seen.open--, seen.released.push(name)])
    )
  const note = (name: string) => Effect.sync(() => void seen.otherCode.push(name))
  const ShopLayer = Shops.toLayer(Shop, () => resource("acquire"), {
    init: () => resource("init"),
    run: () => Effect.andThen(resource("run"), Effect.never),
    stop: () => note("stop"),
    handlers: {
      Open: () => Effect.void,
      Watch: () => Stream.never,
      Slow: () => Effect.scoped(Effect.andThen(resource("handler"), Effect.delay(note("handler"), "2 seconds")))
    }
  })
  const Live = Shops.layer.pipe(Layer.provide(ShopLayer), Layer.provide(Layer.effectDiscard(resource("layer"))))
  return { Live, resource, seen }
}

const withFinalizer = (finalizer: Effect.Effect<unknown>) => Layer.effectDiscard(Effect.addFinalizer(() => finalizer))

const spyOnWarnings = (): () => string => {
  const warn = vi.spyOn(console, "warn").mockImplementation(() => {})
  return () => warn.mock.calls.join("\n")
}

afterEach(() => {
  vi.restoreAllMocks()
  vi.useRealTimers()
})

describe("the end of a test on TestCluster", { timeout: TIMEOUT_MS }, () => {
  it.each(TestCluster.backends)("releases a killed node in order, and runs no other code, on %s", async (backend) => {
    const printed = spyOnWarnings()
    const { Live, resource, seen } = makeProgram(Effect.andThen(Effect.sleep("10 seconds"), realPause))
    const { history, historyOf } = await TestCluster.run(Live, { backend, nodes: ["a"] }, function* (cluster) {
      const shop = cluster.client(Shops).ensure(Shop, "x", {})
      yield* shop.Open()
      yield* Effect.forkScoped(Effect.exit(shop.Slow()))
      yield* Effect.forkScoped(
        Effect.exit(cluster.on("a", Effect.scoped(Effect.andThen(resource("on"), Effect.never))))
      )
      yield* cluster.advance("1 second")
      yield* cluster.kill("a")
      yield* cluster.advance("500 millis")
      expect(seen).toMatchObject({ open: 6, released: [] })
      const historyOf = () => [cluster.world.trace.hash, cluster.world.timeline.nowMs, cluster.logs.length]
      return { history: historyOf(), historyOf }
    })
    expect(seen.released.filter((name) => name !== "on")).toEqual(["handler", "run", "init", "acquire", "layer"])
    expect([seen.open, seen.otherCode, historyOf(), printed()]).toEqual([0, [], history, ""])
  })

  it.each(TestCluster.backends)("doesn't fail the calls that the program still waits for, on %s", async (backend) => {
    const printed = spyOnWarnings()
    const errors: Array<unknown> = []
    const calls = Shops.use((shops) =>
      Effect.forEach(
        [
          Stream.runDrain(shops.client(Shop, "x").Watch()),
          shops.client(Shop, "x").Slow(),
          shops.ensure(Shop, "x", {}).Slow()
        ],
        (call: Effect.Effect<unknown, unknown>) => Effect.catch(call, (error) => Effect.sync(() => errors.push(error))),
        { concurrency: "unbounded" }
      )
    )
    const Caller = Layer.effectDiscard(Effect.forkScoped(Effect.delay(calls, "5 seconds")))
    await TestCluster.run(Layer.provideMerge(Caller, makeProgram().Live), { backend }, function* (cluster) {
      yield* cluster.client(Shops).ensure(Shop, "x", {}).Open()
      yield* cluster.advance("6 seconds")
    })
    expect([errors, printed()]).toEqual([[], ""])
  })

  it("releases the running nodes and the runs that a restart has replaced, even if the test fails", async () => {
    const { Live, seen } = makeProgram()
    const test = TestCluster.run(Live, {}, function* (cluster) {
      for (const name of "uvwxyz") yield* cluster.client(Shops).ensure(Shop, name, {}).Open()
      yield* cluster.kill("a")
      yield* cluster.restart("a")
      yield* cluster.restart("b")
      yield* Effect.fail("the end")
    })
    await expect(test).rejects.toThrow("the end")
    expect([seen.open, seen.released.filter((name) => name === "layer").length]).toEqual([0, 5])
  })

  it("releases a node that was killed during its start or its shutdown", async () => {
    const printed = spyOnWarnings()
    const { Live, seen } = makeProgram(Effect.sleep("1 second"))
    const starting = Layer.provide(Layer.effectDiscard(Effect.never), Live)
    await TestCluster.run(Live, { nodes: ["a"] }, function* (cluster) {
      yield* cluster.client(Shops).ensure(Shop, "x", {}).Open()
      yield* Effect.forkScoped(cluster.stop("a"))
      yield* Effect.forkScoped(Effect.exit(cluster.add("b", { program: starting })))
      yield* cluster.eventually(Effect.sync(() => seen.released.length > 0 && seen.open === 4))
      yield* cluster.kill("a")
      yield* cluster.kill("b")
      yield* cluster.advance("5 seconds")
    })
    expect([seen.open, printed()]).toEqual([0, ""])
  })

  it("releases everything without a warning, at whichever moment of a move the test ends", async () => {
    const printed = spyOnWarnings()
    for (let endMs = 0; endMs < 60; endMs += 3) {
      const { Live, seen } = makeProgram()
      await TestCluster.run(Live, { nodes: ["a", "b"] }, function* (cluster) {
        const shops = cluster.client(Shops)
        const names = [..."abcdefghijklmnopqrstuvwxyz"]
        yield* Effect.forEach(names, (name) => shops.register(name, Shop, {}))
        const moves = Handoff.Handoff.use((handoff) =>
          Effect.forEach(names, (name) => Effect.exit(handoff.move("Shops", name, "b")), { concurrency: 4 })
        )
        yield* Effect.forkScoped(Effect.exit(cluster.on("a", moves)))
        yield* cluster.advance(endMs)
        yield* cluster.kill("b")
      })
      expect([endMs, seen.open, printed()]).toEqual([endMs, 0, ""])
    }
  })

  it("frees the port of a web server for the next test", async () => {
    spyOnWarnings()
    const probe = createServer().listen(0, "127.0.0.1")
    await once(probe, "listening")
    const { port } = probe.address() as AddressInfo
    await once(probe.close(), "close")
    const Server = HttpRouter.serve(HttpRouter.add("GET", "/", HttpServerResponse.text("hello"))).pipe(
      Layer.provide(Web.layerServer({ listen: `127.0.0.1:${port}` }))
    )
    for (const _ of [1, 2]) await TestCluster.run(Server, { nodes: ["a"] }, (cluster) => cluster.kill("a"))
    await once(probe.listen(port, "127.0.0.1"), "listening")
    expect(probe.listening).toBe(true)
    await once(probe.close(), "close")
  })

  it.each<[string, Effect.Effect<unknown>, RegExp]>([
    ["dies", Effect.die("broken"), /finalizer of node "a" has failed: broken/],
    ["never ends", Effect.never, /finalizer of node "a" has not ended/],
    ["loops without sleeping", Effect.forever(Effect.yieldNow), /finalizer of node "a" has not ended/]
  ])("only prints a warning if a finalizer of a layer %s", async (_, finalizer, warning) => {
    const printed = spyOnWarnings()
    expect(await TestCluster.run(withFinalizer(finalizer), { nodes: ["a"] }, () => Effect.succeed(1))).toBe(1)
    expect(printed()).toMatch(warning)
  })

  it.each<[string, Effect.Effect<unknown>, RegExp]>([
    ["dies", Effect.die("broken"), /finalizer of "x" of "Shops" has died.*broken/],
    ["never ends", Effect.never, /finalizer of node "a" has not ended/]
  ])("prints a warning and releases the layers if a finalizer of a process %s", async (_, finalizer, warning) => {
    const printed = spyOnWarnings()
    let isReleased = false
    const ShopLayer = Shops.toLayer(Shop, {
      init: () => Effect.addFinalizer(() => finalizer),
      handlers: { Open: () => Effect.void, Watch: () => Stream.never, Slow: () => Effect.void }
    })
    const Live = Layer.provide(Shops.layer, [ShopLayer, withFinalizer(Effect.sync(() => isReleased = true))])
    await TestCluster.run(Live, { nodes: ["a"] }, (cluster) => cluster.client(Shops).ensure(Shop, "x", {}).Open())
    expect([isReleased, printed()]).toEqual([true, expect.stringMatching(warning)])
  })

  it("releases everything without a warning if the machine stalls for more than a second", async () => {
    const printed = spyOnWarnings()
    const stall = Effect.sync(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1050))
    const firstPause = Effect.all([stall, Effect.sleep("5 minutes"), realPause])
    const pause: Effect.Effect<unknown> = Effect.suspend(() => seen.released.length === 0 ? firstPause : Effect.void)
    const { Live, seen } = makeProgram(pause)
    await TestCluster.run(Live, { nodes: ["a"] }, (cluster) => cluster.client(Shops).ensure(Shop, "x", {}).Open())
    expect([seen.released, printed()]).toEqual([["run", "init", "acquire", "layer"], ""])
  })

  it("doesn't depend on the global timers, which a test may fake", async () => {
    const printed = spyOnWarnings()
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] })
    await TestCluster.run(withFinalizer(Effect.never), { nodes: ["a"] }, () => Effect.void)
    expect(printed()).toContain("has not ended")
  })
})
