// A call through `ensure` registers an unknown name without a lookup, and keeps the timeouts that it has with a lookup.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Layer, Ref, Schema, Tracer } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { Method } from "../../../src/messaging/requests/table.ts"
import { msgpack } from "../../../src/protocol/wire/codec.ts"
import { asArray, Channel } from "../../../src/protocol/wire/wire.ts"
import { EngineCluster } from "../engineCluster.ts"
import { TIMEOUT_MS } from "../support.ts"
import { loseFrames } from "./lostFrames.ts"

const TRIP_MS = 20

const Counter = Process.make("Counter", {
  args: { initMs: Schema.Int, fails: Schema.Boolean },
  state: Schema.Int,
  protocol: [Rpc.make("Add", { success: Schema.Int })]
})
class Counters
  extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: false, snapshot: false }) {}

interface AddOptions {
  readonly initMs?: number
  readonly fails?: boolean
  readonly timeout?: number
}

const methodOf = (number: unknown): string | undefined =>
  (["acknowledge", "locate", "register"] as const).find((name) => Method[name].number === number)

/** Three settled nodes, and a new name whose registrar and home is `b`. `requests` has what `a` has asked. */
const open = async () => {
  const inits: Array<string> = []
  const layer = Layer.provide(
    Counters.layer,
    Counters.toLayer(Counter, {
      init: ({ args: { fails, initMs }, name }) => {
        inits.push(name)
        return Effect.andThen(
          initMs > 0 ? Effect.sleep(initMs) : Effect.void,
          fails ? Effect.die("no") : Effect.succeed(0)
        )
      },
      handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
    })
  )
  const cluster = new EngineCluster({ service: Counters, layer })
  await cluster.form("a", "b", "c")
  await cluster.pass(30_000)
  const call = (
    counters: Counters["Service"],
    name: string,
    { fails = false, initMs = 0, timeout = 1000 }: AddOptions = {}
  ) => counters.ensure(Counter, name, { fails, initMs }, { timeout }).Add()
  const add = (name: string, options?: AddOptions) => cluster.begin("a", (counters) => call(counters, name, options))
  // A node learns of the abilities of another node from its first response.
  await cluster.ended(add(cluster.nameAt("b", (n) => `warm-${n}`)))
  cluster.world.network.change({ delay: { minMs: TRIP_MS / 2, maxMs: TRIP_MS / 2 } })
  await cluster.pass(1000)
  inits.length = 0
  const requests: Array<string> = []
  const transport = cluster.transports.get("a")!
  const { send } = transport
  const record: typeof send = (to, channel, frame, lane) => {
    const messages = channel === Channel.request ? asArray(msgpack.decode(frame)).slice(1) : []
    for (const [kind, , number] of messages.map((message) => asArray(message))) {
      if (kind === 0 && methodOf(number) !== undefined) requests.push(methodOf(number)!)
    }
    return send(to, channel, frame, lane)
  }
  Object.assign(transport, { send: record })
  const timed = async (name: string, options?: AddOptions) => {
    const sinceMs = cluster.nowMs
    const exit = await cluster.ended(add(name, options))
    return { exit, ms: cluster.nowMs - sinceMs }
  }
  const machineOf = (id: string) => cluster.world.running.find((node) => node.id === id)!.machine
  return { add, call, cluster, inits, machineOf, name: cluster.nameAt("b", (n) => `new-${n}`), requests, timed }
}

const errorOf = (exit: Exit.Exit<unknown, unknown>): unknown => Effect.runSync(Effect.flip(exit))

