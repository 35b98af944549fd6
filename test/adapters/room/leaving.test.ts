// How a client leaves its room, and that a client that has stayed is not lost.
import { assert } from "@effect/vitest"
import { Effect, Fiber, Stream } from "effect"
import { itVirtual } from "../../support/virtualTime.ts"
import { serveChat } from "./served.ts"

const TOKEN = "a-secret-of-twenty-characters"

itVirtual("A client leaves when the fiber that has joined is interrupted", () =>
  Effect.gen(function* () {
    const { join, untilHooks } = yield* serveChat()
    const visit = yield* Effect.forkChild(Effect.scoped(Effect.andThen(join("ada"), Effect.never)))
    yield* untilHooks(1)
    yield* Fiber.interrupt(visit)
    assert.deepStrictEqual(yield* untilHooks(2), ["connect ada", "close ada Left"])
  }))

for (const delay of ["allow", "a running turn"]) {
  itVirtual(
    `A page has left even if its socket closes while its leave waits for ${delay}`,
    () =>
      Effect.gen(function* () {
        const allowed = Effect.succeed(true)
        const { raw, room, untilHooks } = yield* serveChat(
          {},
          () => delay === "allow" ? Effect.delay(allowed, 20) : allowed
        )
        const page = raw("ada")
        yield* page.send("join", { token: TOKEN })
        if (delay !== "allow") yield* Effect.forkChild(Effect.timeoutOption(room.Say({ lines: [], hangs: true }), 20))
        yield* Effect.forkChild(page.send("leave", { token: TOKEN }))
        yield* Effect.sleep(5)
        page.close()
        assert.deepStrictEqual(yield* untilHooks(2), ["connect ada", "close ada Left"])
      })
  )
}

itVirtual("A client has left even if its close hook emits an invalid event", () =>
  Effect.gen(function* () {
    const { buggy, join, logs, room, untilHooks } = yield* serveChat()
    buggy.add("verbose")
    yield* Effect.scoped(join("verbose"))
    yield* Effect.sleep(500)
    assert.deepStrictEqual(yield* room.Audit(), { hooks: ["connect verbose"], open: [] })
    assert.match(logs.at(-1)!, /^The close hook of the room "r" .* maxEventBytes allows/s)
    buggy.clear()
    assert.deepStrictEqual(yield* untilHooks(2), ["connect verbose", "close verbose Left"])
  }))

for (const [fate, turnMs] of [["loses its feed in a crash", 4000], ["times out", 5300]] as const) {
  itVirtual(`A client stays if its keep-alive waits behind a long turn, and ${fate}`, () =>
    Effect.gen(function* () {
      const { Chat, chats, raw, room, untilHooks } = yield* serveChat({ grace: "3 seconds" })
      const patient = chats.client(Chat, "r", { timeout: "1 minute" })
      // The second client joins during the pause that follows the claim of the first.
      const [ada, bob] = [raw("ada"), raw("bob")]
      for (const page of [ada, bob]) yield* page.send("join", { token: TOKEN })
      const longTurn = Effect.timeoutOption(patient.Say({ lines: [], hangs: true }), turnMs)
      yield* Effect.all([longTurn, fate === "times out" ? Effect.void : Effect.flip(patient.Crash())], {
        concurrency: 2
      })
      yield* Effect.sleep("10 seconds")
      assert.deepStrictEqual((yield* room.Audit()).open, ["ada", "bob"])
      bob.close()
      assert.strictEqual((yield* untilHooks(3)).at(-1), "close bob Lost")
    }))
}

itVirtual("A room that is always busy still closes a lost connection", () =>
  Effect.gen(function* () {
    const { raw, room, untilHooks } = yield* serveChat({ grace: "3 seconds" })
    const page = raw("ada")
    yield* page.send("join", { token: TOKEN })
    page.close()
    yield* Effect.forkChild(Effect.forever(Effect.timeoutOption(room.Say({ lines: [], hangs: true }), 1700)))
    assert.deepStrictEqual(yield* Effect.timeout(untilHooks(2), "20 seconds"), ["connect ada", "close ada Lost"])
  }))

itVirtual("No connection is lost before its web server first reports its clients", () =>
  Effect.gen(function* () {
    const { raw, room, untilHooks } = yield* serveChat({ grace: "3 seconds" })
    const page = raw("ada")
    yield* page.send("join", { token: TOKEN })
    const hidden = room as unknown as Record<"~Feed", (request: object) => Stream.Stream<unknown>>
    const feed = yield* Effect.forkChild(Stream.runDrain(hidden["~Feed"]({ feed: "without a claim" })))
    page.close()
    yield* Effect.sleep("10 seconds")
    assert.deepStrictEqual((yield* room.Audit()).open, ["ada"])
    yield* Fiber.interrupt(feed)
    assert.deepStrictEqual(yield* untilHooks(2), ["connect ada", "close ada Lost"])
  }))
