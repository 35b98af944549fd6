// Tests what clients see if the code of a room crashes too often, hangs, or kicks the client that is joining.
import { assert } from "@effect/vitest"
import { Effect } from "effect"
import { itVirtual } from "../../support/virtualTime.ts"
import { until } from "../web/virtual/wire.ts"
import { serveChat } from "./served.ts"

/** The number of crashes that exceeds the default restart limit, so that the room pauses for a second. */
const CRASHES = 4
const RECHECK_MS = 15_000

itVirtual(
  "Clients stay, resume and join while their room pauses after too many crashes",
  () =>
    Effect.gen(function* () {
      const { join, logs, newServer, room, wire } = yield* serveChat()
      const pause = Effect.replicateEffect(Effect.flip(room.Crash()), CRASHES)
      const ada = yield* join("ada")
      // The server checks Ada's login during the first pause, and keeps her stream.
      yield* Effect.sleep(RECHECK_MS - 500)
      yield* pause
      yield* Effect.sleep("5 seconds")
      assert.lengthOf(wire.received.filter((text) => text.includes('"_tag":"Exit"') && text.includes("Crashed")), 0)

      yield* pause
      assert.include(logs.join(), "pauses")
      wire.server = yield* newServer
      wire.cut()
      const bob = yield* join("bob")
      yield* room.Say({ lines: ["hello"] })
      yield* until(() => ada.seen.length > 1 && bob.seen.length > 1)
      assert.deepStrictEqual([ada.seen, bob.seen], [["snapshot 0", "hello"], ["snapshot 0", "hello"]])
      assert.deepStrictEqual((yield* room.Audit()).hooks, ["connect ada", "connect bob"])
    })
)

for (const hook of ["connect", "snapshot"]) {
  itVirtual(`A client that is kicked by its own ${hook} hook gets no event`, () =>
    Effect.gen(function* () {
      const { raw, room, untilHooks, join } = yield* serveChat()
      const [ada, eve] = [yield* join("ada"), raw(`kicked by ${hook}`)]
      yield* eve.send("join", { token: "a-secret-of-twenty-characters" })
      yield* room.Say({ lines: ["private"] })
      yield* until(() => ada.seen.includes("private"))
      assert.notInclude(eve.received.join(), "private")
      assert.include(eve.received.join(), '"closed":"Kicked"')
      assert.strictEqual((yield* untilHooks(3))[2], `close kicked by ${hook} Kicked`)
    }))
}

itVirtual("A close hook that hangs is reported, and delays no other close forever", () =>
  Effect.gen(function* () {
    const { buggy, logs, raw, room, untilHooks } = yield* serveChat({ grace: "2 seconds" })
    buggy.add("stuck")
    const sockets = [raw("stuck"), raw("bob")]
    for (const socket of sockets) yield* socket.send("join", { token: "a-secret-of-twenty-characters" })
    yield* Effect.sleep("1 second")
    for (const socket of sockets) socket.close()
    yield* Effect.sleep("3 minutes")
    assert.match(logs.join(), /The close hook of the room "r" .* had not ended after 30 s/s)
    buggy.clear()
    yield* Effect.sleep("30 seconds")
    assert.deepStrictEqual((yield* untilHooks(4)).slice(2), ["close bob Lost", "close stuck Lost"])
    assert.deepStrictEqual((yield* room.Audit()).open, [])
  }))

itVirtual(
  "A close hook that leaves an invalid state delays no other close, and lets its room recover",
  () =>
    Effect.gen(function* () {
      const { buggy, logs, raw, room, untilHooks } = yield* serveChat({ grace: "2 seconds" })
      buggy.add("sloppy")
      const sockets = [raw("sloppy"), raw("bob")]
      for (const socket of sockets) yield* socket.send("join", { token: "a-secret-of-twenty-characters" })
      yield* Effect.sleep("1 second")
      for (const socket of sockets) socket.close()
      yield* Effect.sleep("1 minute")
      assert.deepStrictEqual((yield* room.Audit()).hooks.slice(2), ["close bob Lost"])
      assert.include(logs.join(), '"r" of "Chats" crashed')
      buggy.clear()
      assert.strictEqual((yield* untilHooks(4))[3], "close sloppy Lost")
    })
)
