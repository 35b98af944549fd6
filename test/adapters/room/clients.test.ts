// Tests how clients react to a deleted room, a kick and a rejected presence.
import { assert } from "@effect/vitest"
import { Effect, Logger, Schema } from "effect"
import { itVirtual } from "../../support/virtualTime.ts"
import { protocols, until } from "../web/virtual/wire.ts"
import { record } from "./chat.ts"
import { serveChat } from "./served.ts"

for (const protocol of protocols) {
  itVirtual(
    `A client connects anew to a room that is deleted and registered again (${protocol})`,
    () =>
      Effect.gen(function* () {
        const { Chat, chats, join, room, wire } = yield* serveChat()
        const ada = yield* join("ada", wire, protocol)
        yield* room.Say({ lines: ["old"] })
        yield* until(() => ada.seen.length === 2)
        yield* chats.unregister("r")
        yield* chats.register("r", Chat, {})
        yield* until(() => ada.seen.length === 3)
        yield* room.Say({ lines: ["new"] })
        yield* until(() => ada.seen.length === 4)
        assert.deepStrictEqual(yield* room.Audit(), { hooks: ["connect ada"], open: ["ada"] })
        yield* chats.unregister("r")
        yield* until(() => ada.seen.length === 5)
        assert.deepStrictEqual(ada.seen, ["snapshot 0", "old", "snapshot 0", "new", "ended CallError"])
      })
  )
}

itVirtual("A kicked client doesn't join again when it calls `create`", () =>
  Effect.gen(function* () {
    const { connect, room } = yield* serveChat()
    const { client } = yield* connect("ada")
    const joined = yield* client.join("r")
    const seen = yield* record(joined.updates)
    yield* room.Kick({ id: (yield* joined.value).id })
    yield* until(() => seen.includes("ended Kicked"))
    assert.isFalse(yield* client.create("r"))
    yield* Effect.sleep("1 second")
    assert.deepStrictEqual((yield* room.Audit()).hooks, ["connect ada", "close ada Kicked"])
  }))

itVirtual("An event reaches the connections that an unsorted `to` or `except` selects", () =>
  Effect.gen(function* () {
    const { join, room } = yield* serveChat()
    const all = [yield* join("ada"), yield* join("bob"), yield* join("eve")] as const
    const [ada, , eve] = all
    yield* room.Say({ lines: ["to"], to: [eve.id, ada.id] })
    yield* room.Say({ lines: ["except"], except: [eve.id, ada.id] })
    yield* room.Say({ lines: ["last"] })
    yield* until(() => all.every(({ seen }) => seen.includes("last")))
    assert.deepStrictEqual(all.map(({ seen }) => seen.slice(1, -1)), [["to"], ["except"], ["to"]])
  }))

itVirtual("A client logs a presence that fails a check of the whole struct", () =>
  Effect.gen(function* () {
    const presence = Schema.Struct({ user: Schema.String, mood: Schema.optionalKey(Schema.String) })
      .check(Schema.makeFilter(({ mood, user }) => mood !== user || "a name is no mood"))
    const { join, logs } = yield* serveChat({ presence } as object)
    const warnings: Array<string> = []
    const loggers = new Set([Logger.make(({ message }) => void warnings.push(String(message)))])
    const ada = yield* Effect.provideService(join("ada"), Logger.CurrentLoggers, loggers)
    yield* ada.setPresence({ mood: "ada" })
    yield* Effect.sleep("1 second")
    assert.match(warnings.join(), /^The room "r" has rejected this client's presence: .*a name is no mood/)
    assert.deepStrictEqual([Object.values((yield* ada.value).peers), logs], [[{ user: "ada" }], []])
  }))
