// The web client of a released version works with a server of this one: pages stay open while their servers are upgraded.
// And this version's client works with a released server, which a new page may still reach.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Queue, Ref, Schema, Stream } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import { Rpc } from "effect/rpc"
import * as today from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { importReleased, type Release, releasesSince } from "../version.ts"

class Rude extends Schema.TaggedError<Rude>()("Rude", { word: Schema.String }) {}
/** Returns the field of a declared error, which `deepStrictEqual` would not compare. */
const wordOf = (error: unknown): unknown => error instanceof Rude ? error.word : error
const Line = Schema.Struct({ text: Schema.String, at: Schema.Date, large: Schema.BigInt, bytes: Schema.Uint8Array })
type Line = typeof Line.Type
const lineOf = (text: string): Line => ({
  text,
  at: new Date(Date.UTC(2026, 0, 1)),
  large: 2n ** 70n,
  bytes: new Uint8Array([0, 255])
})

/** Declares the room with one version of the package, as a server or a page does. */
const declare = ({ Process, View }: typeof today, { expose }: typeof Remote) => {
  const Room = Process.make("Room", {
    state: Schema.Array(Line),
    protocol: [
      Rpc.make("Say", { payload: Line.fields, success: Schema.Array(Line), error: Rude }),
      Rpc.make("Once", { payload: { key: Schema.String }, success: Schema.Int, primaryKey: ({ key }) => key }),
      Rpc.make("Replay", { payload: { isRude: Schema.Boolean }, success: Line, error: Rude, stream: true })
    ]
  })
  const Texts = View.of(
    Room,
    "Texts",
    Schema.Record(Schema.String, Schema.String),
    (lines) => Object.fromEntries(lines.map(({ text }, at) => [`line ${at}`, text]))
  )
  return { Room, Texts, RoomApi: expose(Room, ["Say", "Once", "Replay"], { views: [Texts] }) }
}

const NAME = "sl/ash ünïcödé 🔑"
const TOKEN = "Bearer of the page"

/** The entries of a version; `undefined` stands for this one. */
const load = (release: Release | undefined) =>
  Effect.promise(async () =>
    release === undefined ? { library: today, remote: Remote, web: Web } : {
      library: await importReleased<typeof today>(release, "mod.js"),
      remote: await importReleased<typeof Remote>(release, "adapters/remote/mod.js"),
      web: await importReleased<typeof Web>(release, "adapters/web/mod.js")
    }
  )

/** Starts a server with one room, and returns its URL. */
const serve = Effect.fnUntraced(function* (release: Release | undefined) {
  const { library, remote, web } = yield* load(release)
  const { Room, RoomApi } = declare(library, remote)
  class Rooms extends library.Sworm.Service<Rooms>()("Rooms", { processes: [Room] }) {}
  const RoomLayer = Rooms.toLayer(Room, {
    init: () => Effect.succeed([]),
    handlers: {
      Say: (line, { state }) =>
        line.text === "damn"
          ? Effect.fail(new Rude({ word: line.text }))
          : Ref.updateAndGet(state, (lines) => [...lines, line]),
      Once: ({ key }, { state }) => Ref.modify(state, (lines) => [lines.length + 1, [...lines, lineOf(key)]]),
      Replay: ({ isRude }, { state }) =>
        Stream.concat(
          Stream.fromIterableEffect(Ref.get(state)),
          isRude ? Stream.fail(new Rude({ word: "bye" })) : Stream.empty
        )
    }
  })
  const Routes = web.layer(Rooms, RoomApi, {
    path: "/rooms",
    timeout: "60 seconds",
    allow: ({ headers, name }) => Effect.succeed(name !== "private" && headers["authorization"] === TOKEN)
  })
  const services = yield* Layer.build(
    HttpRouter.serve(Routes, { disableLogger: true, disableListenLog: true }).pipe(
      Layer.provideMerge(web.layerServer({ listen: "127.0.0.1:0", leaveTimeout: "1 second" })),
      Layer.provideMerge(Rooms.layer),
      Layer.provide([RoomLayer, library.Memory.layer]),
      Layer.fresh
    )
  )
  yield* Context.get(services, Rooms).register(NAME, Room, {})
  const { port } = Context.get(services, HttpServer.HttpServer).address as unknown as { readonly port: number }
  return `http://127.0.0.1:${port}/rooms`
})

type Versions = { readonly client?: Release; readonly server?: Release }

