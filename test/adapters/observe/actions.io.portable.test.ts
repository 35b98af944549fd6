// Actions by HTTP are executed, and web pages of other origins can't trigger them.
import { assert, describe, it } from "@effect/vitest"
import { type Context, Duration, Effect, Fiber, Layer, Redacted, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { actionRoutes } from "../../../adapters/observe/actions.ts"
import { Dispatch } from "../../../src/Dispatch.ts"
import { Handoff } from "../../../src/Handoff.ts"
import { Membership } from "../../../src/Membership.ts"
import { Registry } from "../../../src/Registry.ts"
import { stub } from "../../support/stubs.ts"
import { asking } from "../web/routes.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { Counter, start } from "./support.ts"

class TooLow
  extends Schema.TaggedError<TooLow>()("TooLow", { cents: Schema.BigInt, pin: Schema.Redacted(Schema.String) }) {}
const Till = Process.make("Till", {
  protocol: [Rpc.make("Sum", { success: Schema.Any }), Rpc.make("Take", { error: TooLow }), Rpc.make("Hang")]
})
class Tills extends Sworm.Service<Tills>()("Tills", { processes: [Till] }) {}
const TillLayer = Tills.toLayer(Till, {
  init: () => Effect.void,
  handlers: {
    Hang: () => Effect.never,
    Sum: () => Effect.succeed(2n ** 60n),
    Take: () => Effect.fail(new TooLow({ cents: 5n, pin: Redacted.make("hunter2") }))
  }
})

describe("the HTTP API", () => {
  it.live("encodes a bigint in a response, and shows the fields of an error that has no message, with secrets redacted", () =>
    Effect.gen(function* () {
      const { act, services } = yield* start({ also: Layer.provide(Tills.layer, TillLayer) })
      const tills = yield* Effect.provideContext(Tills, services as unknown as Context.Context<Tills>)
      yield* tills.register("till", Till, {})
      const call = (message: string) => act("/call", { sworm: "Tills", name: "till", message })
      assert.deepStrictEqual(yield* call("Sum"), [200, `{"answer":{"~bigint":"${2n ** 60n}"}}`])
      const [status, body] = yield* call("Take")
      assert.deepStrictEqual(
        [status, JSON.parse(JSON.parse(body).error)],
        [409, { _tag: "TooLow", cents: { "~bigint": "5" }, pin: "<redacted>" }]
      )
    }))

  it.live("gives a call the node's callTimeout", () =>
    Effect.gen(function* () {
      const { act, services } = yield* start({ also: Layer.provide(Tills.layer, TillLayer), callTimeout: 123 })
      const tills = yield* Effect.provideContext(Tills, services as unknown as Context.Context<Tills>)
      yield* tills.register("till", Till, {})
      assert.include((yield* act("/call", { sworm: "Tills", name: "till", message: "Hang" }))[1], "123 ms")
    }))

  it.live("calls, moves and deletes processes, and drains nodes", () =>
    Effect.gen(function* () {
      const a = yield* start({ id: "a" })
      const b = yield* start({ id: "b", join: [a.nodeAddress] })
      const names = Array.from({ length: 6 }, (_, i) => `count-${i}`)
      for (const name of names) yield* a.counters.register(name, Counter, {})
      const about = { sworm: "Counters", name: "count-0" }
      assert.deepStrictEqual(yield* a.act("/call", { ...about, message: "Add", payload: { by: 5 } }), [
        200,
        '{"answer":5}'
      ])
      assert.deepStrictEqual(yield* b.act("/call", { ...about, message: "Get" }), [200, '{"answer":5}'])
      const [status, why] = yield* a.act("/call", { ...about, message: "Add", payload: { by: "five" } })
      assert.strictEqual(status, 400)
      assert.match(why, /by/)
      assert.strictEqual((yield* a.act("/call", { ...about, message: "Sing" }))[0], 404)
      assert.strictEqual((yield* a.act("/call", { ...about, message: "Fail" }))[0], 409)

      const home = (yield* a.read("/why?sworm=Counters&name=count-0"))["holder"] as { readonly node: string }
      const other = home.node === "a" ? "b" : "a"
      const [moved] = yield* a.act("/move", { ...about, node: other })
      assert.strictEqual(moved, 200)
      yield* waitUntil(
        "it is there",
        Effect.map(
          b.read("/why?sworm=Counters&name=count-0"),
          ({ holder }) => (holder as { readonly node: string }).node === other
        )
      )

      const events = Stream.merge(a.counters.events, b.counters.events)
      const restarted = yield* Effect.forkScoped(
        Stream.runHead(Stream.filter(events, ({ _tag }) => _tag === "Crashed")),
        { startImmediately: true }
      )
      assert.strictEqual((yield* b.act("/restart", about))[0], 200)
      yield* Fiber.join(restarted)
      assert.strictEqual((yield* a.act("/call", { ...about, message: "Get" }))[1], '{"answer":5}')

      assert.match((yield* a.act("/drain", { node: "typo" }))[1], /^\{"error":"Cannot drain/)
      const [drained, lines] = yield* a.act("/drain", { node: "b", seconds: 30 })
      assert.strictEqual(drained, 200)
      const last = JSON.parse(lines.trim().split("\n").at(-1)!) as { readonly left: number; readonly isFinal: boolean }
      assert.deepStrictEqual([last.left, last.isFinal], [0, true])
      assert.strictEqual((yield* b.ask("/ready")).status, 503)
      yield* a.act("/uncordon", { node: "b" })
      yield* waitUntil("it is ready again", Effect.map(b.ask("/ready"), ({ status }) => status === 200))

      assert.deepStrictEqual(yield* b.act("/end", about), [200, '{"done":true}'])
      const [gone, message] = yield* b.act("/end", about)
      assert.strictEqual(gone, 409)
      assert.match(message, /count-0/)
    }))

  it.live("rejects requests from pages of another origin, forms, and large bodies", () =>
    Effect.gen(function* () {
      const { act, address, counters } = yield* start()
      yield* counters.register("one", Counter, {})
      const about = { sworm: "Counters", name: "one" }
      assert.strictEqual((yield* act("/end", about, { origin: "http://evil.example" }))[0], 403)
      assert.strictEqual((yield* act("/end", about, { "content-type": "text/plain" }))[0], 403)
      assert.strictEqual((yield* act("/end", { ...about, more: "x".repeat(70_000) }))[0], 413)
      assert.strictEqual((yield* act("/end", {}))[0], 400)
      assert.deepStrictEqual((yield* counters.running().registered).map(({ name }) => name), ["one"])
      assert.strictEqual((yield* act("/end", about, { origin: `http://${address}` }))[0], 200)
    }))
})

describe("an action's route", () => {
  const echo = (method: string) => (...args: ReadonlyArray<unknown>) => Effect.succeed([method, ...args].join(" "))
  const drain = ({ deadline, node }: { deadline?: Duration.Duration; node?: string }) =>
    Stream.make({ node, deadlineMs: deadline && Duration.toMillis(deadline) })
  const handoff = stub<Handoff>({ drain, move: echo("move"), cordon: echo("cordon"), uncordon: echo("uncordon") })
  const routes = Layer.provide(actionRoutes, [
    Layer.succeed(Handoff)(handoff),
    Layer.succeed(Registry)(stub<Registry>({ unregister: echo("unregister") })),
    Layer.succeed(Dispatch)(stub<Dispatch>({})),
    Layer.succeed(Membership)(stub<Membership>({}))
  ])
  const about = { sworm: "Tills", name: "till" }

  it.effect.each(
    [
      ["/drain", { node: "b", seconds: 1.5 }, { node: "b", deadlineMs: 1500 }],
      ["/drain", { seconds: 0 }, { deadlineMs: 0 }],
      ["/drain", {}, {}],
      ["/move", { ...about, node: "b" }, { done: "move Tills till b" }],
      ["/cordon", { node: "b" }, { done: "cordon b" }],
      ["/uncordon", { node: "b" }, { done: "uncordon b" }],
      ["/end", about, { done: "unregister Tills till" }]
    ] as const
  )("%s passes %j on to the service", ([path, body, response]) =>
    Effect.gen(function* () {
      const { ask } = yield* asking(routes)
      assert.deepStrictEqual(JSON.parse((yield* ask(`POST ${path}`, { body })).text), response)
    }))

  it.effect("responds with 409 if the backend lacks the operation", () =>
    Effect.gen(function* () {
      const { ask } = yield* asking(routes)
      for (const path of ["/restart", "/return", "/forget"] as const) {
        const { status, text } = yield* ask(`POST ${path}`, { body: { ...about, node: "b" } })
        assert.strictEqual(status, 409)
        assert.include(text, "does not support the operation")
      }
    }))
})
