// Which parts a leaving web server waits for.
import { assert } from "@effect/vitest"
import { Clock, Effect, Fiber } from "effect"
import { ServerShutdown } from "../../../adapters/web/serverShutdown.ts"
import { itVirtual } from "../../support/virtualTime.ts"

/** A part that takes `leavesMs` to leave, and whose client stays for `staysMs`. */
const part = (leaving: ServerShutdown, leavesMs: number, staysMs: number) =>
  Effect.andThen(leaving.join(Effect.sleep(leavesMs)), Effect.sleep(staysMs)).pipe(
    Effect.scoped,
    Effect.forkChild({ startImmediately: true })
  )

const secondsToFinish = (leaving: ServerShutdown): Effect.Effect<number> =>
  Effect.gen(function* () {
    const beganMs = yield* Clock.currentTimeMillis
    yield* leaving.finish
    return Math.round(((yield* Clock.currentTimeMillis) - beganMs) / 1000)
  })

itVirtual(
  "A leaving server waits for the calls of open pages, and not for those of closed ones",
  () =>
    Effect.gen(function* () {
      const leaving = new ServerShutdown()
      yield* part(leaving, 3000, 60_000)
      yield* part(leaving, 60_000, 1000)
      assert.strictEqual(yield* secondsToFinish(leaving), 3)
    })
)

itVirtual("A page that connects while the server leaves also has its calls finished", () =>
  Effect.gen(function* () {
    const leaving = new ServerShutdown()
    yield* part(leaving, 3000, 60_000)
    const finished = yield* Effect.forkChild(secondsToFinish(leaving))
    yield* Effect.sleep(2000)
    yield* part(leaving, 3000, 60_000)
    assert.strictEqual(yield* Fiber.join(finished), 5)
  }))