const open = ({ client, server }: Versions, protocol: "http" | "websocket") =>
  Effect.gen(function* () {
    const { library, remote } = yield* load(client)
    assert.strictEqual(remote.connect === Remote.connect, client === undefined)
    const url = yield* serve(server)
    const { RoomApi, Texts } = declare(library, remote)
    const rooms = yield* remote.connect(RoomApi, { url, protocol, headers: { authorization: TOKEN } })
    return { library, remote, room: rooms(NAME), rooms, RoomApi, Texts, url }
  })

const pairs = releasesSince("7371b6d").flatMap((release): Array<Versions> => [{ client: release }, { server: release }])

for (const versions of pairs) {
  const { client = "this version", server = "this version" } = versions
  for (const protocol of ["http", "websocket"] as const) {
    describe.concurrent(`the web client of ${client} over ${protocol}, with a server of ${server}`, () => {
      it.live("gets responses and declared errors", () =>
        Effect.gen(function* () {
          const { room } = yield* open(versions, protocol)
          assert.deepStrictEqual(yield* room.Say(lineOf("hello")), [lineOf("hello")])
          assert.strictEqual(wordOf(yield* Effect.flip(room.Say(lineOf("damn")))), "damn")
        }))

      it.live("gets Sworm's errors as those of its own version", () =>
        Effect.gen(function* () {
          const { library, remote, rooms } = yield* open(versions, protocol)
          assert.instanceOf(yield* Effect.flip(rooms("private").Say(lineOf("hello"))), remote.NotAllowed)
          const missing = yield* Effect.flip(rooms("nobody").Say(lineOf("hello")))
          assert.instanceOf(missing, library.SwormError.CallError)
          assert.include(missing, { reason: "NotRegistered" })
        }))

      it.live("reads streams to their end or their error", () =>
        Effect.gen(function* () {
          const { room } = yield* open(versions, protocol)
          const lines = ["one", "two", "three"].map(lineOf)
          for (const line of lines) yield* room.Say(line)
          assert.deepStrictEqual(yield* Stream.runCollect(room.Replay({ isRude: false })), lines)
          assert.deepStrictEqual<unknown>(
            yield* Stream.runCollect(
              Stream.catch(room.Replay({ isRude: true }), (error) => Stream.succeed(wordOf(error)))
            ),
            [...lines, "bye"]
          )
        }))

      it.live("runs a call with an idempotency key once", () =>
        Effect.gen(function* () {
          const { room } = yield* open(versions, protocol)
          assert.deepStrictEqual(yield* Effect.forEach(["a", "b", "a", "c"], (key) => room.Once({ key })), [1, 2, 1, 3])
        }))

      it.live("gets a response that is large enough to be sent in parts", () =>
        Effect.gen(function* () {
          const { room } = yield* open(versions, protocol)
          const line = lineOf("😀 large".repeat(4000))
          assert.deepStrictEqual(yield* room.Say(line), [line])
        }))

      it.live("follows a view", () =>
        Effect.gen(function* () {
          const { room, rooms, Texts } = yield* open(versions, protocol)
          // long enough that later values are sent as differences
          const expected: Record<string, string> = { "line 0": "long ".repeat(1000) }
          yield* room.Say(lineOf(expected["line 0"]!))
          const values = yield* Stream.toQueue(rooms.follow(Texts, NAME), { capacity: "unbounded" })
          assert.deepStrictEqual(yield* Queue.take(values), expected)
          for (const at of [1, 2]) {
            yield* room.Say(lineOf(expected[`line ${at}`] = `short ${at}`))
            assert.deepStrictEqual(yield* Queue.take(values), expected)
          }
          assert.include(yield* Effect.flip(Stream.runDrain(rooms.follow(Texts, "nobody"))), {
            reason: "NotRegistered"
          })
        }))
    })
  }
}

describe("a server of 7371b6d", () => {
  it.live("serves a view, and rejects a call from a client for several process types", () =>
    Effect.gen(function* () {
      const { RoomApi, Texts, url } = yield* open({ server: "7371b6d" }, "websocket")
      const options = { url, headers: { authorization: TOKEN } }
      const closing = <C extends Remote.Closable>(client: C) =>
        Effect.acquireRelease(Effect.succeed(client), ({ close }) => Effect.promise(close))
      const several = yield* closing(Remote.client({ rooms: RoomApi }, options))
      const { error } = yield* Effect.promise(() => several.rooms(NAME).Say(lineOf("lost")).result())
      assert.include(error, { reason: "UnknownMessage" })
      const store = (yield* closing(Remote.client(RoomApi, options))).view(Texts, NAME)
      const texts = yield* Effect.callback((resume) =>
        void store.subscribe(({ value }) => value && resume(Effect.succeed(value)))
      )
      assert.deepStrictEqual(texts, {})
    }))
})
