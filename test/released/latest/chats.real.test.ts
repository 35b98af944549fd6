// The rooms of released versions work with this one: their stored data, their web clients and their nodes.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Scope, Stream } from "effect"
import { join } from "node:path"
import { WebSocket } from "ws"
import { same, start, survivors, type TestNode, timeout_ms, waitUntil } from "../../cluster/harness.ts"
import { withPostgres } from "../../adapters/postgres/servers.ts"
import { needing } from "../../support/needs.ts"
import { becomes, type Database, makeDatabase } from "../banks.ts"
import type { Commands } from "../chatNode.ts"
import * as Today from "../chats.ts"
import type { Version } from "../mixed.ts"
import { importWithRelease, latest, type Release, releasesSince, sourcesOf, unpack } from "../version.ts"

const ROOM = "lobby"
const sources = sourcesOf("chatNode.ts", "chats.ts", "commands.ts")

type ChatNode = TestNode<Commands>

const startNode = Effect.fnUntraced(function* (version: Version, id: string, database: Database, beside?: ChatNode) {
  const folder = version === "today" ? unpack(sources).today : unpack(sources, version).released
  const options = { id, ...database, join: beside === undefined ? [] : [beside.address()] }
  const node = (yield* start(same, options, { program: join(folder, "chatNode.ts") })) as unknown as ChatNode
  const isHost = Effect.map((beside ?? node).ask("hosts", undefined), (hosts) => hosts.includes(id))
  yield* waitUntil(`"${id}" hosts the rooms`, isHost)
  return node
})

/** Joins the room with the web client of a version. */
const visit = Effect.fnUntraced(
  function* (version: Version, user: string, server: ChatNode, protocol: "http" | "websocket" = "websocket") {
    const { connect } = version === "today"
      ? Today
      : yield* Effect.promise(() => importWithRelease<typeof Today>(version, "chats.ts", sources))
    let url = yield* server.ask("url", undefined)
    let socket: WebSocket | undefined
    const received: Array<string> = []
    const webSocket = (): never =>
      (socket = new WebSocket(url).on("message", (data) => received.push(String(data)))) as never
    const client = yield* connect({ url, protocol, webSocket, connectTimeout: timeout_ms })
    const scope = yield* Scope.fork(yield* Effect.scope)
    const room = yield* Scope.provide(client.join(ROOM, { user }), scope)
    const { id, state: snapshot } = yield* room.value
    const updates: Array<string> = []
    const reader = yield* room.updates.pipe(
      Stream.runForEach((update) =>
        Effect.sync(() => updates.push(update._tag === "Event" ? update.event : "snapshot"))
      ),
      Effect.forkScoped
    )
    /** Waits until the client has received exactly these events, and no second snapshot. */
    const sees = (...events: ReadonlyArray<string>) =>
      becomes(`${user} has all events`, Effect.sync(() => [...updates]), ["snapshot", ...events])
    yield* sees()
    return {
      ...room,
      id,
      snapshot,
      sees,
      received,
      /** Starts collecting the signals that arrive from now on. */
      nextSignals: (count: number) =>
        Effect.forkScoped(Stream.runCollect(Stream.take(room.signals, count)), { startImmediately: true }),
      seesTyping: (peer: number, user: string) =>
        becomes(`${user} is typing`, Effect.map(room.value, ({ peers }) => peers[peer]), { user, isTyping: true }),
      error: Effect.flip(Fiber.join(reader)),
      leave: Scope.close(scope, Exit.void),
      /** Breaks the client's socket. Further sockets fail until `routeTo`. */
      disconnect: Effect.sync(() => {
        url = new URL("/offline", url).href
        socket!.terminate()
      }),
      /** Opens further sockets at another server, as a load balancer does. */
      routeTo: (next: ChatNode) => Effect.map(next.ask("url", undefined), (nextUrl) => void (url = nextUrl))
    }
  }
)

