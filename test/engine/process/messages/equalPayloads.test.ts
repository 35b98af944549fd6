// A retry is compared with its first call by the value of its payload, and not by the form in which it was encoded.
import { expect, it } from "@effect/vitest"
import { Effect, HashSet, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { outcomeOf } from "./tills.ts"

const shopWith = (fields: Schema.Struct.Fields) => {
  const payload = { key: Schema.String, ...fields as Record<never, never> }
  const Order = Rpc.make("Order", { payload, success: Schema.String, primaryKey: ({ key }) => key })
  const Shop = Process.make("Shop", { state: Schema.Null, protocol: [Order] })
  class Shops extends Sworm.Service<Shops>()("Shops", { processes: [Shop], durable: true }) {}
  const executed = new Set<string>()
  const ShopLayer = Shops.toLayer(Shop, {
    init: () => Effect.succeed(null),
    handlers: { Order: ({ key }) => Effect.sync(() => executed.has(key) ? "again" : (executed.add(key), "first")) }
  })
  const order = (cluster: TestCluster.Cluster<never>, key: string, values: object) =>
    outcomeOf((cluster as TestCluster.Cluster<Shops>).client(Shops).ensure(Shop, "one", {}).Order({ key, ...values }))
  return { Live: Layer.provide(Shops.layer, ShopLayer), executed, order }
}

const { Array: List, optional, ReadonlyMap, ReadonlySet, String: Text, Struct } = Schema

it("A retry matches whatever the order of its sets and maps, and whether a field is missing or undefined", () => {
  const { Live, order } = shopWith({
    note: optional(Text),
    set: optional(ReadonlySet(ReadonlySet(Text))),
    hashed: optional(Schema.HashSet(Text)),
    map: optional(ReadonlyMap(Text, Struct({ note: optional(Text) }))),
    list: optional(List(Text))
  })
  const setOf = (...texts: ReadonlyArray<string>) => new Set(texts.map((text) => new Set(text)))
  const pairs: ReadonlyArray<readonly [first: object, retry: object, outcome: string]> = [
    [{ note: undefined }, {}, "first"],
    [{ set: setOf("ab", "c") }, { set: setOf("c", "ba") }, "first"],
    [{ hashed: HashSet.make("Aa", "BB") }, { hashed: HashSet.make("BB", "Aa") }, "first"],
    [{ map: new Map([["a", {}], ["b", {}]]) }, { map: new Map([["b", { note: undefined }], ["a", {}]]) }, "first"],
    [{ note: "" }, {}, "KeyReused"],
    [{ set: setOf("ab", "c") }, { set: setOf("a", "bc") }, "KeyReused"],
    [{ list: ["a", "b"] }, { list: ["b", "a"] }, "KeyReused"]
  ]
  return TestCluster.run(Live, { nodes: ["a"] }, function* (cluster) {
    for (const [key, [first, retry, outcome]] of pairs.entries()) {
      yield* order(cluster, `${key}`, first)
      expect([key, yield* order(cluster, `${key}`, retry)]).toEqual([key, outcome])
    }
  })
})

it("A retry matches after a deploy has added a field with a default, unless it has another value", () => {
  const euro = Effect.succeed("EUR")
  const before = shopWith({ cents: Schema.Int })
  const after = shopWith({
    cents: Schema.Int,
    currency: Text.pipe(Schema.withDecodingDefaultKey(euro), Schema.withConstructorDefault(euro))
  })
  return TestCluster.run(before.Live, { nodes: ["a"] }, function* (cluster) {
    yield* before.order(cluster, "1", { cents: 5 })
    after.executed.add("1")
    yield* cluster.restart("a", { program: after.Live })
    const retries = [{ cents: 5 }, { cents: 5, currency: "EUR" }, { cents: 5, currency: "USD" }, { cents: 6 }]
    expect(yield* Effect.forEach(retries, (retry) => after.order(cluster, "1", retry)))
      .toEqual(["first", "first", "KeyReused", "KeyReused"])
  })
})
