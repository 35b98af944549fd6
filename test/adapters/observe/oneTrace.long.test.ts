// Nightly only.
// One request is one trace, success fails no span, and an idle node makes none.
import { assert, describe, it } from "@effect/vitest"
import { Cause, Effect, Layer, Option, Schema, Stream, Tracer } from "effect"
import { Rpc } from "effect/rpc"
import { Activity, DurableClock, Workflow } from "effect/workflow"
import { AsyncLocalStorage } from "node:async_hooks"
import { Handoff, Memory, Node, Process, Sends, Sworm } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import * as Setup from "@sworm/sworm/setup"
import { Simulation } from "@sworm/sworm/testing"
import * as Workflows from "@sworm/sworm/workflow"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { steer } from "../../engine/support.ts"
import { layerInstantHash } from "../workflow/support.ts"
import { type Backend, backends } from "../workflow/world.ts"

const Account = Process.make("Account", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Pay", { payload: { to: Schema.String } }),
    Rpc.make("Credit"),
    Rpc.make("PayNobody"),
    Rpc.make("Plan"),
    Rpc.make("Wait"),
    Rpc.make("Refuse", { error: Schema.String }),
    Rpc.make("Lines", { success: Schema.Void, stream: true })
  ]
})
class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account], durable: true, placement: steer }) {}

const work = (name: string): Effect.Effect<void> => Effect.withSpan(Effect.void, name)
const account = (name: string) => Effect.map(Bank, (bank) => bank.ensure(Account, name, {}))

const AccountLayer = Bank.toLayer(Sends.from(Account, [Account]), {
  init: () => Effect.succeed(0),
  handlers: {
    Pay: ({ to }, self) => Effect.andThen(work("paying"), self.send(Account, to, "Credit", undefined, { start: {} })),
    Credit: () => work("crediting"),
    PayNobody: (_, self) => self.send(Account, "nobody", "Credit", undefined),
    Plan: (_, { timers }) => timers.after("Pay", 1000, { to: "bo@b" }),
    Wait: () => Effect.sleep(500),
    Refuse: () => Effect.fail("no"),
    Lines: () => Stream.fromEffect(work("listing"))
  },
  returned: () => work("refunding")
})
const Banking = Layer.provide(Bank.layer, AccountLayer)

const Order = Workflow.make("Order", { payload: { id: Schema.String }, idempotencyKey: ({ id }) => id })
const Ordering = Order.toLayer(Effect.fnUntraced(function* () {
  yield* DurableClock.sleep({ name: "pause", duration: 1000, inMemoryThreshold: 1 })
  yield* Activity.make({ name: "ship", execute: work("shipping") })
})).pipe(Layer.provideMerge(Workflows.layer()))

/** Records spans. One without a parent gets the active one, as with `@effect/opentelemetry`. */
class Collector {
  readonly spans: Array<Tracer.NativeSpan> = []
  readonly active = new AsyncLocalStorage<Tracer.AnySpan>()
  readonly layer = Layer.succeed(Tracer.Tracer)(Tracer.make({
    span: (options) => {
      const parent = Option.orElse(
        options.parent,
        () => Option.fromUndefinedOr(options.root ? undefined : this.active.getStore())
      )
      this.spans.push(new Tracer.NativeSpan({ ...options, parent }))
      return this.spans.at(-1)!
    }
  }))

  /** The names of all spans in the trace of the last one of this name. */
  traceOf(name: string): Array<string> {
    const { traceId } = this.spans.findLast((span) => span.name === name) ?? assert.fail(`no span "${name}"`)
    return this.spans.filter((span) => span.traceId === traceId).map((span) => span.name)
  }

  get failed(): Array<string> {
    return this.spans.filter(({ status }) =>
      status._tag === "Ended" && status.exit._tag === "Failure" && !Cause.hasInterruptsOnly(status.exit.cause)
    ).map(({ name }) => name)
  }
}

type Services = Bank | Memory.Services | Workflows.WorkflowServices

