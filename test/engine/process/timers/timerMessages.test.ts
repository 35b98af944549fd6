// Messages of timers leave room for others, and those of cancelled timers are not handled.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { EngineCluster } from "../../engineCluster.ts"
import { Stage, steer, TIMEOUT_MS } from "../../support.ts"

const Poller = Process.make("Poller", {
  protocol: [
    /** Sets a repeated timer for `Poll`, whose handler takes `forMs`. */
    Rpc.make("Start", { payload: { everyMs: Schema.Int, forMs: Schema.Int } }),
    Rpc.make("Poll", { payload: { forMs: Schema.Int } }),
    Rpc.make("Once", { payload: { afterMs: Schema.Int } }),
    Rpc.make("Pass", { payload: { door: Schema.String } }),
    Rpc.make("Cancel"),
    Rpc.make("Crash"),
    Rpc.make("Ping")
  ],
  restartLimit: { max: 10, within: "1 second" }
})

interface Pollers {
  readonly "~pollers": never
}

type Client = Sworm.SwormClient<typeof Poller>

const NAME = "one@a"

const clusterOf = async (initMs = 0, idleTimeout?: number) => {
  const stage = new Stage()
  class Service extends Sworm.Service<Pollers>()("Pollers", {
    processes: [Poller],
    placement: steer,
    redistribution: "passive",
    idleTimeout
  }) {}
  const implementation = Service.toLayer(Poller, {
    init: () => Effect.andThen(stage.note("init"), Effect.sleep(initMs)),
    handlers: {
      Start: ({ everyMs, forMs }, { timers }) => timers.every("Poll", everyMs, { forMs }),
      Poll: ({ forMs }) => Effect.andThen(stage.note("poll"), Effect.sleep(forMs)),
      Once: ({ afterMs }, { timers }) => timers.after("Poll", afterMs, { forMs: 0 }),
      Pass: ({ door }) => stage.pass(door),
      Cancel: (_, { timers }) => timers.cancel("Poll"),
      Crash: () => Effect.die("asked to"),
      Ping: () => Effect.void
    }
  })
  const cluster = new EngineCluster<Pollers, Client>({
    service: Service,
    layer: Layer.provide(Service.layer, implementation)
  })
  await cluster.form("a", "b")
  await cluster.get("a", (pollers) => pollers.register(NAME, Poller, {}))
  const ask = <A, E>(what: (client: ReturnType<typeof poller>) => Effect.Effect<A, E>) =>
    cluster.get("a", (pollers) => what(poller(pollers)))
  /** How long the process takes to answer, at most, asked now and then. */
  const slowest = async (times: number): Promise<number> => {
    let slowest = 0
    for (let i = 0; i < times; i++) {
      await cluster.pass(997)
      const sinceMs = cluster.nowMs
      await ask((client) => client.Ping())
      slowest = Math.max(slowest, cluster.nowMs - sinceMs)
    }
    return slowest
  }
  return { ask, slowest, stage, cluster }
}

const poller = (pollers: Client) => pollers.client(Poller, NAME, { timeout: "1 minute" })

describe("a repeated timer whose process can't keep up with its period", () => {
  it("leaves time for other messages, since at most one tick is queued", async () => {
    const { ask, slowest, stage } = await clusterOf()
    await ask((client) => client.Start({ everyMs: 20, forMs: 100 }))
    assert.isAtMost(await slowest(5), 110)
    assert.isAtLeast(stage.count("poll"), 30, "it goes on")
  }, TIMEOUT_MS)

  it("still queues at most one tick after a crash and a move", async () => {
    const { ask, slowest, stage, cluster } = await clusterOf()
    await ask((client) => client.Start({ everyMs: 20, forMs: 100 }))
    await ask((client) => Effect.ignore(client.Crash()))
    assert.isAtMost(await slowest(3), 110)
    for (const to of ["b", "a", "b"]) assert.isTrue(Exit.isSuccess(await cluster.ended(cluster.moving(NAME, to, "a"))))
    assert.isAtMost(await slowest(3), 110)
    assert.isAtLeast(stage.count("poll"), 30, "it goes on")
  }, TIMEOUT_MS)

  it("sends only one message when it wakes its process, however long the wake takes", async () => {
    const { ask, stage, cluster } = await clusterOf(500, 50)
    await ask((client) => client.Start({ everyMs: 200, forMs: 0 }))
    const polls = stage.count("poll")
    await cluster.until("it is woken", () => stage.count("init") >= 2)
    assert.strictEqual(stage.count("poll"), polls)
    await cluster.until("it polls", () => stage.count("poll") > polls)
    await cluster.pass(100)
    assert.strictEqual(stage.count("poll"), polls + 1)
  }, TIMEOUT_MS)
})

describe("cancelling a timer", () => {
  const cases = [
    ["of a repeated timer", false, false],
    ["of a timer that fires once", true, false],
    ["of a repeated timer, on another node", false, true],
    ["of a timer that fires once, on another node", true, true]
  ] as const
  it.each(cases)("drops its message that is already waiting in the mailbox (%s)", async (_, isOnce, isMoved) => {
    const { ask, stage, cluster } = await clusterOf()
    if (isOnce) await ask((client) => client.Once({ afterMs: 50 }))
    else await ask((client) => client.Start({ everyMs: 50, forMs: 0 }))
    cluster.begin("a", (pollers) => poller(pollers).Pass({ door: "busy" }))
    await cluster.until("it is busy", () => stage.count("at busy") === 1)
    const cancelled = cluster.begin("a", (pollers) => poller(pollers).Cancel())
    await cluster.pass(200)
    const moving = isMoved ? cluster.moving(NAME, "b", "a") : undefined
    await cluster.pass(10)
    Effect.runSync(stage.open("busy"))
    if (moving !== undefined) assert.isTrue(Exit.isSuccess(await cluster.ended(moving)))
    assert.isTrue(Exit.isSuccess(await cluster.ended(cancelled)))
    await cluster.pass(500)
    assert.strictEqual(stage.count("poll"), 0)
  }, TIMEOUT_MS)
})
