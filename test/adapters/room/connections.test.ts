// The life of a connection: who owns it, how it closes, and its presence.
import { assert } from "@effect/vitest"
import { Effect, Metric, Schema, Stream } from "effect"
import * as Web from "@sworm/sworm/web"
import * as Metrics from "../../../adapters/room/metrics.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { serverOf, until, Wire } from "../web/virtual/wire.ts"
import { serveChat } from "./served.ts"

const TOKEN = "a-secret-of-twenty-characters"

itVirtual("Each connection closes once: when it leaves, is kicked, or is lost", () =>
  Effect.gen(function* () {
    const { join, logs, raw, room, untilHooks } = yield* serveChat({ grace: "10 seconds" })
    yield* Effect.scoped(join("ada"))
    const bob = yield* join("bob")
    yield* Effect.all([room.Say({ lines: ["bye"] }), room.Kick({ id: bob.id }), room.Kick({ id: bob.id })])
    yield* room.Say({ lines: ["too late"] })
    yield* untilHooks(4)
    const eve = raw("eve")
    yield* eve.send("join", { token: TOKEN })
    yield* Effect.sleep("40 seconds")
    eve.close()
    yield* Effect.sleep("9 seconds")
    assert.deepStrictEqual((yield* room.Audit()).open, ["eve"])
    yield* Effect.sleep("2 seconds")
    assert.deepStrictEqual(yield* room.Audit(), {
      hooks: ["connect ada", "close ada Left", "connect bob", "close bob Kicked", "connect eve", "close eve Lost"],
      open: []
    })
    assert.deepStrictEqual(bob.seen, ["snapshot 0", "bye", "ended Kicked"])
    assert.strictEqual((yield* Effect.flip(bob.call.Who()))._tag, "NotConnected")
    assert.deepStrictEqual(logs, [])
  }))

itVirtual(
  "The end of an old socket doesn't close a connection that has resumed on another server",
  () =>
    Effect.gen(function* () {
      const { newServer, raw, room } = yield* serveChat({ grace: "2 seconds" })
      const [old, next] = [raw("ada"), raw("ada", yield* Wire.make(yield* newServer))]
      for (const socket of [old, next]) yield* socket.send("join", { token: TOKEN })
      old.close()
      yield* Effect.sleep("10 seconds")
      assert.deepStrictEqual(yield* room.Audit(), { hooks: ["connect ada"], open: ["ada"] })
    })
)

itVirtual("A close hook that dies is reported and retried, and delays no other close", () =>
  Effect.gen(function* () {
    const { buggy, join, logs, raw, room, untilHooks } = yield* serveChat({ grace: "2 seconds" })
    const bad = ["bad1", "bad2", "bad3", "bad4"]
    for (const user of [...bad, "leaver"]) buggy.add(user)
    const sockets = [...bad, "good"].map((user) => raw(user))
    for (const socket of sockets) yield* socket.send("join", { token: TOKEN })
    yield* Effect.scoped(join("leaver"))
    for (const socket of sockets) socket.close()
    yield* Effect.sleep(2500)
    const { hooks, open } = yield* room.Audit()
    assert.deepStrictEqual([hooks.slice(6), open], [["close good Lost"], []])
    assert.isNotEmpty(logs)
    for (const text of logs) assert.match(text, /^The close hook of the room "r" of "Chats" died .* a bug/s)
    buggy.clear()
    assert.sameMembers((yield* untilHooks(12)).slice(7), [
      ...bad.map((user) => `close ${user} Lost`),
      "close leaver Left"
    ])
  }))

itVirtual("A connection belongs to its user, whichever login the user has", () =>
  Effect.gen(function* () {
    const { raw, room } = yield* serveChat()
    yield* raw("ada:first").send("join", { token: TOKEN })
    const [ada, eve] = [raw("ada:refreshed"), raw("eve")]
    assert.include(yield* eve.send("Who", null, TOKEN), "NotConnected")
    assert.include(yield* eve.send("presence", { token: TOKEN, version: 1, value: {} }), "NotConnected")
    yield* eve.send("leave", { token: TOKEN })
    yield* eve.send("join", { token: TOKEN })
    yield* ada.send("join", { token: TOKEN })
    assert.include(yield* ada.send("Who", null, TOKEN), '"value":"ada"')
    assert.deepStrictEqual(yield* room.Audit(), { hooks: ["connect ada", "connect eve"], open: ["ada", "eve"] })
  }))