const opensStore = Effect.fnUntraced(function* (release: Release, setup: "sqlite" | "postgres") {
  const database = yield* makeDatabase(setup)
  const writer = yield* startNode(release, "writer", database)
  yield* writer.ask("take", ROOM)
  const joinAs = (user: string) => visit(release, user, writer)
  const [ada, bob, eve] = [yield* joinAs("ada"), yield* joinAs("bob"), yield* joinAs("eve")]
  yield* bob.disconnect
  yield* ada.call.Say({ text: "to all" })
  yield* ada.call.Say({ text: "to bob", to: [bob.id] })
  yield* ada.call.Say({ text: "to ada", to: [ada.id] })
  yield* ada.call.Say({ text: "not to bob", except: [bob.id] })
  yield* writer.ask("breakClose", undefined)
  yield* ada.call.Kick({ id: eve.id })
  yield* eve.error
  yield* writer.kill

  const reader = yield* startNode("today", "reader", database)
  for (const page of [ada, bob]) yield* page.routeTo(reader)
  yield* bob.sees("ada: to all", "ada: to bob", "eve: Kicked")
  yield* bob.call.Say({ text: "back" })
  const lastLines = ["ada: to ada", "ada: not to bob", "eve: Kicked", "bob: back"]
  yield* ada.sees("ada: to all", ...lastLines)
  const late = yield* visit("today", "late", reader)
  assert.deepStrictEqual(late.snapshot, ["ada: to all", "ada: to bob", ...lastLines])
  assert.isAbove(late.id, eve.id)
  for (const page of [ada, bob]) yield* page.leave
  yield* late.sees("ada: Left", "bob: Left")
})

const servesClient = Effect.fnUntraced(function* (client: Version, server: Version) {
  const node = yield* startNode(server, "server", yield* makeDatabase("sqlite"))
  yield* node.ask("take", ROOM)
  const lines: Array<string> = []
  for (const protocol of ["http", "websocket"] as const) {
    const joinAs = (user: string) => visit(client, user, node, protocol)
    assert.strictEqual(yield* Effect.flip(joinAs("troll")), "banned")
    const [ada, bob, eve] = [yield* joinAs("ada"), yield* joinAs("bob"), yield* joinAs("eve")]
    assert.deepStrictEqual(ada.snapshot, lines)
    yield* bob.setPresence({ isTyping: true })
    yield* ada.seesTyping(bob.id, "bob")
    yield* bob.call.Say({ text: "hello" })
    yield* bob.leave
    yield* ada.sees("bob: hello", "bob: Left")
    yield* ada.call.Kick({ id: eve.id })
    assert.propertyVal(yield* eve.error, "_tag", "Kicked")
    yield* ada.sees("bob: hello", "bob: Left", "eve: Kicked")
    lines.push("bob: hello", "bob: Left", "eve: Kicked")
  }
})

const skipsEvents = Effect.fnUntraced(function* (client: Version) {
  const node = yield* startNode("today", "server", yield* makeDatabase("sqlite"))
  yield* node.ask("take", ROOM)
  const [ada, bob] = [yield* visit(client, "ada", node), yield* visit(client, "bob", node)]
  // Together, these events exceed `maxReplayBytes`, so Bob's first position leaves the log.
  const texts = [..."abcde"].map((letter) => letter.repeat(60_000))
  for (const text of texts) yield* ada.call.Say({ text, to: [ada.id] })
  yield* ada.sees(...texts.map((text) => `ada: ${text}`))
  yield* bob.disconnect
  yield* ada.call.Say({ text: "missed" })
  yield* bob.routeTo(node)
  yield* bob.sees("ada: missed")
})

