// A failover that loses all turns of a life leaves its first, empty row, or none.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Handoff, Memory, Node, Process, Sworm } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import { VirtualNetwork } from "@sworm/sworm/testing"
import { makeWorld } from "../../../support/world.ts"
import { steer } from "../../support.ts"
import { standbyOf } from "./standby.ts"

const Texts = Schema.Array(Schema.String)

/** A type without an index, which would store its first state at once. */
const Cart = Process.make("Cart", {
  state: Texts,
  protocol: [
    Rpc.make("Add", { payload: { text: Schema.String } }),
    Rpc.make("AddLater"),
    Rpc.make("Get", { success: Schema.Struct({ state: Texts, entries: Texts }) })
  ]
})
const items = Collection.of(Cart, "items", Schema.String)
class Shop extends Sworm.Service<Shop>()("Shop", { processes: [Cart], durable: true, placement: steer }) {}

const CartLayer = Shop.toLayer(Cart, {
  init: () => Effect.succeed([]),
  handlers: {
    Add: ({ text }, self) =>
      Effect.andThen(Ref.update(self.state, (texts) => [...texts, text]), items.set(self, text, text)),
    AddLater: (_, { timers }) => timers.after("Add", "10 seconds", { text: "timer" }),
    Get: Effect.fnUntraced(function* (_, self) {
      const page = yield* items.list(self, { limit: 10 })
      return { state: yield* Ref.get(self.state), entries: page.entries.map(({ value }) => value) }
    })
  }
})

/** Makes the first turns of some carts. The standby has their registrations only if `row` is `"empty"`. */
const open = async (backend: string, row: string, count = 1) => {
  const { form, pass, run, world } = makeWorld<Shop | Memory.Services, unknown>({
    seed: 1,
    promises: false,
    transactions: true,
    node: (id, seeds, machine, stores) => {
      standby.connect(machine, stores)
      const strict = Engine.layerOnStore(stores.strict, { sleepingNames: true }).pipe(
        Layer.provide(VirtualNetwork.layerTransportOn(id)),
        Layer.provideMerge(Node.layer({ id }))
      )
      return Shop.layer.pipe(
        Layer.provide(CartLayer),
        Layer.provideMerge(backend === "strict" ? strict : Memory.layerNode({ id, seeds })),
        Layer.provide(stores.layer)
      )
    }
  })
  const standby: ReturnType<typeof standbyOf> = standbyOf(world)
  await form(["a", "b"])
  await pass(3000)
  const names = Array.from({ length: count }, (_, at) => `cart-${at}@a`)
  const shop = await run("b", Shop)
  const each = <A, E>(step: (name: string) => Effect.Effect<A, E, Memory.Services>) =>
    run("b", Effect.forEach(names, step, { concurrency: "unbounded" }))
  const add = (text: string) => each((name) => Effect.isSuccess(shop.client(Cart, name).Add({ text })))
  const read = () => each((name) => Effect.orElseSucceed(shop.client(Cart, name).Get(), () => undefined))
  /** Asserts that each cart takes one more text after its timer's time, and has these before it. */
  const assertHas = async (texts: (at: number) => ReadonlyArray<string>): Promise<void> => {
    await pass(15_000)
    await add("zebra")
    const expected = names.map((_, at) => [...texts(at), "zebra"])
    assert.deepStrictEqual(await read(), expected.map((state) => ({ state, entries: state })))
  }
  if (row === "missing") standby.lag()
  await each((name) => shop.register(name, Cart, {}))
  await pass(500)
  standby.lag()
  await add("first")
  await each((name) => shop.client(Cart, name).AddLater())
  await pass(500)
  return { add, assertHas, each, read, standby, world }
}

describe.each(["strict", "gossip"])("On %s", (backend) => {
  describe.each(["empty", "missing"])("a state whose entries are lost, and whose row is %s,", (row) => {
    it.each(["a read", "a commit", "a timer", "a move", "a leave"])("is dropped after %s", async (next) => {
      const { add, assertHas, each, read, standby, world } = await open(backend, row)
      const logs = world.running.map(({ machine }) => machine.warnings)
      standby.promoteStores()
      if (next === "a read") assert.notInclude(JSON.stringify(await read()), "first")
      if (next === "a move") {
        await each((name) => Effect.ignore(Handoff.Handoff.use((it) => it.move("Shop", name, "b"))))
      }
      if (next === "a leave") world.leave("a")
      const [isAdded] = next === "a commit" ? await add("next") : []
      await assertHas(() => isAdded ? ["next"] : [])
      assert.include(logs.flat().join(), "has lost writes")
    })
  })

  it("a state that has lost only its row is stored again", async () => {
    const { assertHas, each, world } = await open(backend, "empty")
    const { snapshots } = world.stores.of(world.running[1]!.machine)
    await each((name) => snapshots.remove("Shop", name))
    await assertHas(() => ["first", "timer"])
  })

  it("ten times as many lost states cost ten times as many requests", async () => {
    const requestsFor = async (count: number): Promise<number> => {
      const { add, assertHas, standby } = await open(backend, "empty", count)
      let requests = 0
      standby.stores.observe(() => void requests++)
      standby.promoteStores()
      const areAdded = await add("next")
      await assertHas((at) => areAdded[at] ? ["next"] : [])
      return requests
    }
    assert.isAtMost(await requestsFor(100), 10 * await requestsFor(10))
  })
})

it("A state starts over if the backend has lost its writes, too", async () => {
  const { assertHas, standby } = await open("strict", "empty")
  await standby.promote()
  await assertHas(() => [])
})
