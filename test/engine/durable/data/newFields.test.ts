/** Tests that a stored field survives the turns of a node whose program doesn't declare it yet. */
import { Effect, Layer, Option, Ref, Schema, SchemaGetter } from "effect"
import { Rpc } from "effect/rpc"
import { expect, it } from "vitest"
import { Collection, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../../support.ts"

const fields = { sku: Schema.String, count: Schema.Int, note: Schema.optionalKey(Schema.String) }
const pen = { sku: "pen", count: 1, note: "a gift" }

const programOf = (hasNote: boolean) => {
  const Item = Schema.Struct((hasNote ? fields : { sku: fields.sku, count: fields.count }) as typeof fields)
  const Items = Schema.Array(Item)
  const Cart = Process.make("Cart", {
    state: Items,
    protocol: [
      Rpc.make("Add", { payload: Item }),
      Rpc.make("Double"),
      Rpc.make("Clone"),
      Rpc.make("Get", { success: Items })
    ]
  })
  const saved = Collection.of(Cart, "saved", Item)
  class Carts extends Sworm.Service<Carts>()("Carts", { processes: [Cart], durable: true }) {}
  const double = (item: typeof Item.Type) => ({ ...item, count: 2 * item.count })
  const CartLayer = Carts.toLayer(Cart, {
    init: () => Effect.succeed([]),
    handlers: {
      Add: (item, self) =>
        Effect.andThen(Ref.update(self.state, (items) => [...items, item]), saved.set(self, "last", item)),
      Double: Effect.fnUntraced(function* (_, self) {
        yield* Ref.update(self.state, (items) => items.map(double))
        yield* saved.set(self, "last", double(Option.getOrThrow(yield* saved.get(self, "last"))))
      }),
      Clone: (_, self) => Ref.update(self.state, (items) => structuredClone(items).map(double)),
      Get: Effect.fnUntraced(function* (_, self) {
        return [...yield* Ref.get(self.state), ...Option.toArray(yield* saved.get(self, "last"))]
      })
    }
  })
  const cart = Carts.useSync((carts) => carts.ensure(Cart, "ada", {}))
  return { cart, Live: Layer.provide(Carts.layer, CartLayer) }
}

it("an old program keeps a new field of an element and of a collection's value, or else doesn't write", () => {
  const [old, next] = [programOf(false), programOf(true)]
  return TestCluster.run(next.Live, { nodes: ["a"] }, function* (cluster) {
    yield* cluster.on("a", Effect.flatMap(next.cart, (cart) => cart.Add(pen)))
    yield* cluster.restart("a", { program: old.Live })
    yield* cluster.on("a", Effect.flatMap(old.cart, (cart) => cart.Double()))
    const refusal = yield* Effect.flip(cluster.on("a", Effect.flatMap(old.cart, (cart) => cart.Clone())))
    expect(refusal.message).toContain(`would erase the field "note"`)
    yield* cluster.on("a", Effect.flatMap(old.cart, (cart) => cart.Double()))
    yield* cluster.restart("a", { program: next.Live })
    const stored = yield* cluster.on("a", Effect.flatMap(next.cart, (cart) => cart.Get()))
    expect(stored).toEqual([{ ...pen, count: 4 }, { ...pen, count: 4 }])
  })
}, TIMEOUT_MS)

type Rewrite =
  | "rebuild"
  | "swap"
  | "spread both"
  | "clone"
  | "change a clone"
  | "remove first"
  | "clear first"
  | "don't read"

const programWithOrders = (hasNote: boolean, rewrite?: Rewrite) => {
  const Item = Schema.Struct((hasNote ? fields : { sku: fields.sku, count: fields.count }) as typeof fields)
  const Order = Schema.Struct({ ...Item.fields, gifts: Schema.Array(Item) })
  const Shop = Process.make("Shop", {
    state: Schema.Null,
    protocol: [Rpc.make("Fill"), Rpc.make("Rewrite"), Rpc.make("Get", { success: Order })]
  })
  const orders = Collection.of(Shop, "orders", Order)
  class Shops extends Sworm.Service<Shops>()("Shops", { processes: [Shop], durable: true }) {}
  const get = (self: Collection.CollectionOwner<null>) => Effect.map(orders.get(self, "one"), Option.getOrThrow)
  const ShopLayer = Shops.toLayer(Shop, {
    init: () => Effect.succeed(null),
    handlers: {
      Fill: (_, self) =>
        Effect.andThen(
          orders.set(self, "one", { ...pen, gifts: [pen] }),
          orders.set(self, "another", { sku: "ink", count: 9, gifts: [] })
        ),
      Rewrite: Effect.fnUntraced(function* (_, self) {
        if (rewrite === "swap" || rewrite === "spread both") {
          const [another, one] = (yield* orders.list(self)).entries.map(({ value }) => value)
          return yield* orders.set(self, "one", rewrite === "swap" ? another! : { ...one!, count: another!.count })
        }
        const read = rewrite === "don't read" ? [] : (yield* get(self)).gifts
        if (rewrite === "remove first") yield* orders.remove(self, "one")
        if (rewrite === "clear first") yield* orders.clear(self)
        const gifts = rewrite === "change a clone"
          ? structuredClone(read).map((gift) => ({ ...gift, count: 2 }))
          : rewrite === "clone"
          ? structuredClone(read)
          : read
        for (const count of [2, 3]) yield* orders.set(self, "one", { sku: "pen", count, gifts })
      }),
      Get: (_, self) => get(self)
    }
  })
  const call = (tag: "Fill" | "Rewrite" | "Get") =>
    Shops.use((shops): Effect.Effect<unknown, unknown> => shops.ensure(Shop, "ada", {})[tag]())
  return { call, Live: Layer.provide(Shops.layer, ShopLayer) }
}

it.each<[Rewrite, stored: object, error?: string]>([
  ["rebuild", { ...pen, count: 3, gifts: [pen] }],
  ["swap", { ...pen, gifts: [pen] }, "would erase a field"],
  ["spread both", { ...pen, count: 9, gifts: [pen] }],
  ["clone", { ...pen, count: 3, gifts: [pen] }],
  ["change a clone", { ...pen, gifts: [pen] }, `would erase the field "note"`],
  ["remove first", { sku: "pen", count: 3, gifts: [pen] }],
  ["clear first", { sku: "pen", count: 3, gifts: [pen] }],
  ["don't read", { sku: "pen", count: 3, gifts: [] }]
])("an old program that sets a collection's value: %s", { timeout: TIMEOUT_MS }, (...row) => {
  const [rewrite, stored, error = "Success"] = row
  const [old, next] = [programWithOrders(false, rewrite), programWithOrders(true)]
  return TestCluster.run(next.Live, { nodes: ["a"] }, function* (cluster) {
    yield* cluster.on("a", next.call("Fill"))
    yield* cluster.restart("a", { program: old.Live })
    expect(String(yield* Effect.exit(cluster.on("a", old.call("Rewrite"))))).toContain(error)
    yield* cluster.restart("a", { program: next.Live })
    expect(yield* cluster.on("a", next.call("Get"))).toEqual(stored)
  })
})

/** A program whose schema of the state reads every stored list, but encodes only those for which `canEncode` holds. */
const programWithTransformation = (hasNote: boolean, canEncode = true) => {
  const Item = Schema.Struct((hasNote ? fields : { sku: fields.sku, count: fields.count }) as typeof fields)
  const Items = Schema.Array(Item).pipe(Schema.decodeTo(Schema.Array(Item), {
    decode: SchemaGetter.transform((items) => structuredClone(items)),
    encode: SchemaGetter.transform((items) => canEncode ? items : items.map((item) => ({ ...item, count: 0.5 })))
  }))
  const Cart = Process.make("Cart", {
    state: Items,
    protocol: [Rpc.make("Fill"), Rpc.make("Get", { success: Schema.Array(Item) })]
  })
  class Carts extends Sworm.Service<Carts>()("Carts", { processes: [Cart], durable: true }) {}
  const CartLayer = Carts.toLayer(Cart, {
    init: () => Effect.succeed([]),
    handlers: { Fill: (_, { state }) => Ref.set(state, [pen]), Get: (_, { state }) => Ref.get(state) }
  })
  const call = (tag: "Fill" | "Get") =>
    Carts.use((carts): Effect.Effect<unknown, unknown> => carts.ensure(Cart, "ada", {})[tag]())
  return { call, Live: Layer.provide(Carts.layer, CartLayer) }
}

it.each([
  { what: "whose transformation drops a new field reads the state", canEncode: true, result: "Success" },
  { what: "that can read a state, but can't encode it, fails its calls", canEncode: false, result: "Failure" }
])("a program $what, and leaves it as it is", ({ canEncode, result }) => {
  const [old, next] = [programWithTransformation(false, canEncode), programWithTransformation(true)]
  return TestCluster.run(next.Live, { nodes: ["a"] }, function* (cluster) {
    yield* cluster.on("a", next.call("Fill"))
    yield* cluster.restart("a", { program: old.Live })
    const exits = yield* Effect.replicateEffect(Effect.exit(cluster.on("a", old.call("Get"))), 3)
    expect(exits.map(({ _tag }) => _tag)).toEqual([result, result, result])
    yield* cluster.restart("a", { program: next.Live })
    expect(yield* cluster.on("a", next.call("Get"))).toEqual([pen])
  })
}, TIMEOUT_MS)
