/** The fingerprints of many kinds of payload, and remembered errors, in each place where a process keeps its responses. */
import { Array as Arr, Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc, RpcClient, RpcMiddleware } from "effect/rpc"
import assert from "node:assert/strict"
import { Process, Sworm, SwormError } from "@sworm/sworm"
import { defineSample, failureOf } from "../sample.ts"

class User extends Context.Service<User, string>()("User") {}
class Auth extends RpcMiddleware.Service<Auth, { provides: User }>()("Auth") {}
const AuthLayer = Layer.succeed(Auth)((handler, { headers }) => Effect.provideService(handler, User, headers["user"]!))

class Declined extends Schema.TaggedError<Declined>()("Declined", { receipt: Schema.String }) {}

const { Int, optional, optionalKey, String: Text } = Schema
const order = {
  payload: {
    key: Text,
    set: optionalKey(Schema.ReadonlySet(Text)),
    map: optionalKey(Schema.ReadonlyMap(Text, Int)),
    record: optionalKey(Schema.Record(Text, Int)),
    date: optionalKey(Schema.Date),
    bytes: optionalKey(Schema.Uint8Array),
    note: optional(Text),
    coupon: optional(Schema.NullOr(Text)),
    lines: optionalKey(Schema.Array(Schema.Struct({ tags: Schema.ReadonlySet(Int), note: optional(Text) }))),
    fails: optionalKey(Schema.Literals(["Declined", "CallError"]))
  },
  success: Text,
  error: Schema.Union([Declined, SwormError.CallError]),
  primaryKey: ({ key }: { readonly key: string }) => key
}
const price = {
  payload: {
    key: Text,
    currency: Text.pipe(Schema.withDecodingDefaultKey(Effect.succeed("EUR"))),
    count: Int.pipe(Schema.withConstructorDefault(Effect.succeed(1)))
  },
  success: Text,
  primaryKey: order.primaryKey
}
const Order = Rpc.make("Order", order)
const Price = Rpc.make("Price", price)

/** The state counts the executions of keyed messages, apart from those that fail. */
const Till = Process.make("Till", {
  state: Int,
  protocol: [
    Order,
    Price,
    Rpc.make("OwnOrder", order).middleware(Auth).annotate(Process.KeyPerCaller, User),
    Rpc.make("OwnPrice", price).middleware(Auth).annotate(Process.KeyPerCaller, User),
    Rpc.make("Fill", { payload: { key: Text, length: Int }, success: Text, primaryKey: order.primaryKey }),
    Rpc.make("Count", { success: Int })
  ]
})
class Tills extends Sworm.Service<Tills>()("Tills", { processes: [Till], durable: true }) {}

type OrderFields = Omit<Rpc.PayloadConstructor<typeof Order>, "key">
type PriceFields = Omit<Rpc.PayloadConstructor<typeof Price>, "key">

/** For each key, the fields of the first call, and other fields. No set, map or record is sorted. */
const ORDERS: Readonly<Record<string, readonly [first: OrderFields, other: OrderFields]>> = {
  set: [{ set: new Set(["b", "c", "a"]) }, { set: new Set(["b", "c"]) }],
  map: [{ map: new Map([["b", 1], ["a", 2]]) }, { map: new Map([["b", 2], ["a", 1]]) }],
  record: [{ record: { b: 1, a: 2 } }, { record: { b: 2, a: 1 } }],
  date: [{ date: new Date("2026-01-01T00:00:00.001Z") }, { date: new Date("2026-01-01T00:00:00.002Z") }],
  bytes: [{ bytes: Uint8Array.of(255, 0, 7) }, { bytes: Uint8Array.of(0, 7, 255) }],
  missing: [{}, { note: "" }],
  undefined: [{ note: undefined }, { note: "undefined" }],
  null: [{ coupon: null }, { coupon: "null" }],
  nested: [
    { lines: [{ tags: new Set([2, 1]), note: undefined }, { tags: new Set() }] },
    { lines: [{ tags: new Set() }, { tags: new Set([2, 1]), note: undefined }] }
  ],
  declined: [{ fails: "Declined" }, {}],
  timedOut: [{ fails: "CallError" }, {}]
}
const PRICES: Readonly<Record<string, readonly [first: PriceFields, other: PriceFields]>> = {
  defaults: [{ currency: "EUR" }, { currency: "USD" }],
  overridden: [{ currency: "USD", count: 2 }, { currency: "USD" }]
}

