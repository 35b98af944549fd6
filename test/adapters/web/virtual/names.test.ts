// Several process types at one path, and clients that create and list processes.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Ref, Schema, Stream } from "effect"
import type { HttpRouter } from "effect/http"
import { Rpc } from "effect/rpc"
import { Memory, Process, SnapshotStore, Sworm, View } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { itVirtual } from "../../../support/virtualTime.ts"
import { failureOf } from "./desks.ts"
import { type Protocol, protocols, serverOf, Wire } from "./wire.ts"

const Get = Rpc.make("Get", { payload: { padding: Schema.optionalKey(Schema.String) }, success: Schema.String })
const Title = Schema.String.check(Schema.isNonEmpty())
const Lot = Process.make("Lot", {
  args: { title: Title, seller: Schema.String },
  state: Schema.String,
  protocol: [Get]
})
const Purse = Process.make("Purse", { args: { owner: Title }, state: Schema.String, protocol: [Get] })
const Owner = View.of(Purse, "Owner", Schema.String, (owner) => owner)
const metadata = Schema.Struct({ title: Schema.String, reserve: Schema.Int })
class Market extends Sworm.Service<Market>()("Market", { processes: [Lot, Purse], durable: true, metadata }) {}

const LotApi = Remote.expose(Lot, ["Get"], { create: { title: Title }, list: Schema.Struct({ title: Schema.String }) })
const PurseApi = Remote.expose(Purse, ["Get"], { views: [Owner], create: true, maxBytes: 1000 })
const anybody = () => Effect.succeed(true)

const MarketLayer = Market.layer.pipe(
  Layer.provide([
    Market.toLayer(Lot, {
      init: ({ args: { seller, title } }) =>
        title === "broken" ? Effect.fail("password hunter2") : Effect.succeed(`${title} by ${seller}`),
      handlers: { Get: (_, { state }) => Ref.get(state) }
    }),
    Market.toLayer(Purse, {
      init: ({ args }) => Effect.succeed(args.owner),
      handlers: { Get: (_, { state }) => Ref.get(state) }
    })
  ]),
  Layer.provide(Memory.layer)
)

const lots = (list?: Web.ListFilter<typeof metadata.Type>) =>
  Web.served(Market, LotApi, {
    allow: ({ name }) => Effect.succeed(!name.includes("private")),
    create: ({ headers, input: { title }, name }) =>
      title === "stolen" ? Effect.fail(new Remote.NotAllowed({ name, tag: "create" })) : Effect.succeed({
        args: { title, seller: headers["authorization"] ?? "" },
        metadata: { title, reserve: 7 }
      }),
    list
  })

const open = Effect.fnUntraced(function* (
  protocol: Protocol,
  routes: Layer.Layer<never, never, Market | HttpRouter.HttpRouter> = Web.layerAll([
    lots(),
    Web.served(Market, PurseApi, { allow: anybody })
  ], { path: "/api" })
) {
  const market = Context.get(
    yield* Layer.build(Layer.fresh(Layer.provide(MarketLayer, SnapshotStore.layerMemory))),
    Market
  )
  const wire = yield* Wire.make(yield* Effect.provideService(serverOf(routes), Market, market))
  const options = { ...wire.options(protocol, "/api"), headers: { authorization: "ada" } }
  return { ...yield* Remote.connect({ lots: LotApi, purses: PurseApi }, options), market, options, wire }
})

