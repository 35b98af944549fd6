// Every cause of a deletion, on every setup, must leave the same result.
import { assert, describe, it, vi } from "@effect/vitest"
import { Effect, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sends, Sworm } from "@sworm/sworm"
import { Method } from "../../../src/messaging/requests/table.ts"
import { steer, TIMEOUT_MS } from "../support.ts"
import { EngineCluster, type EngineClusterOptions, failureOf } from "../engineCluster.ts"

const Cart = Process.make("Cart", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { success: Schema.Int }), Rpc.make("Stop"), Rpc.make("Crash")]
})
type CartsClient = Sworm.SwormClient<typeof Cart>

const weather = { delay: { minMs: 1, maxMs: 40 } }
const strict = () => ({})

interface Setup {
  readonly setup: string
  readonly durable: boolean
  readonly snapshot?: false
  readonly options: () => EngineClusterOptions
}

const SETUPS: ReadonlyArray<Setup> = [
  { setup: "gossip", durable: false, options: () => ({}) },
  { setup: "strict", durable: false, options: () => ({ strict }) },
  { setup: "gossip, without snapshots", durable: false, snapshot: false, options: () => ({}) },
  { setup: "strict, without snapshots", durable: false, snapshot: false, options: () => ({ strict }) },
  { setup: "gossip, durable", durable: true, options: () => ({ database: true }) },
  { setup: "strict, durable", durable: true, options: () => ({ strict, database: true }) }
]

interface Cause {
  readonly cause: string
  readonly options?: Sworm.RegisterOptions
  /** Returns when the caller has learned of the deletion. */
  readonly run: (carts: CartsClient, name: string) => Effect.Effect<unknown, unknown>
  readonly reasons: ReadonlyArray<Process.StopReason>
  /** Whether the response promises that a durable deletion is stored. */
  readonly isAcknowledged?: true
  readonly event?: "GivenUp"
}

const stop = (carts: CartsClient, name: string) => carts.client(Cart, name).Stop()
const crash = (carts: CartsClient, name: string) => Effect.ignore(carts.client(Cart, name).Crash())
const untilAbsent = (carts: CartsClient, name: string) =>
  Effect.repeat(Effect.delay(carts.running().whereis(name), 5), { until: ({ _tag }) => _tag === "None" })

const CAUSES: ReadonlyArray<Cause> = [
  {
    cause: "unregister",
    run: (carts, name) => carts.unregister(name),
    reasons: ["Unregistered"],
    isAcknowledged: true
  },
  { cause: "self.stop", run: stop, reasons: ["Ended"], isAcknowledged: true },
  {
    cause: "self.stop beside unregister",
    run: (carts, name) =>
      Effect.forEach(
        [stop(carts, name), carts.unregister(name)],
        (one: Effect.Effect<void, unknown>) => Effect.ignore(one),
        { concurrency: 2 }
      ),
    reasons: ["Ended", "Unregistered"],
    isAcknowledged: true
  },
  { cause: "an expired lease", options: { lease: 2000 }, run: untilAbsent, reasons: ["Unregistered"] },
  { cause: "a crash of a temporary process", options: { restart: "temporary" }, run: crash, reasons: ["Crashed"] },
  {
    cause: "a permanent failure",
    options: { restartLimit: { max: 0, within: 1000 } },
    run: (carts, name) => Effect.andThen(crash(carts, name), untilAbsent(carts, name)),
    reasons: ["Crashed"],
    event: "GivenUp"
  }
]

const cartsOn = async ({ durable, options, snapshot }: Setup, hookMs: number) => {
  const log: Record<string, Array<string>> = {}
  const events: Record<string, Array<string>> = {}
  const note = (name: string, line: string) => Effect.sync(() => void (log[name] ??= []).push(line))
  class Carts extends Sworm.Service<Carts>()("Carts", { processes: [Cart], durable, snapshot, placement: steer }) {}
  const implementation = Carts.toLayer(Cart, {
    init: ({ name }) => Effect.as(note(name, "init"), 0),
    stop: (reason, { name }) => hookMs === 0 ? note(name, reason) : Effect.delay(note(name, reason), hookMs),
    handlers: {
      Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1),
      Stop: (_, self) => self.stop,
      Crash: () => Effect.die("a bug")
    }
  })
  const app = { service: Carts, layer: Layer.provide(Carts.layer, implementation) }
  const cluster = new EngineCluster<Carts, CartsClient>(app, { weather, ...options() })
  cluster.world.stores.change(weather)
  await cluster.form("a", "b", "c")
  cluster.begin(
    "c",
    (carts) =>
      Stream.runForEach(
        carts.events,
        (event) =>
          Effect.sync(() => {
            if (event._tag === "Stopped" || event._tag === "GivenUp") (events[event.ref.name] ??= []).push(event._tag)
          })
      )
  )
  return { cluster, events, log }
}

