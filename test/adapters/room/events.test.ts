// What a client of a room is shown: a snapshot, and then the stored events that are addressed to it.
import { assert } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { HEARTBEAT, HEARTBEAT_MS } from "../../../adapters/remote/frames.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { protocols, until, Wire } from "../web/virtual/wire.ts"
import { record } from "./chat.ts"
import { serveChat } from "./served.ts"

const TOKEN = "a-secret-of-twenty-characters"
const numbered = (count: number, length = 0) => Array.from({ length: count }, (_, at) => String(at).padStart(length))

for (const protocol of protocols) {
  itVirtual(
    `Clients get a snapshot and their events in order, also across a disconnection (${protocol})`,
    () =>
      Effect.gen(function* () {
        const { join, room, wire } = yield* serveChat()
        const ada = yield* join("ada", wire, protocol)
        yield* ada.call.Say({ lines: ["first"] })
        const bob = yield* join("bob", wire, protocol)
        yield* room.Say({ lines: ["for ada"], to: [ada.id] })
        wire.cut()
        yield* room.Say({ lines: ["not for ada"], except: [ada.id] })
        yield* room.Say({ lines: ["last"] })
        yield* until(() => ada.seen.includes("last") && bob.seen.includes("last"))
        assert.deepStrictEqual(ada.seen, ["snapshot 0", "first", "for ada", "last"])
        assert.deepStrictEqual(bob.seen, ["snapshot 1", "not for ada", "last"])
        assert.strictEqual(yield* bob.call.Who(), "bob")
        assert.strictEqual((yield* bob.value).state, 3)
        assert.deepStrictEqual((yield* room.Audit()).hooks, ["connect ada", "connect bob"])
      })
  )
}

itVirtual("The events of a turn that is rolled back or crashes are never shown", () =>
  Effect.gen(function* () {
    const { join, logs, room, wire } = yield* serveChat()
    const ada = yield* join("ada")
    yield* Effect.timeoutOption(room.Say({ lines: ["rolled back"], hangs: true }), "1 second")
    yield* Effect.sleep("1 second")
    yield* Effect.flip(room.Crash())
    yield* room.Say({ lines: ["stored"] })
    yield* until(() => ada.seen.length > 1)
    yield* Effect.sleep("40 seconds")
    assert.deepStrictEqual(ada.seen, ["snapshot 0", "stored"])
    assert.deepStrictEqual([wire.connections, (yield* room.Audit()).hooks], [1, ["connect ada"]])
    assert.deepStrictEqual(logs, ['"r" of "Chats" crashed'])
  }))

for (const limits of [{ maxReplayEvents: 3 }, { maxReplayBytes: 10 }]) {
  itVirtual(`A client that has missed more than ${Object.keys(limits)} gets a snapshot`, () =>
    Effect.gen(function* () {
      const { join, room, wire } = yield* serveChat(limits)
      const ada = yield* join("ada")
      for (const [count, length] of [[3, 4], [4, 5]] as const) {
        wire.cut()
        yield* room.Say({ lines: numbered(count) })
        yield* until(() => ada.seen.length === length)
      }
      assert.deepStrictEqual(ada.seen, ["snapshot 0", "0", "1", "2", "snapshot 7"])
      assert.strictEqual((yield* ada.value).id, ada.id)
    }))
}

itVirtual("A resume never replays events from before its connection was opened", () =>
  Effect.gen(function* () {
    const { join, raw, room } = yield* serveChat()
    const ada = yield* join("ada")
    yield* room.Say({ lines: ["before eve"] })
    const eve = raw("eve")
    for (const _ of ["connect", "resume"]) {
      assert.include(yield* eve.send("join", { token: TOKEN, after: ada.id }), '"snapshot":1')
    }
    assert.notInclude(eve.received.join(), "before eve")
  }))

itVirtual("An event past maxEventBytes rolls its turn back, and the room continues", () =>
  Effect.gen(function* () {
    const { join, room } = yield* serveChat({ maxEventBytes: 10 })
    const ada = yield* join("ada")
    const error = yield* Effect.flip(room.Say({ lines: ["fits", "ééééé"] }))
    assert.include(error.message, "an event has 12 bytes, and maxEventBytes allows 10")
    yield* room.Say({ lines: ["12345678"] })
    yield* until(() => ada.seen.length > 1)
    assert.deepStrictEqual([ada.seen, (yield* join("bob")).seen], [["snapshot 0", "12345678"], ["snapshot 1"]])
  }))