describe.for(protocols)("over %s", (protocol) => {
  itVirtual("several process types share a path, each with its own rules", () =>
    Effect.gen(function* () {
      const { lots, options, purses, wire } = yield* open(protocol)
      assert.isTrue(yield* lots.create("vase", { title: "Vase" }))
      assert.isTrue(yield* purses.create("private", { owner: "Ben" }))
      assert.deepStrictEqual([yield* lots("vase").Get(), yield* purses("private").Get()], ["Vase by ada", "Ben"])
      assert.deepStrictEqual(yield* Stream.runCollect(Stream.take(purses.follow(Owner, "private"), 1)), ["Ben"])
      assert.strictEqual(yield* failureOf(lots("private").Get()), "NotAllowed")
      assert.strictEqual(yield* failureOf(purses("vase").Get()), "UnknownMessage")
      if (protocol === "websocket") assert.strictEqual(wire.connections, 1)

      const padding = "x".repeat(2000)
      const lenient = yield* Remote.connect({ purses: Remote.expose(Purse, ["Get"]) }, options)
      yield* lots("vase").Get({ padding })
      assert.match(
        String(yield* Effect.flip(lenient.purses("private").Get({ padding }))),
        /allows 1000|413 \(the body has more than 1000 bytes\)\. It was not executed/
      )
      const single = yield* Remote.connect(LotApi, options)
      assert.include(String(yield* Effect.flip(single("vase").Get())), "this path serves several process types")
    }))

  itVirtual(
    "a client creates a process once, with checked input, if the server allows it",
    () =>
      Effect.gen(function* () {
        const { lots, market, options } = yield* open(protocol)
        assert.deepStrictEqual(yield* Effect.forEach(["One", "Two"], (title) => lots.create("vase", { title })), [
          true,
          false
        ])
        assert.strictEqual(yield* lots("vase").Get(), "One by ada")
        assert.strictEqual(yield* failureOf(lots.create("private", { title: "Vase" })), "NotAllowed")
        assert.strictEqual(yield* failureOf(lots.create("cup", { title: "stolen" })), "NotAllowed")
        assert.strictEqual(yield* failureOf(lots.create("x".repeat(5000), { title: "Long" })), "Encoding")
        assert.match(String(yield* Effect.flip(lots.create("cup", { title: "broken" }))), /^(?!.*hunter2).*Crashed/)
        const lenient = yield* Remote.connect({
          lots: Remote.expose(Lot, [], { create: { title: Schema.String, seller: Schema.String } })
        }, options)
        assert.include(String(yield* Effect.flip(lenient.lots.create("cup", { title: "", seller: "" }))), '["title"]')
        assert.strictEqual(yield* market.running().count(), 1)
        yield* lenient.lots.create("cup", { title: "Cup", seller: "somebody else" })
        assert.strictEqual(yield* lots("cup").Get(), "Cup by ada")
      })
  )
})

itVirtual("A client can't create or list processes unless the server exposes that", () =>
  Effect.gen(function* () {
    const { lots, market } = yield* open(
      "websocket",
      Web.layer(Market, Remote.expose(Lot, ["Get"]), { path: "/api", allow: anybody })
    )
    assert.strictEqual(yield* failureOf(lots.create("vase", { title: "Vase" })), "UnknownMessage")
    assert.strictEqual(yield* failureOf(lots.list()), "UnknownMessage")
    assert.strictEqual(yield* failureOf(lots("vase").Get()), "NotRegistered")
    assert.strictEqual(yield* market.running().count(), 0)
  }))

itVirtual(
  "A payload with only optional fields may be left out, both in the cluster and by a web client",
  () =>
    Effect.gen(function* () {
      const { market, purses } = yield* open("websocket")
      yield* purses.create("a", { owner: "Ben" })
      assert.deepStrictEqual([yield* market.client(Purse, "a").Get(), yield* purses("a").Get()], ["Ben", "Ben"])
    })
)

itVirtual("A call that is sent right after `create` finds the process", () =>
  Effect.gen(function* () {
    const { lots } = yield* open("websocket")
    const both = Effect.all([lots.create("vase", { title: "Vase" }), lots("vase").Get()], { concurrency: 2 })
    assert.deepStrictEqual(yield* both, [true, "Vase by ada"])
  }))