/** The messages of "anyone" share their keys. The other callers use the same keys, each in a scope of its own. */
const CALLERS = ["anyone", "ada", "bo"] as const
/** Each process is named after the place that has its responses to `ORDERS` and `PRICES`. */
const PLACES = ["row", "block", "overflow"] as const

const clientOf = Effect.fnUntraced(function* (name: string, user: string) {
  const till = (yield* Tills).client(Till, name)
  const isShared = user === "anyone"
  return {
    order: (key: string, fields: OrderFields) =>
      RpcClient.withHeaders((isShared ? till.Order : till.OwnOrder)({ key, ...fields }), { user }),
    price: (key: string, fields: PriceFields) =>
      RpcClient.withHeaders((isShared ? till.Price : till.OwnPrice)({ key, ...fields }), { user })
  }
})

/** Makes or retries the first call with each key, and expects the responses of the node "old". */
const callAll = Effect.fnUntraced(function* (name: string, user: string) {
  const { order, price } = yield* clientOf(name, user)
  for (const [key, [fields]] of Object.entries(ORDERS)) {
    const receipt = `${key} of ${user} on old`
    if (fields.fails === undefined) {
      assert.equal(yield* order(key, fields), receipt)
      continue
    }
    const error = yield* Effect.flip(order(key, fields))
    assert.deepEqual(
      error instanceof Declined ? ["Declined", error.receipt] : [error.code, error.detail.split(". ")[0]],
      [fields.fails === "Declined" ? "Declined" : "Timeout", receipt]
    )
  }
  for (const [key, [fields]] of Object.entries(PRICES)) {
    assert.equal(yield* price(key, fields), `${key} of ${user} on old`)
  }
})

const fill = (name: string, count: number, length: number) =>
  Tills.use((tills) =>
    Effect.forEach(Arr.range(1, count), (key) => tills.client(Till, name).Fill({ key: `${key}`, length }))
  )

export const sample = defineSample({
  layer: ({ node }) => {
    const handle = Effect.fnUntraced(function* (user: string, key: string, { state }: Process.Self<number>) {
      yield* Ref.update(state, (count) => count + 1)
      return `${key} of ${user} on ${node}`
    })
    const handleOrder = (
      user: string,
      { fails, key }: Rpc.Payload<typeof Order>,
      self: Process.Self<number>
    ): Effect.Effect<string, Declined | SwormError.CallError> => {
      if (fails === undefined) return handle(user, key, self)
      const receipt = `${key} of ${user} on ${node}`
      return Effect.fail(
        fails === "Declined"
          ? new Declined({ receipt })
          : new SwormError.CallError({ name: "supplier", code: "Timeout", detail: receipt, mayHaveRun: true })
      )
    }
    const TillLayer = Tills.toLayer(Till, {
      init: () => Effect.succeed(0),
      handlers: {
        Order: (payload, self) => handleOrder("anyone", payload, self),
        Price: ({ key }, self) => handle("anyone", key, self),
        OwnOrder: (payload, self) => User.use((user) => handleOrder(user, payload, self)),
        OwnPrice: ({ key }, self) => User.use((user) => handle(user, key, self)),
        Fill: ({ length }) => Effect.succeed(".".repeat(length)),
        Count: (_, { state }) => Ref.get(state)
      }
    })
    return Layer.provide(Tills.layer, Layer.provide(TillLayer, AuthLayer))
  },
  *write() {
    for (const name of PLACES) yield* (yield* Tills).register(name, Till, {})
    // A process keeps 4 MiB of responses in memory, and stores further ones in collections.
    yield* fill("overflow", 35, 120_000)
    for (const name of PLACES) for (const user of CALLERS) yield* callAll(name, user)
    // The responses in a row become a block once they take 8 KiB.
    yield* fill("block", 1, 8192)
  },
  *read() {
    for (const name of PLACES) {
      for (const user of CALLERS) {
        yield* callAll(name, user)
        const { order, price } = yield* clientOf(name, user)
        for (const [key, [, other]] of Object.entries(ORDERS)) {
          assert.equal(yield* failureOf(order(key, other)), "KeyReused", `${key} of ${user} in the ${name}`)
        }
        for (const [key, [, other]] of Object.entries(PRICES)) {
          assert.equal(yield* failureOf(price(key, other)), "KeyReused", `${key} of ${user} in the ${name}`)
        }
      }
      assert.equal(yield* (yield* Tills).client(Till, name).Count(), 33)
      assert.equal(yield* (yield* clientOf(name, "cy")).order("missing", {}), "missing of cy on new")
      assert.equal(yield* (yield* clientOf(name, "anyone")).order("unused", {}), "unused of anyone on new")
    }
  }
})