itVirtual(
  "An event of the default maxEventBytes is stored, and so is an audience of maxConnections",
  () =>
    Effect.gen(function* () {
      const { join, room } = yield* serveChat()
      const ada = yield* join("ada")
      yield* room.Say({ lines: ['"'.repeat(60 * 1024 - 1)] })
      yield* room.Say({ lines: ["for many"], to: Array.from({ length: 10_000 }, (_, at) => ada.id + at) })
      yield* until(() => ada.seen.length === 3)
      assert.strictEqual(ada.seen.at(-1), "for many")
    })
)

itVirtual("A slow client delays nobody, and resumes with a snapshot", () =>
  Effect.gen(function* () {
    const { join, room, wire } = yield* serveChat({ maxLagBytes: 20_000, maxReplayBytes: 20_000 })
    const slowWire = yield* Wire.make(wire.server!)
    const [fast, slow] = [yield* join("fast"), yield* join("slow", slowWire)]
    slowWire.bytesPerSecond = 200
    for (const line of numbered(50, 1000)) yield* room.Say({ lines: [line] })
    yield* until(() => fast.seen.length === 51)
    assert.deepStrictEqual(slow.seen, ["snapshot 0"])
    slowWire.bytesPerSecond = Infinity
    yield* until(() => slow.seen.includes("snapshot 50"))
    assert.deepStrictEqual((yield* room.Audit()).hooks, ["connect fast", "connect slow"])
  }))

itVirtual(
  "A reader of updates that falls far behind gets a snapshot in place of the rest",
  () =>
    Effect.gen(function* () {
      const { join, room } = yield* serveChat()
      const ada = yield* join("ada")
      const late = yield* record(
        Stream.tap(
          ada.updates,
          (update) => update._tag === "Event" && update.event === "wait" ? Effect.sleep(10_000) : Effect.void
        )
      )
      yield* room.Say({ lines: ["wait"] })
      for (const _ of [1, 2, 3]) yield* Effect.delay(room.Say({ lines: numbered(1400) }), 100)
      yield* until(() => late.at(-1) === "snapshot 4201")
      assert.deepStrictEqual(late.slice(0, -1), ada.seen.slice(0, 4098))
    })
)

itVirtual("Events replace heartbeats, which resume when the room is quiet", () =>
  Effect.gen(function* () {
    const { join, room, wire } = yield* serveChat()
    yield* join("ada")
    const heartbeats = () => wire.received.filter((text) => text === HEARTBEAT).length
    for (const line of numbered(10)) yield* Effect.delay(room.Say({ lines: [line] }), HEARTBEAT_MS - 1000)
    assert.strictEqual(heartbeats(), 1)
    yield* Effect.sleep(HEARTBEAT_MS + 100)
    assert.strictEqual(heartbeats(), 2)
  }))

itVirtual("A client that changes back to an earlier user gets that user's snapshot", () =>
  Effect.gen(function* () {
    const { join, room, wire } = yield* serveChat()
    const { id, login, seen, value, values } = yield* join("ada")
    const logIn = (user: string) =>
      Effect.suspend(() => {
        login.authorization = user
        wire.cut()
        return Stream.runHead(Stream.filter(values, (value) => (value.id === id) === (user === "ada")))
      })
    yield* logIn("bob")
    yield* room.Say({ lines: ["for ada"], to: [id] })
    yield* room.Say({ lines: ["for all"] })
    yield* until(() => seen.includes("for all"))
    yield* logIn("ada")
    assert.strictEqual((yield* value).state, 2)
  }))

itVirtual("The ids of an event's audience count toward maxReplayBytes", () =>
  Effect.gen(function* () {
    const { join, room, wire } = yield* serveChat({ maxReplayBytes: 1000 })
    const ada = yield* join("ada")
    wire.cut()
    yield* room.Say({ lines: ["one", "two"], except: Array.from({ length: 100 }, (_, at) => -at) })
    yield* until(() => ada.seen.length > 1)
    assert.deepStrictEqual(ada.seen, ["snapshot 0", "snapshot 2"])
  }))