describe("a web client's list of processes", () => {
  const fill = (market: Market["Service"]) =>
    Effect.gen(function* () {
      for (const name of ["a1", "a2", "a2-private", "a3", "b1", "b2-private"]) {
        yield* market.register(name, Lot, { title: name, seller: "" }, { metadata: { title: name, reserve: 7 } })
      }
      yield* market.register("a4", Lot, { title: "bare", seller: "" })
      yield* market.register("a0", Purse, { owner: "Ben" })
    })
  const entry = (name: string) => ({ name, metadata: { title: name } })

  itVirtual(
    "comes page by page, with only the type, the names and the fields that a client may see",
    () =>
      Effect.gen(function* () {
        const { lots, market, wire } = yield* open("websocket")
        yield* fill(market)
        assert.deepStrictEqual(yield* lots.list({ limit: 2, after: undefined }), {
          entries: ["a1", "a2"].map(entry),
          next: "a2"
        })
        assert.deepStrictEqual(yield* lots.list({ limit: 3, after: "a2" }), {
          entries: [entry("a3"), { name: "a4" }, entry("b1")]
        })
        assert.deepStrictEqual(yield* lots.list({ prefix: "b" }), { entries: [entry("b1")] })
        assert.notMatch(wire.received.join(), /private|reserve/)
        assert.strictEqual(yield* failureOf(lots.list({ prefix: "private" })), "NotAllowed")
        assert.strictEqual(yield* failureOf(lots.list({ limit: 201 })), "Encoding")
      })
  )

  itVirtual("is narrowed by the server's group and predicate", () =>
    Effect.gen(function* () {
      const routes = Web.layerAll([lots({ group: "open", where: ({ metadata }) => metadata?.title !== "a1" })], {
        path: "/api"
      })
      const { lots: remote, market } = yield* open("websocket", routes)
      yield* fill(market)
      for (const name of ["a1", "a3"]) yield* market.join("open", name)
      yield* Effect.sleep("2 seconds")
      assert.deepStrictEqual(yield* remote.list(), { entries: [entry("a3")] })
    }))

  itVirtual("works over plain HTTP, like `create`, and is in the OpenAPI document", () =>
    Effect.gen(function* () {
      yield* open("http")
      const json = (path: string, body?: object) =>
        Effect.promise(async () => {
          const init = body && { body: JSON.stringify(body), headers: { "content-type": "application/json" } }
          const response = await fetch(`http://server.test/api/${path}`, { method: body ? "POST" : "GET", ...init })
          return await response.json() as { readonly paths: object }
        })
      assert.strictEqual<unknown>(yield* json("Lot/a1/create", { title: "a1" }), true)
      assert.strictEqual<unknown>(yield* json("Lot/a1/Get", {}), "a1 by ")
      assert.deepStrictEqual<unknown>(yield* json("Lot/list?prefix=a&limit=5"), { entries: [entry("a1")] })
      assert.deepStrictEqual(Object.keys((yield* json("openapi.json")).paths), [
        ...["{name}/Get", "{name}/create", "list"].map((path) => `/api/Lot/${path}`),
        ...["Get", "Owner", "create"].map((tag) => `/api/Purse/{name}/${tag}`)
      ])
    }))
})

it("Remote.expose, Web.served and Web.layerAll reject conflicting, missing and invalid options", () => {
  const Named = Process.make("Named", { protocol: [Rpc.make("list")] })
  assert.throws(() => Remote.expose(Named, ["list"], { list: true }), /exposed as "list" already/)
  assert.throws(() => Web.layerAll([lots(), lots()], { path: "/api" }), /"Lot" is among them twice/)
  // @ts-expect-error: the fields of `create` are not the args
  assert.throws(() => Web.served(Market, LotApi, { allow: anybody }), /option create .* is missing/)
  assert.throws(() => Web.served(Market, PurseApi, { allow: anybody, list: {} }), /give Remote.expose the option list/)
  assert.throws(() => Web.served(Market, PurseApi, { allow: anybody, recheckEvery: 0 }), /above 0/)
})
