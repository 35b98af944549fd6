// Nightly only.
// A state goes back with its entries, whichever writes a failover loses, and whatever finds that.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Collection, Handoff, Memory, Node, Process, Sworm } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import * as VirtualNetwork from "../../../../src/VirtualNetwork.ts"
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
    Rpc.make("Clear"),
    Rpc.make("Rename", { payload: { text: Schema.String }, primaryKey: ({ text }) => text }),
    Rpc.make("Touch"),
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
    Clear: (_, self) => Effect.andThen(Ref.set(self.state, []), items.clear(self)),
    Rename: ({ text }, { state }) => Ref.set(state, [text]),
    Touch: (_, { timers }) => timers.after("Get", "1 day"),
    Get: Effect.fnUntraced(function* (_, self) {
      const page = yield* items.list(self, { limit: 100 })
      return { state: (yield* Ref.get(self.state)).toSorted(), entries: page.entries.map(({ value }) => value) }
    })
  }
})

const open = async (backend: string, count = 1) => {
  const { form, pass, run, world } = makeWorld<Shop | Memory.Services, unknown>({
    seed: 1,
    promises: false,
    node: (id, seeds, machine, stores) => {
      standby.connect(machine, stores)
      const strict = Engine.layerOnStore(stores.strict, {}).pipe(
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
  const cart = (name: string) => shop.client(Cart, name)
  const logs = world.running.map(({ machine }) => machine.warnings)
  const add = (text: string) => each((name) => Effect.isSuccess(cart(name).Add({ text })))
  const read = () => each((name) => Effect.orElseSucceed(cart(name).Get(), () => undefined))
  const move = (to: string) => each((name) => Effect.ignore(Handoff.Handoff.use((it) => it.move("Shop", name, to))))
  const steps = {
    register: () => each((name) => shop.register(name, Cart, {})),
    unregister: () => each((name) => shop.unregister(name)),
    old: () => add("old"),
    new: () => add("new"),
    timer: () => each((name) => cart(name).AddLater()),
    clear: () => each((name) => cart(name).Clear()),
    reset: () => each((name) => shop.reset(name, { dropState: true })),
    touch: () => each((name) => Effect.ignore(cart(name).Touch())),
    read: async () => (await read()).forEach((shown) => assert.deepStrictEqual(shown?.state, shown?.entries)),
    move: () => move("b"),
    back: () => move("a"),
    leave: () => world.leave("a"),
    crash: () => (world.crash("a"), pass(15_000)),
    join: () => (world.start(`n${world.running.length}`, ["a"]), pass(20_000)),
    wait: () => pass(15_000),
    sleep: async () => {
      // the tombstone of an earlier life keeps a name in memory for some minutes
      for (let minutes = 0; (await each((name) => shop.running().whereis(name))).some(Option.isSome); minutes++) {
        assert.isBelow(minutes, 15)
        await pass(60_000)
      }
    },
    lag: standby.lag,
    failover: standby.promoteStores
  }
  const play = async (script: string): Promise<void> => {
    for (const step of script.split(" ")) {
      await steps[step as keyof typeof steps]()
      await pass(500)
    }
  }
  /** Asserts that each cart has these texts after the time of its timer, and takes one more. */
  const assertHas = async (texts: ReadonlyArray<string>): Promise<void> => {
    await play("wait")
    await add("zebra")
    const state = [...texts, "zebra"]
    assert.deepStrictEqual(await read(), names.map(() => ({ state, entries: state })))
  }
  return {
    assertHas,
    cart,
    each,
    hasWarned: () => logs.flat().join().includes("has lost writes"),
    play,
    standby,
    world
  }
}

/** Each history loses the steps after `lag`, and leaves these texts. */
const losses: ReadonlyArray<[string, ReadonlyArray<string>]> = [
  ["lag register new timer", []],
  ["register lag new timer", []],
  // a row that never had a timer can't tell a lost one that has moved from one of `init`
  ["register old touch lag new timer", ["old"]],
  ["register old lag clear", ["old"]],
  ["register old lag reset new", ["old"]],
  ["register old lag move new back", ["old"]],
  ["register old unregister lag register new", []],
  ["register old lag unregister register new", []],
  ["register old lag unregister register", []]
]

describe.each(["strict", "gossip"])("after a database failover that loses writes, on %s", (backend) => {
  describe.each(losses)(
    "a process's state stays consistent with its collection entries (steps before: %s)",
    (history, texts) => {
      it.each(["touch", "read touch", "sleep", "move read touch", "leave touch", "crash"])(
        "whatever happens next (%s)",
        async (next) => {
          const { assertHas, hasWarned, play } = await open(backend)
          await play(`${history} failover ${next}`)
          await assertHas(texts)
          // only a copy that has committed knows what is missing
          if (next !== "crash" && !history.endsWith("register")) assert.isTrue(hasWarned())
        }
      )
    }
  )

  it("the lost writes are detected even if nodes join before and after the failover", async () => {
    const { assertHas, play } = await open(backend)
    await play("register lag join new failover join touch read")
    await assertHas([])
  })

  it("the node to which a process moves detects the lost writes", async () => {
    const { assertHas, play } = await open(backend)
    await play("register old lag new failover move touch")
    await assertHas(["old"])
  })

  it("a state is stored again if only its row was lost, and none of its collection entries", async () => {
    const { assertHas, each, hasWarned, play, world } = await open(backend)
    await play("register old timer")
    const { snapshots } = world.stores.of(world.running[1]!.machine)
    await each((name) => snapshots.remove("Shop", name))
    await assertHas(["old", "timer"])
    assert.isFalse(hasWarned())
  })

  it("ten times as many lost states cost at most ten times as many requests", async () => {
    const requestsFor = async (count: number): Promise<number> => {
      const { assertHas, play, standby } = await open(backend, count)
      await play("register lag new failover")
      let requests = 0
      standby.stores.observe(() => void requests++)
      await play("touch")
      await assertHas([])
      return requests
    }
    assert.isAtMost(await requestsFor(100), 10 * await requestsFor(10))
  })
})

it("an idle process still sleeps after the database has lost one of its turns", async () => {
  const { assertHas, play } = await open("strict")
  await play("register old lag new failover sleep")
  await assertHas(["old"])
})

it("a process returns to its earlier state if a database failover also loses the strict backend's writes", async () => {
  const { assertHas, play, standby } = await open("strict")
  await play("register lag new timer")
  await standby.promote()
  await assertHas([])
})

it("on gossip, a state survives a database failover that loses the remembered responses that were stored separately", async () => {
  const { cart, each, play } = await open("gossip")
  await play("lag register")
  for (let round = 0; round < 21; round++) {
    const keys = Array.from({ length: 500 }, (_, at) => ({ text: `${round} ${at}` }))
    await each((name) => Effect.forEach(keys, (key) => cart(name).Rename(key), { concurrency: "unbounded" }))
  }
  await each((name) => cart(name).Rename({ text: "last" }))
  await play("failover touch")
  assert.deepStrictEqual(await each((name) => cart(name).Get()), [{ state: ["last"], entries: [] }])
})