itVirtual(
  "Rechecks disconnect a revoked client, and keep the connection of a client that has a new login",
  () =>
    Effect.gen(function* () {
      let excluded = ""
      const { join, revoked, untilHooks } = yield* serveChat(
        {},
        ({ headers }) => Effect.sync(() => headers["authorization"] !== excluded)
      )
      const [ada, bob, eve] = [yield* join("ada:old"), yield* join("bob"), yield* join("eve")]
      ada.login.authorization = "ada:new"
      revoked.add("ada:old").add("bob")
      excluded = "eve"
      yield* Effect.sleep("16 seconds")
      yield* ada.call.Say({ lines: ["private"] })
      assert.deepStrictEqual((yield* untilHooks(5)).slice(3), ["close bob Lost", "close eve Lost"])
      assert.deepStrictEqual([ada, bob, eve].map(({ seen }) => seen.slice(1)), [["private"], ["ended Denied"], [
        "ended NotAllowed"
      ]])
    })
)

itVirtual("A client that the room rejects gets the reason, and no close hook runs", () =>
  Effect.gen(function* () {
    const { connect, join, room } = yield* serveChat({ maxConnections: 1, grace: "1 second" })
    const errorOf = (user: string, name = "r") =>
      Effect.flatMap(connect(user), ({ client }) => Effect.flip(client.join(name)))
    assert.strictEqual((yield* errorOf("banned"))._tag, "Denied")
    assert.include((yield* errorOf("ada", "missing")).message, "NotRegistered")
    yield* join("ada")
    assert.include((yield* errorOf("bob")).message, 'The room "r" is full, with 1 connections')
    yield* Effect.sleep("5 seconds")
    assert.deepStrictEqual((yield* room.Audit()).hooks, ["connect ada"])
  }))

itVirtual("A client retries while its server has no rooms yet", () =>
  Effect.gen(function* () {
    const { Chats, ChatApi, chats, join, wire } = yield* serveChat()
    const current = wire.server
    const old = Web.layer(Chats, { ...ChatApi, room: false, extension: undefined }, {
      path: "/rooms",
      allow: () => Effect.succeed(true)
    })
    wire.server = yield* Effect.provideService(serverOf(old), Chats, chats)
    yield* Effect.forkScoped(Effect.delay(Effect.sync(() => (wire.server = current, wire.restart())), "5 seconds"))
    assert.deepStrictEqual((yield* join("ada")).seen, ["snapshot 0"])
    assert.include(wire.received.join(), "UnknownMessage")
  }))

itVirtual(
  "Presence can't override the server's fields or exceed its size limit, survives a crash, and ends with its connection",
  () =>
    Effect.gen(function* () {
      const { join, raw, room } = yield* serveChat({ maxPresenceBytes: 20 })
      const ada = yield* join("ada")
      const untilPeers = (...expected: ReadonlyArray<object>) =>
        Stream.runHead(
          Stream.filter(ada.values, ({ peers }) => JSON.stringify(Object.values(peers)) === JSON.stringify(expected))
        )
      yield* untilPeers({ user: "ada" })
      const eve = raw("eve")
      yield* eve.send("join", { token: TOKEN })
      yield* eve.send("presence", { token: TOKEN, version: 2, value: { user: "ada", role: "admin", mood: "sly" } })
      yield* eve.send("presence", { token: TOKEN, version: 1, value: { mood: "outdated" } })
      const tooLarge = { mood: "far too many bytes" }
      assert.include(
        yield* eve.send("presence", { token: TOKEN, version: 3, value: tooLarge }),
        "maxPresenceBytes allows 20"
      )
      assert.include(
        (yield* Effect.flip(ada.setPresence(tooLarge))).message,
        "it has 29 bytes, and maxPresenceBytes allows 20"
      )
      yield* ada.setPresence({ mood: "fine" })
      yield* untilPeers({ user: "ada", mood: "fine" }, { user: "eve", mood: "sly" })
      yield* Effect.flip(room.Crash())
      yield* eve.send("leave", { token: TOKEN })
      yield* untilPeers({ user: "ada", mood: "fine" })
    })
)