/** Starts two nodes, each within a span. `request` runs an effect in a span on "a", and lets all that follows from it end. */
const open = async (backend: Backend) => {
  const collector = new Collector()
  const world = new Simulation.World<Services, unknown>({
    seed: 1,
    node: (id, seeds, _, stores) => {
      const strict = Engine.layerOnStore(stores.strict, {}).pipe(
        Layer.provide(VirtualNetwork.layerTransportOn(id)),
        Layer.provideMerge(Node.layer({ id }))
      )
      return Layer.merge(Banking, Ordering).pipe(
        Layer.provideMerge(backend === "gossip" ? Memory.layerNode({ id, seeds }) : strict),
        Layer.withSpan("start"),
        Layer.provideMerge([stores.layer, collector.layer, layerInstantHash])
      )
    }
  })
  const pass = (ms: number) => world.timeline.pass(world.timeline.nowMs + ms)
  world.start("a", ["b"])
  world.start("b", ["a"])
  await pass(5000)
  const request = async (effect: Effect.Effect<unknown, unknown, Services>): Promise<void> => {
    const running = world.run("a", Effect.withSpan(effect, "request"))!
    await pass(5000)
    assert.strictEqual(running.exit?._tag, "Success", String(running.exit))
  }
  return { collector, pass, request }
}

describe.each(backends)("a trace on %s", (backend) => {
  it.each(["ada@a", "ada@b"])("has the handler, the stream and the send of %s, new, awake or asleep", async (name) => {
    const { collector, pass, request } = await open(backend)
    for (const pauseMs of [0, 0, 80_000]) {
      await pass(pauseMs)
      await request(
        Effect.flatMap(account(name), (one) => Effect.andThen(one.Pay({ to: "bo@b" }), Stream.runDrain(one.Lines())))
      )
      assert.includeMembers(collector.traceOf("request"), ["paying", "crediting", "listing"])
    }
    assert.deepStrictEqual(collector.failed, [])
  })

  it("has no extra span for a local call, and follows a call that moves with its process", async () => {
    const { collector, request } = await open(backend)
    const credit = Effect.flatMap(account("ada@a"), (one) => one.Credit())
    await request(credit)
    await request(credit)
    assert.deepStrictEqual(collector.traceOf("request"), ["request", "crediting"])
    const move = Effect.flatMap(Handoff.Handoff, (handoff) => handoff.move("Bank", "ada@a", "b"))
    const wait = Effect.flatMap(account("ada@a"), (one) => one.Wait())
    await request(Effect.all([wait, move, Effect.delay(credit, 100)], { concurrency: "unbounded" }))
    assert.includeMembers(collector.traceOf("request"), ["Account/Credit", "crediting"])
  })

  it("includes a returned send", async () => {
    const { collector, request } = await open(backend)
    await request(Effect.flatMap(account("ada@a"), (one) => one.PayNobody()))
    assert.include(collector.traceOf("request"), "refunding")
  })

  it("begins when a timer fires", async () => {
    const { collector, request } = await open(backend)
    await request(Effect.flatMap(account("ada@a"), (one) => one.Plan()))
    assert.deepStrictEqual(collector.traceOf("paying"), ["Account/Pay", "paying", "Account/Credit", "crediting"])
  })

  it("has failed spans only for a failure, and an idle node begins none", async () => {
    const { collector, pass, request } = await open(backend)
    const credit = Effect.flatMap(account("ada@b"), (one) => one.Credit())
    const register = Effect.flatMap(Bank, (bank) => bank.whereisOrRegister("ada@b", Account, {}))
    const all = [credit, credit, register, register, Order.poll("unknown"), Order.execute({ id: "1" })]
    await request(Effect.all(all, { concurrency: "unbounded" }))
    assert.include(collector.traceOf("request"), "shipping")
    assert.deepStrictEqual(collector.failed, [])
    await request(Effect.flatMap(account("ada@b"), (one) => Effect.flip(one.Refuse())))
    assert.deepStrictEqual(collector.failed, ["Account/Refuse", "Account/Refuse"])
    assert.deepStrictEqual(collector.traceOf("start"), ["start"])
    const before = collector.spans.length
    await pass(120_000)
    assert.deepStrictEqual(collector.spans.slice(before).map(({ name }) => name), [])
  })
})

it("under Setup.start, a call and a stream continue the active span", async ({ onTestFinished }) => {
  const collector = new Collector()
  const node = await Setup.start(Layer.provideMerge(Banking, collector.layer), { database: ":memory:", id: "a" })
  onTestFinished(node.close)
  const ada = node.sworm(Bank).ensure(Account, "ada@a", {})
  for (const name of ["first", "second"]) {
    await collector.active.run(await node.run(Effect.makeSpan(name)), async () => {
      await ada.Credit()
      for await (const line of ada.Lines()) assert.isUndefined(line)
    })
    assert.includeMembers(collector.traceOf(name), ["crediting", "listing"])
  }
})
