/** Tests that a stored field survives the turns of a node whose program doesn't declare it yet. */
import { Effect, Layer, Option, Ref, Schema } from "effect"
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
      Clone: (_, self) => Ref.update(self.state, (items) => structuredClone(items)),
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
