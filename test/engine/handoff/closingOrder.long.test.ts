// A node closes the bank while turns of the shop or activities of a workflow call it. None of them stores an error because of that.
import { assert, describe, it } from "@effect/vitest"
import { Duration, Effect, Exit, Layer, Ref, Schema, Scope } from "effect"
import { ClusterSchema } from "effect/cluster"
import { Rpc } from "effect/rpc"
import { Activity, DurableQueue, Workflow } from "effect/workflow"
import { Membership, Memory, Process, Sends, Sworm } from "@sworm/sworm"
import * as Workflows from "@sworm/sworm/workflow"
import { makeWorld } from "../../support/world.ts"
import { KEY, layerInstantHash, workflowOf } from "../../adapters/workflow/support.ts"
import { steer } from "../support.ts"

const CHARGE_MS = 2000
const TIMEOUT_MS = 5000
/** A shutdown that waits for no call takes a few round trips. */
const PROMPT_MS = 1000

const Account = Process.make("Account", { state: Schema.Int, protocol: [Rpc.make("Charge")] })
class Bank extends Sworm.Service<Bank>()("Bank", { processes: [Account], durable: true }) {}

const Outcomes = Schema.Array(Schema.String)
const Cart = Process.make("Cart", {
  state: Outcomes,
  protocol: [
    Rpc.make("Begin", { payload: { by: Schema.Literals(["timer", "send", "uninterruptible timer"]) } }),
    Rpc.make("Pay", { success: Schema.String }),
    Rpc.make("PayToTheEnd", { success: Schema.String }).annotate(ClusterSchema.Uninterruptible, true),
    Rpc.make("PayNobody", { success: Schema.String }),
    Rpc.make("Outcomes", { success: Outcomes }).annotate(Process.Reads, true)
  ]
})
class Shop extends Sworm.Service<Shop>()("Shop", { processes: [Cart], durable: true, placement: steer }) {}

const CART = "cart@a"
const cart = Effect.map(Shop, (shop) => shop.ensure(Cart, CART, {}, { timeout: 60_000 }))

const outcomeOf = <R>(call: Effect.Effect<unknown, { readonly _tag: string; readonly reason?: unknown }, R>) =>
  Effect.match(call, { onSuccess: () => "paid", onFailure: ({ _tag, reason }) => `${reason ?? _tag}` })

const charge = outcomeOf(Effect.flatMap(Bank, (bank) => bank.ensure(Account, "ada", {}).Charge()))

const bank = Layer.provide(
  Bank.layer,
  Bank.toLayer(Account, { init: () => Effect.succeed(0), handlers: { Charge: () => Effect.sleep(CHARGE_MS) } })
)

const pay = (_: unknown, { state }: { readonly state: Ref.Ref<ReadonlyArray<string>> }) =>
  Effect.tap(charge, (outcome) => Ref.update(state, (all) => [...all, outcome]))

const shop = Shop.layer.pipe(
  Layer.provide(Shop.toLayer(Sends.from(Cart, [Cart]), {
    init: () => Effect.succeed([]),
    handlers: {
      Begin: ({ by }, self) =>
        by === "send"
          ? self.send(Cart, self.name, "Pay", undefined)
          : self.timers.after(by === "timer" ? "Pay" : "PayToTheEnd", 1),
      Pay: pay,
      PayToTheEnd: pay,
      PayNobody: () => outcomeOf(Effect.flatMap(Bank, (bank) => bank.client(Account, "nobody").Charge())),
      Outcomes: (_, { state }) => Ref.get(state)
    },
    returned: ({ reason }, { state }) => Ref.update(state, (all) => [...all, `returned: ${reason}`])
  })),
  Layer.provide(Bank.layerClient)
)

const [Order, Export] = [workflowOf("Order"), workflowOf("Export")]
const activity = <R>(name: string, execute: Effect.Effect<string, never, R>) =>
  Activity.make({ name, success: Schema.String, execute })

type Part = Layer.Layer<never, unknown, Services>
type Services = Memory.Services | Workflows.WorkflowServices | Workflows.QueueServices | Bank | Shop