describe("the first call to a name of another node", { timeout: TIMEOUT_MS }, () => {
  it("takes two round trips, and no lookup", async () => {
    const { name, requests, timed } = await open()
    const { exit, ms } = await timed(name)
    expect(exit).toEqual(Exit.succeed(1))
    expect(ms).toBeLessThan(3 * TRIP_MS)
    expect(requests).toEqual(["acknowledge", "register"])
  })

  it.each([10, 100])("shares one acknowledgement among %i concurrent calls", async (length) => {
    const { call, cluster, requests } = await open()
    const names = Array.from({ length }, (_, at) => cluster.nameAt("b", (n) => `many-${at}-${n}`))
    await cluster.get(
      "a",
      (counters) => Effect.forEach(names, (name) => call(counters, name), { concurrency: "unbounded" })
    )
    expect(requests.filter((method) => method === "register")).toHaveLength(length)
    // Starting many fibers takes a few turns of the event loop.
    expect(requests.length - length).toBeLessThanOrEqual(length / 10)
  })

  it("doesn't wait for the init of another call", async () => {
    const { call, cluster, name } = await open()
    const slowName = cluster.nameAt("b", (n) => `slow-${n}`)
    const sinceMs = cluster.nowMs
    const winner = await cluster.get(
      "a",
      (counters) =>
        Effect.raceFirst(
          Effect.as(call(counters, slowName, { initMs: 5000 }), "slow"),
          Effect.as(call(counters, name), "quick")
        )
    )
    expect(winner).toBe("quick")
    expect(cluster.nowMs - sinceMs).toBeLessThan(3 * TRIP_MS)
  })

  it.each([1500, 8000])("doesn't count an init of %i ms against its timeout", async (initMs) => {
    const { inits, name, requests, timed } = await open()
    expect((await timed(name, { initMs })).exit).toEqual(Exit.succeed(1))
    expect(inits).toEqual([name])
    expect(requests).not.toContain("locate")
  })

  it("fails with the error of its only init", async () => {
    const { inits, name, timed } = await open()
    expect(errorOf((await timed(name, { fails: true })).exit)).toMatchObject({ _tag: "StartFailed" })
    expect(inits).toEqual([name])
  })

  it.each([200, 2000])(
    "times out after %i ms if the registrar is stalled, and starts nothing later",
    async (timeout) => {
      const { cluster, inits, name, timed } = await open()
      cluster.world.hold("b", true)
      const { exit, ms } = await timed(name, { timeout })
      expect(errorOf(exit)).toMatchObject({ _tag: "CallError", reason: "Timeout", name })
      expect(Math.abs(ms - timeout)).toBeLessThanOrEqual(TRIP_MS)
      await cluster.pass(TRIP_MS)
      cluster.world.hold("b", false)
      await cluster.always("nothing starts", () => inits.length === 0, 5000)
    }
  )

  it("counts the wait for a missing acknowledgement against its timeout", async () => {
    const { cluster, name, timed } = await open()
    loseFrames(cluster, { what: "acknowledge requests" }, { what: "register requests" }, { what: "locate requests" })
    const { exit, ms } = await timed(name, { timeout: 5000 })
    expect(errorOf(exit)).toMatchObject({ _tag: "CallError", reason: "Timeout", name })
    expect(Math.abs(ms - 5000)).toBeLessThanOrEqual(TRIP_MS)
  })

  it("keeps its own timeout beside a call with a longer one", async () => {
    const { call, cluster, name } = await open()
    const other = cluster.nameAt("b", (n) => `other-${n}`)
    cluster.world.hold("b", true)
    const sinceMs = cluster.nowMs
    await cluster.ask(
      "a",
      (counters) => Effect.raceFirst(call(counters, other, { timeout: 20_000 }), call(counters, name, { timeout: 200 }))
    )
    expect(cluster.nowMs - sinceMs).toBeLessThanOrEqual(200 + TRIP_MS)
  })

  it("goes to the next registrar as soon as a silent one is dead, and then waits for a slow init", async () => {
    const { cluster, inits, name, timed } = await open()
    cluster.world.hold("b", true)
    const { exit, ms } = await timed(name, { initMs: 20_000, timeout: 18_000 })
    expect(exit).toEqual(Exit.succeed(1))
    expect(ms).toBeLessThan(38_000)
    expect(inits.filter((started) => started === name)).toHaveLength(1)
  })

  it("starts one process if only the responses are lost", async () => {
    const { add, cluster, inits, name } = await open()
    const heal = loseFrames(cluster, { what: "acknowledge responses" }, { what: "register responses" })
    const call = add(name, { initMs: 5000, timeout: 4000 })
    await cluster.pass(3500)
    heal()
    expect(await cluster.ended(call)).toEqual(Exit.succeed(1))
    expect(inits).toEqual([name])
  })

  it("starts another process if the first one was deleted while the responses were lost", async () => {
    const { add, cluster, inits, name, requests } = await open()
    const heal = loseFrames(cluster, { to: "a", what: "acknowledge responses" }, {
      to: "a",
      what: "register responses"
    })
    const call = add(name, { timeout: 10_000 })
    await cluster.pass(500)
    await cluster.get("c", (counters) => counters.unregister(name))
    await cluster.until("the call looks its name up", () => requests.includes("locate"))
    heal()
    expect(await cluster.ended(call)).toEqual(Exit.succeed(1))
    expect(inits).toEqual([name, name])
  })

  it("ignores invalid args if the process exists, and rejects them otherwise", async () => {
    const { call, cluster, name, timed } = await open()
    expect(errorOf((await timed(name, { initMs: 0.5 })).exit)).toMatchObject({ _tag: "InvalidInput" })
    loseFrames(cluster, { to: "a", what: "registry" })
    await cluster.get("c", (counters) => call(counters, name))
    expect((await timed(name, { initMs: 0.5 })).exit).toEqual(Exit.succeed(2))
  })

  it("begins with the lookup in a trace", async () => {
    const { call, cluster, name, requests } = await open()
    const tracer = Tracer.make({ span: (options) => new Tracer.NativeSpan(options) })
    await cluster.get("a", (counters) => Effect.withTracer(Effect.withSpan(call(counters, name), "request"), tracer))
    expect(requests).toEqual(["locate", "register"])
  })

  it("looks up a process that exists although its claim has not arrived", async () => {
    const { call, cluster, inits, name, requests, timed } = await open()
    loseFrames(cluster, { to: "a", what: "registry" })
    await cluster.get("c", (counters) => call(counters, name))
    expect((await timed(name)).exit).toEqual(Exit.succeed(2))
    expect(requests).toEqual(["acknowledge", "register", "locate"])
    expect(inits).toEqual([name])
  })

  it("doesn't count the start by another caller against its timeout", async () => {
    const { call, cluster, inits, name, timed } = await open()
    cluster.begin("c", (counters) => call(counters, name, { initMs: 3000 }))
    await cluster.pass(100)
    expect(Exit.isSuccess((await timed(name)).exit)).toBe(true)
    expect(inits).toEqual([name])
  })

  it("takes the way with a lookup if the registrar's clock is far ahead", async () => {
    const { inits, machineOf, name, requests, timed } = await open()
    machineOf("b").jump(60_000)
    expect((await timed(name)).exit).toEqual(Exit.succeed(1))
    expect(requests).toEqual(["acknowledge", "register", "locate", "register"])
    expect(inits).toEqual([name])
  })

  it("begins with the lookup just after a change of the members", async () => {
    const { cluster, requests, timed } = await open()
    await cluster.form("d")
    requests.length = 0
    expect((await timed(cluster.nameAt("b", (n) => `later-${n}`))).exit).toEqual(Exit.succeed(1))
    expect(requests[0]).toBe("locate")
  })
})
