// Clients that join a room by an alias, which can be removed or given to another room while they are connected.
import { assert } from "@effect/vitest"
import { Effect, Stream } from "effect"
import { itVirtual } from "../../support/virtualTime.ts"
import { record } from "./chat.ts"
import { serveChat } from "./served.ts"

/** Serves the rooms "r" and "other". The alias "link" belongs to "r". */
const serveAliasedChat = Effect.gen(function* () {
  const { Chat, chats, connect, join } = yield* serveChat()
  yield* chats.register("other", Chat, {})
  yield* chats.alias("link", "r")
  const joinLink = Effect.fnUntraced(function* (user: string) {
    const joined = yield* (yield* connect(user)).client.join("link")
    const shownUsers = new Set<string>()
    const showPeers = Stream.runForEach(
      joined.values,
      ({ peers }) => Effect.sync(() => Object.values(peers).forEach((peer) => shownUsers.add(peer.user)))
    )
    yield* Effect.forkScoped(showPeers)
    return { shownUsers, seen: yield* record(joined.updates) }
  })
  const sayInBothRooms = Effect.forEach(["r", "other"], (name) => chats.client(Chat, name).Say({ lines: [name] }))
  const moveAlias = Effect.andThen(chats.unregister("link"), chats.alias("link", "other"))
  return { Chat, chats, join, joinLink, moveAlias, sayInBothRooms }
})

itVirtual(
  "A client that has joined by an alias still gets events after a minute, without a new snapshot",
  () =>
    Effect.gen(function* () {
      const { joinLink, sayInBothRooms } = yield* serveAliasedChat
      const ada = yield* joinLink("ada")
      yield* Effect.sleep("1 minute")
      yield* Effect.andThen(sayInBothRooms, Effect.sleep(100))
      assert.deepStrictEqual(ada.seen, ["snapshot 0", "r"])
    })
)

itVirtual("A client that joins by an alias sees nothing of the alias's previous room", () =>
  Effect.gen(function* () {
    const { join, joinLink, moveAlias, sayInBothRooms } = yield* serveAliasedChat
    // Eve is in the previous room by its name, and Ada makes the server read that room under the alias.
    yield* Effect.andThen(join("eve"), joinLink("ada"))
    yield* Effect.andThen(Effect.sleep(100), moveAlias)
    const ben = yield* joinLink("ben")
    yield* Effect.andThen(sayInBothRooms, Effect.sleep(100))
    assert.deepStrictEqual(ben.seen, ["snapshot 0", "other"])
    assert.include([...ben.shownUsers], "ben")
    assert.notInclude([...ben.shownUsers], "eve")
  }))

itVirtual("A connected client follows its alias to another room", () =>
  Effect.gen(function* () {
    const { joinLink, moveAlias, sayInBothRooms } = yield* serveAliasedChat
    const ada = yield* joinLink("ada")
    yield* Effect.andThen(moveAlias, Effect.sleep("2 seconds"))
    yield* Effect.andThen(sayInBothRooms, Effect.sleep(100))
    assert.deepStrictEqual(ada.seen, ["snapshot 0", "snapshot 0", "other"])
  }))

itVirtual("A client gets no more events a second after its alias was removed", () =>
  Effect.gen(function* () {
    const { chats, joinLink, sayInBothRooms } = yield* serveAliasedChat
    const ada = yield* joinLink("ada")
    yield* Effect.andThen(chats.unregister("link"), Effect.sleep(1100))
    yield* Effect.andThen(sayInBothRooms, Effect.sleep("10 seconds"))
    assert.deepStrictEqual(ada.seen, ["snapshot 0", "ended CallError"])
  }))

itVirtual(
  "A client gets no more events a second after its alias was given to a paused room",
  () =>
    Effect.gen(function* () {
      const { Chat, chats, joinLink, moveAlias } = yield* serveAliasedChat
      const ada = yield* joinLink("ada")
      // The pauses grow, and the crashes continue until the room has just begun a pause of 8 seconds.
      const other = chats.client(Chat, "other")
      const crashUntilPause = Effect.repeat(Effect.flip(other.Crash()), { while: ({ mayHaveRun }) => mayHaveRun })
      for (const pauseMs of [1000, 2000, 4000]) yield* Effect.andThen(crashUntilPause, Effect.sleep(pauseMs + 100))
      yield* crashUntilPause
      yield* Effect.andThen(moveAlias, Effect.sleep(1100))
      yield* Effect.andThen(chats.client(Chat, "r").Say({ lines: ["private"] }), Effect.sleep(100))
      assert.deepStrictEqual(ada.seen, ["snapshot 0"])
      assert.include(String(yield* Effect.flip(other.Audit())), "pauses")
    })
)