/** Starts nodes whose parts close one after the other, in the given order. */
const start = async (partsOf: (id: string) => ReadonlyArray<Part>, ids = ["a"], finishWithin = 20_000) => {
  const made = makeWorld<Services, unknown>({
    seed: 1,
    promises: true,
    node: (id, seeds, _, stores) => {
      const services = Layer.mergeAll(
        Bank.layerClient,
        Shop.layerClient,
        Workflows.layer({ finishWithin }),
        Workflows.layerQueues
      )
      return partsOf(id).reduce((first, next) => Layer.provide(first, next), Layer.empty as Part).pipe(
        Layer.provideMerge(services),
        Layer.provideMerge(Memory.layerNode({ id, seeds, callTimeout: TIMEOUT_MS })),
        Layer.provide([stores.layer, layerInstantHash])
      )
    }
  })
  const { form, pass, world } = made
  await form(ids)
  /** Stops node "a" gracefully and starts it again. Returns the duration of the stop. */
  const restart = async (): Promise<number> => {
    const [sinceMs, leaving] = [world.timeline.nowMs, world.leave("a")!]
    await pass(300_000, () => leaving.exit !== undefined)
    const tookMs = world.timeline.nowMs - sinceMs
    world.crash("a")
    world.start("a", ids.slice(1))
    await pass(10_000)
    return tookMs
  }
  return { ...made, restart }
}

const outcomes = Effect.flatMap(cart, (cart) => cart.Outcomes())

describe("during a shutdown, a turn that calls a sworm whose layer closes before its own", () => {
  const causes = ["timer", "send", "uninterruptible timer"] as const

  it.each(causes)("is retried (the turn was started by a %s)", async (by) => {
    const { pass, restart, run } = await start(() => [bank, shop])
    await run("a", Effect.flatMap(cart, (cart) => cart.Begin({ by })))
    await pass(500)
    assert.isBelow(await restart(), PROMPT_MS)
    assert.deepStrictEqual(await run("a", outcomes), ["paid"])
  })

  it.each(causes)("doesn't delay the move of its process (the turn was started by a %s)", async (by) => {
    const { pass, restart, run } = await start((id) => id === "a" ? [bank, shop] : [shop], ["a", "b"])
    await run("a", Effect.flatMap(cart, (cart) => cart.Begin({ by })))
    await pass(500)
    assert.isBelow(await restart(), PROMPT_MS)
    assert.deepStrictEqual(await run("a", outcomes), ["paid"])
  })

  it("is retried if the node leaves before its layers close", async () => {
    const { pass, restart, run } = await start(() => [shop, bank])
    await run("a", Effect.flatMap(cart, (cart) => cart.Begin({ by: "uninterruptible timer" })))
    await pass(500)
    await run("a", Effect.flatMap(Membership.Membership, ({ leave }) => leave))
    await restart()
    assert.deepStrictEqual(await run("a", outcomes), ["paid"])
  })

  it("is retried if the node waits for an activity beyond the deadline of the call", async () => {
    const exporting = Export.toLayer(() => activity("Export", Effect.as(Effect.sleep(3 * TIMEOUT_MS), "done")))
    const { pass, restart, run } = await start(() => [bank, exporting, shop])
    await run("a", Export.execute(KEY, { discard: true }))
    await run("a", Effect.flatMap(cart, (cart) => cart.Begin({ by: "timer" })))
    await pass(500)
    assert.isAbove(await restart(), 2 * TIMEOUT_MS)
    assert.deepStrictEqual(await run("a", outcomes), ["paid"])
  })
})