itVirtual("Metrics count connections, events and closes", () =>
  Effect.gen(function* () {
    const { join, room } = yield* serveChat()
    const ada = yield* join("ada")
    yield* Effect.scoped(join("bob"))
    yield* room.Say({ lines: ["one", "two"] })
    yield* until(() => ada.seen.length === 3)
    assert.strictEqual((yield* Metric.value(Metrics.roomConnections)).value, 1)
    assert.strictEqual((yield* Metric.value(Metrics.roomEvents)).count, 2)
    assert.strictEqual((yield* Metric.value(Metric.withAttributes(Metrics.roomCloses, { reason: "Left" }))).count, 1)
  }).pipe(Effect.provideService(Metric.MetricRegistry, new Map())))

itVirtual("A call that is made during a long outage waits for the new connection", () =>
  Effect.gen(function* () {
    const { join, untilHooks, wire } = yield* serveChat({ grace: "2 seconds" })
    const [ada, server] = [yield* join("ada"), wire.server]
    wire.server = undefined
    wire.cut()
    yield* untilHooks(2)
    const restore = Effect.delay(Effect.sync(() => void (wire.server = server)), "1 second")
    const [user] = yield* Effect.all([ada.call.Who(), restore], { concurrency: "unbounded" })
    assert.deepStrictEqual([user, yield* untilHooks(3)], ["ada", ["connect ada", "close ada Lost", "connect ada"]])
  }))

itVirtual(
  "A client can't forge an absent field if all fields of presence are the server's",
  () =>
    Effect.gen(function* () {
      const presence = Schema.Struct({ user: Schema.String, role: Schema.optionalKey(Schema.String) })
      const { join, raw } = yield* serveChat({ presence } as object)
      const [ada, eve] = [yield* join("ada"), raw("eve")]
      yield* eve.send("join", { token: TOKEN })
      assert.include(yield* eve.send("presence", { token: TOKEN, version: 1, value: "no object" }), "Success")
      yield* eve.send("presence", { token: TOKEN, version: 2, value: { role: "admin" } })
      yield* Effect.sleep("1 second")
      assert.deepStrictEqual(Object.values((yield* ada.value).peers), [{ user: "ada" }, { user: "eve" }])
    })
)

itVirtual("A room without presence rejects a client's presence", () =>
  Effect.gen(function* () {
    const { join, raw } = yield* serveChat({ presence: undefined } as object)
    const [ada, eve] = [yield* join("ada"), raw("eve")]
    yield* eve.send("join", { token: TOKEN })
    const response = yield* eve.send("presence", { token: TOKEN, version: 1, value: { any: "text" } })
    yield* Effect.sleep("1 second")
    assert.deepStrictEqual((yield* ada.value).peers, {})
    assert.include(response, "InvalidInput")
  }))

itVirtual("A close hook whose turn is rejected is treated like one that dies", () =>
  Effect.gen(function* () {
    const { buggy, logs, raw, room, untilHooks } = yield* serveChat({ grace: "2 seconds" })
    buggy.add("verbose")
    const socket = raw("verbose")
    yield* socket.send("join", { token: TOKEN })
    socket.close()
    yield* Effect.sleep(2500)
    assert.deepStrictEqual(yield* room.Audit(), { hooks: ["connect verbose"], open: [] })
    assert.match(logs.at(-1)!, /^The close hook of the room "r" .* maxEventBytes allows/s)
    buggy.clear()
    assert.deepStrictEqual(yield* untilHooks(2), ["connect verbose", "close verbose Lost"])
  }))
