// Nightly only.
// While the store is congested, sends wake or start only a few receivers at a time. Receivers that hang don't use up that room.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Node, Process, Sends, Sworm } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import { StoreQueue } from "../../../../src/util/pacing/storeQueue.ts"
import * as VirtualNetwork from "../../../../src/VirtualNetwork.ts"
import { makeWorld } from "../../../support/world.ts"
import { TIMEOUT_MS } from "../../support.ts"

const Receiver = Process.make("Receiver", { state: Schema.Int, protocol: [Rpc.make("Count")] })
class Receivers extends Sworm.Service<Receivers>()("Receivers", { processes: [Receiver], durable: true }) {}
const Broken = Process.make("Broken", { state: Schema.Int, protocol: [Rpc.make("Count")] })
class Others extends Sworm.Service<Others>()("Others", { processes: [Broken], durable: true }) {}
const Sender = Process.make("Sender", {
  state: Schema.Int,
  protocol: [Rpc.make("Send", { payload: { to: Schema.Array(Schema.String) } })]
})
class Senders extends Sworm.Service<Senders>()("Senders", { processes: [Sender], durable: true }) {}

const namesUpTo = (count: number, prefix: string): Array<string> =>
  Array.from({ length: count }, (_, at) => `${prefix}${at}`)

/**
 * The start of a receiver's name says what hangs: its `handler`, its `init` (in another sworm), or, since the receiver is
 * `absent`, the sender's `returned`.
 */
const openNode = async () => {
  const [handled, hanging] = [new Set<string>(), new Set<string>()]
  const starts = { running: 0, peak: 0 }
  const hang = (name: string) => Effect.andThen(Effect.sync(() => hanging.add(name)), Effect.never)
  const receivers = Receivers.toLayer(Receiver, {
    init: () =>
      Effect.suspend(() => {
        starts.peak = Math.max(starts.peak, ++starts.running)
        return Effect.map(Effect.sleep(10), () => (starts.running--, 0))
      }),
    handlers: {
      Count: (_, { name, state }) =>
        name.startsWith("handler")
          ? hang(name)
          : Effect.map(Ref.update(state, (n) => n + 1), () => void handled.add(name))
    }
  })
  const others = Others.toLayer(Broken, { init: ({ name }) => hang(name), handlers: { Count: () => Effect.void } })
  const senders = Senders.toLayer(Sends.from(Sender, [Receivers.receiver(Receiver), Others.receiver(Broken)]), {
    init: () => Effect.succeed(0),
    handlers: {
      Send: ({ to }, { send }) =>
        Effect.forEach(
          to,
          (name) =>
            name.startsWith("init")
              ? send(Broken, name, "Count", undefined, { start: {} })
              : send(Receiver, name, "Count", undefined, name.startsWith("absent") ? {} : { start: {} }),
          { discard: true }
        )
    },
    returned: (_, { name }) => hang(name)
  })
  const { form, pass, run, world } = makeWorld({
    seed: 1,
    promises: false,
    node: (id, _seeds, _machine, stores) =>
      Layer.mergeAll(Senders.layer, Receivers.layer, Others.layer).pipe(
        Layer.provide([senders, receivers, others]),
        Layer.provide(Engine.layerOnStore(stores.strict, {})),
        Layer.provide([VirtualNetwork.layerTransportOn(id), stores.layer]),
        Layer.provide(Node.layer({ id }))
      )
  })
  await form(["a"])
  const send = (from: string, to: ReadonlyArray<string>) =>
    Senders.use((all) => all.ensure(Sender, from, {}, { timeout: "2 minutes" }).Send({ to }))
  return { handled, hanging, pass, run, send, starts, world }
}

/** Runs a test while the store counts as congested, although it is quick. Only the pacing can then delay a send. */
const whileCongested = async (test: () => Promise<void>): Promise<void> => {
  const actual = Object.getOwnPropertyDescriptor(StoreQueue.prototype, "isCongested")!
  Object.defineProperty(StoreQueue.prototype, "isCongested", { ...actual, get: () => true })
  await test().finally(() => Object.defineProperty(StoreQueue.prototype, "isCongested", actual))
}

describe("the pacing of deliveries", { timeout: TIMEOUT_MS }, () => {
  it("starts four receivers at a time while the store is congested, and all of them otherwise", async () => {
    const peakOfStarts = async (): Promise<number> => {
      const { handled, pass, run, send, starts } = await openNode()
      await run("a", send("sender", namesUpTo(100, "new")))
      await pass(60_000, () => handled.size === 100)
      assert.strictEqual(handled.size, 100)
      return starts.peak
    }
    await whileCongested(async () => assert.strictEqual(await peakOfStarts(), 4))
    assert.isAbove(await peakOfStarts(), 50)
  })

  it.each(["handler", "init", "absent"])(
    "delays no other send behind 40 sends that hang (%s)",
    (kind) =>
      whileCongested(async () => {
        const { handled, hanging, pass, run, send } = await openNode()
        if (kind === "handler") {
          // These receivers fall asleep, so each delivery takes a permit to wake its receiver.
          await run(
            "a",
            Receivers.use((all) => Effect.forEach(namesUpTo(40, kind), (name) => all.register(name, Receiver, {})))
          )
          await pass(90_000)
        }
        for (const name of namesUpTo(40, kind)) await run("a", send(name, [name]))
        // Each of these sends must arrive long before a hanging call would time out.
        for (const name of namesUpTo(20, "new")) {
          await run("a", send(name, [name]))
          await pass(1000)
          assert.isTrue(handled.has(name), name)
        }
        assert.isAtLeast(hanging.size, kind === "init" ? 4 : 40)
      })
  )

  it.each([30, 300])("keeps the retries of %i senders from multiplying the writes to a slow store", async (count) => {
    const { handled, pass, run, send, world } = await openNode()
    const names = namesUpTo(count, "new")
    await run("a", Effect.forEach(names, (name) => send(name, []), { concurrency: 50 }))
    world.stores.change({ capacity: { requests: 45 } })
    let commits = 0
    world.stores.observe(({ method }) => void (commits += Number(method === "commit")))
    for (const name of names) world.run("a", send(name, [name]))
    await pass(900_000, () => handled.size === count)
    assert.strictEqual(handled.size, count)
    // A send takes four commits until it is handled, and two to clean up. There is room for one retry and two sleeps.
    assert.isAtMost(commits, 9 * count)
  })
})