describe.each(SETUPS)("on $setup", { timeout: TIMEOUT_MS }, (setup) => {
  // A process with snapshots pauses instead of failing permanently.
  const causes = CAUSES.filter(({ event }) => setup.snapshot === false || event === undefined)

  it.each([0, 500, 3000])(
    "each kind of deletion closes the instance once, and frees its name (stop hook of %i ms)",
    async (hookMs) => {
      const { cluster, events, log } = await cartsOn(setup, hookMs)
      const check = async (
        { cause, event, isAcknowledged, options, reasons, run }: Cause,
        deleter: string,
        next: string
      ) => {
        const name = `${cause} from ${deleter}, then ${next}@c`
        await cluster.get(
          deleter,
          (carts) => Effect.andThen(carts.register(name, Cart, {}, options), carts.client(Cart, name).Add())
        )
        await cluster.get(deleter, (carts) => run(carts, name))
        if (setup.durable && isAcknowledged && deleter === next) {
          assert.isFalse(await cluster.get(deleter, (carts) => carts.exists(name)), name)
        }
        await cluster.get(next, (carts) => carts.register(name, Cart, {}))
        assert.strictEqual(await cluster.get(next, (carts) => carts.client(Cart, name).Add()), 1, name)
        assert.include(reasons.map((reason) => `init,${reason},init`), log[name]!.join(), name)
        assert.deepStrictEqual(events[name], [event ?? "Stopped"], name)
      }
      for (const cause of causes) {
        for (const [deleter, next] of ["aa", "bb", "cc", "ab", "ca"]) await check(cause, deleter!, next!)
      }
    }
  )

  it("the response to self.stop precedes the end of a slow stop hook: within 1 s, or 3 s if durable on a strict backend", async () => {
    const { cluster } = await cartsOn(setup, 4000)
    await cluster.get("a", (carts) => carts.register("cart@c", Cart, {}))
    const sinceMs = cluster.nowMs
    await cluster.get("a", (carts) => stop(carts, "cart@c"))
    assert.isBelow(cluster.nowMs - sinceMs, setup.durable && setup.options().strict ? 3000 : 1000)
  })

  it("a living process keeps its name, also while its node doesn't respond", async () => {
    const { cluster } = await cartsOn(setup, 0)
    const name = cluster.nameAt("a", (n) => `cart ${n}@c`)
    await cluster.get("a", (carts) => carts.register(name, Cart, {}))
    for (const isCutOff of [false, true]) {
      if (isCutOff) cluster.world.network.partition(["c"], ["a", "b"])
      const registration = cluster.begin("a", (carts) => carts.register(name, Cart, {}))
      assert.isTrue(await cluster.get("a", (carts) => carts.exists(name)))
      assert.strictEqual(failureOf(await cluster.ended(registration)), "NameTaken")
    }
  })
})

it("concurrent checks of whether 20 or 200 processes are alive share one request to their node", {
  timeout: TIMEOUT_MS
}, async () => {
  const { cluster } = await cartsOn(SETUPS.find(({ setup }) => setup === "strict, durable")!, 0)
  const names = Array.from({ length: 200 }, (_, n) => `cart ${n}@c`)
  const concurrently = { concurrency: "unbounded" } as const
  await cluster.get("a", (carts) => Effect.forEach(names, (name) => carts.register(name, Cart, {}), concurrently))
  for (const count of [20, 200]) {
    const requests = vi.spyOn(Method.deleted.body, "encode")
    const results = await cluster.get("a", ({ exists }) => Effect.forEach(names.slice(0, count), exists, concurrently))
    assert.deepStrictEqual([results.filter(Boolean).length, requests.mock.calls.length], [count, 1])
    requests.mockRestore()
  }
})

describe.each(SETUPS.filter(({ durable }) => durable))("on $setup", { timeout: TIMEOUT_MS }, ({ options }) => {
  it("a process that stops with a pending send counts as deleted, but registering its name waits until the send has arrived", async () => {
    const Till = Process.make("Till", { state: Schema.Int, protocol: [Rpc.make("Pay")] })
    class Shop extends Sworm.Service<Shop>()("Shop", { processes: [Cart, Till], durable: true, placement: steer }) {}
    let payments = 0
    const layer = Layer.provide(Shop.layer, [
      Shop.toLayer(Till, {
        init: () => Effect.succeed(0),
        handlers: { Pay: () => Effect.delay(Effect.sync(() => void payments++), 2000) }
      }),
      Shop.toLayer(Sends.from(Cart, [Till]), {
        init: () => Effect.succeed(0),
        returned: () => Effect.void,
        handlers: {
          Add: () => Effect.succeed(0),
          Crash: () => Effect.void,
          Stop: (_, self) => Effect.andThen(self.send(Till, "till@b", "Pay", undefined, { start: {} }), self.stop)
        }
      })
    ])
    const cluster = new EngineCluster({ service: Shop, layer }, options())
    await cluster.form("a", "b", "c")
    await cluster.get("a", (shop) => shop.ensure(Cart, "cart@c", {}).Stop())
    assert.deepStrictEqual([await cluster.get("a", (shop) => shop.exists("cart@c")), payments], [false, 0])
    await cluster.get("a", (shop) => shop.register("cart@c", Cart, {}))
    assert.strictEqual(payments, 1)
  })
})