describe("if only the layer of the called sworm closes", () => {
  /** Hosts the bank on node "a" in a scope of its own. */
  const startApart = async (ids: Array<string>) => {
    const made = await start((id) => id === "a" ? [shop] : [bank], ids)
    const scope = Scope.makeUnsafe()
    await made.run("a", Layer.buildWithScope(Layer.fresh(bank), scope))
    await made.run("a", outcomes)
    const timed = <A>(call: Effect.Effect<A, unknown, Services>) =>
      Effect.map(Effect.timed(call), ([took, outcome]) => ({ outcome, tookMs: Duration.toMillis(took) }))
    return { ...made, close: Scope.close(scope, Exit.void), timed }
  }

  it("a call from a handler fails at its deadline, and a call from a client fails immediately", async () => {
    const { close, run, timed } = await startApart(["a"])
    const ofClient = outcomeOf(Effect.flatMap(Bank, (bank) => bank.client(Account, "bo").Charge()))
    await run("a", Effect.flatMap(Bank, (bank) => bank.register("bo", Account, {})))
    const [turn, client] = await run(
      "a",
      Effect.all([timed(Effect.flatMap(cart, (cart) => cart.Pay())), timed(ofClient), Effect.delay(close, 500)], {
        concurrency: 3
      })
    )
    assert.deepStrictEqual([turn.outcome, client.outcome], ["OutcomeUnknown", "OutcomeUnknown"])
    assert.closeTo(turn.tookMs, TIMEOUT_MS, 100)
    assert.isBelow(client.tookMs, PROMPT_MS)
  })

  it("a handler's call to an unregistered name fails immediately if another node hosts that sworm", async () => {
    const { close, run, timed } = await startApart(["a", "b"])
    const { outcome, tookMs } = await run(
      "a",
      Effect.andThen(close, timed(Effect.flatMap(cart, (cart) => cart.PayNobody())))
    )
    assert.strictEqual(outcome, "NotRegistered")
    assert.isBelow(tookMs, PROMPT_MS)
  })
})

describe("during a shutdown, a workflow whose step calls a sworm that closes before the workflow", () => {
  const Charges = DurableQueue.make({
    name: "Charges",
    payload: {},
    success: Schema.String,
    idempotencyKey: () => "one"
  })
  const slowly = Layer.effectDiscard(Effect.addFinalizer(() => Effect.sleep(PROMPT_MS / 2)))
  const refunds: Array<string> = []
  const refund = Effect.map(activity("Refund", charge), (outcome) => void refunds.push(outcome))
  const ordering = (execute: Effect.Effect<string, never, Bank | Shop>) =>
    Order.toLayer(() => activity("Charge", execute))

  it.each<readonly [string, ReadonlyArray<Part>]>([
    ["an activity", [bank, ordering(charge)]],
    ["an activity whose call begins after the close", [bank, slowly, ordering(Effect.delay(charge, 700))]],
    ["an activity that calls through a turn", [
      bank,
      ordering(Effect.orDie(Effect.flatMap(cart, (cart) => cart.Pay()))),
      shop
    ]],
    ["a job", [
      bank,
      Order.toLayer(() => Effect.orDie(DurableQueue.process(Charges, {}))),
      DurableQueue.worker(Charges, () => charge)
    ]]
  ])("retries the step, and doesn't delay the shutdown (step: %s)", async (_, parts) => {
    const { pass, restart, run, world } = await start(() => parts)
    await run("a", Order.execute(KEY, { discard: true }))
    await pass(500)
    const { warnings } = world.nodes.get("a")!.machine
    assert.isBelow(await restart(), PROMPT_MS)
    assert.notMatch(warnings.join(), /finishWithin/)
    assert.strictEqual(await run("a", Order.execute(KEY)), "paid")
  })

  it("retries a compensation", async () => {
    const failing = Order.toLayer(() =>
      Effect.andThen(Workflow.withCompensation(Effect.void, () => refund), Effect.fail("declined"))
    )
    const { pass, restart, run } = await start(() => [bank, failing])
    await run("a", Order.execute(KEY, { discard: true }))
    await pass(500)
    assert.isBelow(await restart(), PROMPT_MS)
    assert.strictEqual(await run("a", Effect.flip(Order.execute(KEY))), "declined")
    assert.deepStrictEqual(refunds, ["paid"])
  })

  it("retries an activity that makes its call long after the sworm has closed, but within finishWithin", async () => {
    let delayMs = 60_000
    const late = ordering(Effect.suspend(() => Effect.delay(charge, delayMs)))
    const { pass, restart, run } = await start(() => [bank, late], ["a"], 120_000)
    await run("a", Order.execute(KEY, { discard: true }))
    await pass(500)
    delayMs = 0
    assert.isBelow(await restart(), 60_000 + PROMPT_MS)
    assert.strictEqual(await run("a", Order.execute(KEY)), "paid")
  })
})