const upgradesRolling = Effect.fnUntraced(function* () {
  const database = yield* makeDatabase("sqlite")
  const old = yield* startNode(latest, "old", database)
  yield* old.ask("take", ROOM)
  const upgraded = yield* startNode("today", "upgraded", database, old)
  const [ada, bob] = [yield* visit(latest, "ada", old), yield* visit(latest, "bob", upgraded)]
  for (const page of [ada, bob]) yield* page.setPresence({ isTyping: true })
  const lines: Array<string> = []
  const talk = Effect.fnUntraced(function* (text: string) {
    for (const page of [bob, ada]) {
      yield* page.call.Say({ text })
      lines.push(`${page === ada ? "ada" : "bob"}: ${text}`)
      yield* Effect.all([ada.sees(...lines), bob.sees(...lines)])
    }
    yield* Effect.all([ada.seesTyping(bob.id, "bob"), bob.seesTyping(ada.id, "ada")])
  })
  for (const host of [old, upgraded, old]) {
    yield* host.ask("take", ROOM)
    yield* talk(`on ${host.id}`)
  }
  yield* ada.routeTo(upgraded)
  assert.strictEqual((yield* old.terminate).code, 0)
  yield* talk("after the upgrade")
})

const signalsBesideOldServer = Effect.fnUntraced(function* () {
  const database = yield* makeDatabase("sqlite")
  const old = yield* startNode(latest, "old", database)
  const upgraded = yield* startNode("today", "upgraded", database, old)
  yield* upgraded.ask("take", ROOM)
  const pages = [
    yield* visit("today", "ada", upgraded),
    yield* visit(latest, "bob", upgraded),
    yield* visit("today", "eve", old),
    yield* visit(latest, "joe", old)
  ] as const
  const readers = yield* Effect.forEach(pages, (page) => page.nextSignals(2))
  for (const text of ["one", "two"]) yield* pages[0].call.Say({ text })
  for (const page of pages) yield* page.sees("ada: one", "ada: two")
  for (const reader of readers) {
    assert.deepStrictEqual(yield* Fiber.join(reader), ["signal of ada: one", "signal of ada: two"])
  }
  // A server that couldn't decode its feed would reopen the feed, and report that the room is reachable again.
  for (const { received } of pages) assert.notInclude(received.join(), "reachable")
})

const deliversSignals = Effect.fnUntraced(function* (client: Version, server: Version) {
  const node = yield* startNode(server, "server", yield* makeDatabase("sqlite"))
  yield* node.ask("take", ROOM)
  const pages = [yield* visit(client, "ada", node, "http"), yield* visit(client, "bob", node, "websocket")] as const
  const readers = yield* Effect.forEach(pages, (page) => page.nextSignals(2))
  const [ada, bob] = pages
  yield* ada.call.Say({ text: "to bob", to: [bob.id] })
  yield* ada.call.Say({ text: "not to bob", except: [bob.id] })
  yield* ada.call.Say({ text: "to all" })
  assert.deepStrictEqual(yield* Effect.forEach(readers, Fiber.join), [
    ["signal of ada: not to bob", "signal of ada: to all"],
    ["signal of ada: to bob", "signal of ada: to all"]
  ])
})

// The tests run concurrently, since the reader on PostgreSQL waits until the lease of its writer has expired.
describe.concurrent("rooms", () => {
  for (const release of releasesSince("27d03daf")) {
    const stored = `[U2] keep the state, connections, missed events and pending closes that ${release} has stored`
    needing(withPostgres).live(`${stored} in PostgreSQL`, () => opensStore(release, "postgres"), timeout_ms)
    it.live(`${stored} in SQLite`, () => opensStore(release, "sqlite"), timeout_ms)
    it.live(`of this version serve the web client of ${release}`, () => servesClient(release, "today"), timeout_ms)
    it.live(`advance the web client of ${release} past the events for others`, () => skipsEvents(release), timeout_ms)
    it.live(`of ${release} serve the web client of this version`, () => servesClient("today", release), timeout_ms)
  }
  for (const release of releasesSince("3fa003e5")) {
    it.live(`send signals to the web client of ${release}`, () => deliversSignals(release, "today"), timeout_ms)
    it.live(
      `of ${release} send signals to the web client of this version`,
      () => deliversSignals("today", release),
      timeout_ms
    )
  }
  it.live(
    `send signals through the web servers of ${latest} and of this version`,
    () => signalsBesideOldServer(),
    timeout_ms
  )
  it.live(`[U3] lose no connection or event in a rolling upgrade from ${latest}`, () => upgradesRolling(), timeout_ms)
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
