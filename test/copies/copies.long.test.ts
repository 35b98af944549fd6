// Two copies of Sworm and of the program share one copy of Effect. The copy `page` starts the node, and `route` uses it.
import process from "node:process"
import { assert, describe, expect, it } from "@effect/vitest"
import { Context, Effect, Layer, Logger, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { vi } from "vitest"
import { allowAll, record } from "../adapters/room/chat.ts"
import { itVirtual } from "../support/virtualTime.ts"
import { asking } from "../adapters/web/routes.ts"
import { type Protocol, protocols, serverOf, until, Wire } from "../adapters/web/virtual/wire.ts"
import * as page from "./route.ts"

vi.resetModules()
const route = await import("./route.ts")
const { Latest, RoomApi, Rooms } = route.rooms

const durableNode = Layer.provideMerge(page.Memory.layerTest, page.SnapshotStore.layerMemory)

const startRoutes = Effect.map(page.rooms.node, (rooms) =>
  Layer.provide(
    route.Web.layer(Rooms, RoomApi, { path: "/rooms", allow: ({ name }) => Effect.succeed(name !== "private") }),
    Layer.succeed(Rooms)(rooms)
  ))

const connect = Effect.fnUntraced(function* (protocol: Protocol, headers: Record<string, string> = {}) {
  const wire = yield* Wire.make(yield* serverOf(yield* startRoutes))
  return yield* route.Remote.connect(RoomApi, { ...wire.options(protocol), headers: Effect.succeed(headers) })
})

it("two copies of Sworm load separate modules", () => {
  assert.notStrictEqual(route.Sworm.Service, page.Sworm.Service)
  assert.notStrictEqual(route.Web.layer, page.Web.layer)
  assert.notStrictEqual(Latest, page.rooms.Latest)
})

describe.for(protocols)("a route that serves another copy's node over %s", (protocol) => {
  itVirtual("returns replies and streams", () =>
    Effect.gen(function* () {
      const kitchen = (yield* connect(protocol))("kitchen")
      expect([yield* kitchen.Say({ text: "a" }), yield* kitchen.Say({ text: "b" })]).toEqual([1, 2])
      expect(yield* Stream.runCollect(Stream.take(kitchen.Listen({ from: 0 }), 2))).toEqual(["a", "b"])
    }))

  itVirtual("returns declared errors, call errors and rejections", () =>
    Effect.gen(function* () {
      const remote = yield* connect(protocol)
      assert.instanceOf(yield* Effect.flip(remote("kitchen").Say({ text: "damn" })), route.rooms.Rude)
      assert.instanceOf(yield* Effect.flip(remote("kitchen").Who()), route.rooms.Denied)
      assert.instanceOf(yield* Effect.flip(remote("private").Lines()), page.Remote.NotAllowed)
      expect(yield* Effect.flip(remote("nobody").Lines())).toMatchObject({ code: "NotRegistered", mayHaveRun: false })
      expect(yield* Effect.flip(remote("kitchen").Break())).toMatchObject({ code: "Crashed", detail: "" })
    }))

  itVirtual(
    "passes headers to middleware, and runs a call with an idempotency key once",
    () =>
      Effect.gen(function* () {
        const kitchen = (yield* connect(protocol, { authorization: "ada" }))("kitchen")
        expect(yield* kitchen.Who()).toMatchObject({ user: "ada" })
        expect(yield* Effect.replicateEffect(kitchen.Post({ id: "1", text: "a" }), 2)).toEqual([1, 1])
        const reused = yield* Effect.flip(kitchen.Post({ id: "1", text: "b" }))
        assert.isTrue(reused instanceof route.SwormError.CallError && reused.code === "KeyReused")
      })
  )

  itVirtual("sends a view and its changes", () =>
    Effect.gen(function* () {
      const remote = yield* connect(protocol)
      const values = remote.follow(Latest, "kitchen").pipe(
        Stream.tap(() => remote("kitchen").Say({ text: "a" })),
        Stream.take(2),
        Stream.runCollect,
        Effect.timeout("1 minute")
      )
      expect(yield* values).toEqual([{ count: 0, last: "" }, { count: 1, last: "a" }])
    }))

  itVirtual("creates and joins a room, resumes after a cut, and reports a kick", () =>
    Effect.gen(function* () {
      const { ChatApi, Chats } = route.makeChat()
      const node = yield* Layer.build(Layer.provide(page.makeChat().layer, durableNode))
      const routes = route.Web.layer(Chats, ChatApi, { path: "/rooms", allow: allowAll })
      const wire = yield* Wire.make(yield* Effect.provideContext(serverOf(routes), node))
      const headers = Effect.succeed({ authorization: "ada" })
      const remote = yield* route.Remote.connect(ChatApi, { ...wire.options(protocol), headers })
      yield* remote.create("r", {})
      const joined = yield* remote.join("r")
      const seen = yield* record(joined.updates)
      expect(yield* joined.call.Who()).toBe("ada")
      wire.cut()
      yield* remote("r").Say({ lines: ["a"] })
      yield* until(() => seen.length === 2)
      yield* remote("r").Kick({ id: (yield* joined.value).id })
      yield* until(() => seen.length === 3)
      expect(seen).toEqual(["snapshot 0", "a", "ended Kicked"])
    }))
})

itVirtual(
  "a route serves the calls, errors and views of another copy's node over plain HTTP",
  () =>
    Effect.gen(function* () {
      const { ask } = yield* asking(yield* startRoutes)
      expect(yield* ask("POST /rooms/kitchen/Say", { body: { text: "a" } })).toMatchObject({ status: 200, text: "1" })
      expect(yield* ask("GET /rooms/nobody/Lines")).toMatchObject({ status: 404 })
      expect((yield* ask("GET /rooms/kitchen/Latest")).text).toContain('data: {"count":1,"last":"a"}')
    })
)

itVirtual(
  "a node hosts another copy's sworm, with its collections, indexes, projections and fencing tokens",
  () =>
    Effect.gen(function* () {
      const Box = route.Process.make("Box", {
        state: Schema.Int,
        protocol: [Rpc.make("Put", { success: Schema.Boolean })]
      })
      const items = route.Collection.of(Box, "items", Schema.String)
      const bySize = route.Index.of(Box, "bySize", (size) => [size])
      const Sizes = route.Projection.of(Box, "sizes", Schema.Int, (size) => size)
      class Boxes extends route.Sworm.Service<Boxes>()("Boxes", { processes: [Box], durable: true }) {}
      const code = Boxes.toLayer(Box, {
        init: () => Effect.succeed(1),
        handlers: {
          Put: (_, self) => Effect.as(items.set(self, "a", "b"), route.continuityOf(self.token) !== undefined)
        }
      })
      const node = yield* Layer.build(Boxes.layer.pipe(Layer.provide(code), Layer.provideMerge(durableNode)))
      assert.isTrue(yield* Context.get(node, Boxes).ensure(Box, "box", {}).Put())
      const rows = new Set<unknown>()
      const writer = page.Projection.layer(Boxes, Sizes, {
        write: (changes) => Effect.sync(() => rows.add(changes[0]!.row)),
        names: Stream.empty
      })
      const client = yield* Effect.provideContext(
        Effect.andThen(Layer.build(writer), Layer.build(Boxes.layerClient)),
        node
      )
      for (const { Index, Projection, States } of [page, route]) {
        yield* Effect.provideContext(Projection.caughtUp(Boxes, Sizes), client)
        expect([...rows, yield* Effect.provideContext(Index.count(Boxes, bySize), client)]).toEqual([1, 1])
        expect(yield* Effect.provideContext(Index.count(Boxes, bySize), node)).toBe(1)
        expect(yield* Effect.provideContext(States.check(Boxes), node)).toMatchObject({ states: 1, entries: 1 })
      }
    })
)

itVirtual("a route finds the dispatcher and the monitor of another copy's node", () =>
  Effect.gen(function* () {
    assert.isDefined(route.dispatchOf(yield* page.rooms.node))
    const node = yield* Layer.build(durableNode)
    const [first, second] = yield* Effect.provideContext(Effect.all([page.monitorNode, route.monitorNode]), node)
    assert.isTrue(first === second)
  }))

it.effect("a node logs the usage errors of another copy of Sworm, and lists its warnings", () =>
  Effect.gen(function* () {
    const log: Array<string> = []
    const logger = Logger.layer([Logger.make(({ message }) => void log.push(String(message)))])
    yield* Layer.build(Layer.provide(page.Memory.layerTest, logger))
    route.warnOfMisuse("A state was mutated")
    expect(log.join()).toContain("mutated")
    yield* route.warn("A route warns")
    expect(page.lastWarnings().at(-1)?.text).toBe("A route warns")
  }))

it("the nodes of two copies of Sworm share one listener for signals", () => {
  const before = process.listenerCount("SIGINT")
  const removers = [page, route].map(({ closeOnSignals }) => closeOnSignals("always", () => Promise.resolve()))
  const during = process.listenerCount("SIGINT")
  for (const remove of removers) remove()
  expect([during, process.listenerCount("SIGINT")]).toEqual([before + 1, before])
})

it("an error matches its class in another copy, but no other class and no subclass", () => {
  const { InvalidInput, Unavailable } = route.SwormError
  class Subclass extends InvalidInput {}
  class SameTag extends Schema.TaggedError<SameTag>()("InvalidInput", {}) {}
  const error: unknown = new page.SwormError.InvalidInput({ what: "name", detail: "" })
  expect([InvalidInput, Unavailable, Subclass].map((type) => error instanceof type)).toEqual([true, false, false])
  assert.notInstanceOf(new SameTag(), InvalidInput)
})

it("a CallError of another copy is a direct instance, but an error of a subclass is not", () => {
  class Own extends page.SwormError.CallError {}
  const errors = [page.SwormError.CallError, Own].map((type) => new type({ name: "a", code: "Timeout", detail: "" }))
  expect(errors.map((error) => route.isDirectInstanceOf(route.SwormError.CallError, error))).toEqual([true, false])
})

itVirtual("a client on the node of another copy of Sworm checks the Effect internals of its own copy", () =>
  Effect.map(
    Layer.build(Layer.provide(Rooms.layerClient, durableNode)),
    () => assert.isTrue(Object.hasOwn(route.exitPrototypeProbe, "passes"))
  ))
