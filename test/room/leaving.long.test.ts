// How a client with effects leaves its room.
import { assert } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { itVirtual } from "../support/virtualTime.ts"
import { serveChat } from "./served.ts"

itVirtual("A client leaves when the fiber that has joined is interrupted", () =>
  Effect.gen(function* () {
    const { join, untilHooks } = yield* serveChat()
    const visit = yield* Effect.forkChild(Effect.scoped(Effect.andThen(join("ada"), Effect.never)))
    yield* untilHooks(1)
    yield* Fiber.interrupt(visit)
    assert.deepStrictEqual(yield* untilHooks(2), ["connect ada", "close ada Left"])
  }))
