// How a client leaves its room, and that a client that has stayed is not lost.
import { assert } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { itVirtual } from "../support/virtualTime.ts"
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
