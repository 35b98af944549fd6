// The `temporary` processes of released programs keep their states when their node restarts on a SQLite file.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Logger } from "effect"
import { timeout_ms, waitUntil } from "../../cluster/wait.ts"
import { makeDatabase } from "../banks.ts"
import * as today from "../bots.ts"
import { importWithRelease, latest, type Release, releasesSince } from "../version.ts"

type Program = typeof today

const programOf = (release: Release) => Effect.promise(() => importWithRelease<Program>(release, "bots.ts"))

const sayOnce = ({ layerBot, say }: Program, database: string) =>
  Effect.provide(say, layerBot(database, () => Effect.never))

/** Starts a bot that connects to its messenger only after a resumed `run` has failed, and then handles `messages`. */
const connectLate = <A>(database: string, messages: Effect.Effect<A, unknown, today.Chats>) => {
  let messenger: { readonly listen: Effect.Effect<never> } | undefined
  let log = ""
  return Effect.gen(function* () {
    yield* waitUntil("the process has survived the failure of its resumed run", () => log.includes("keeps its state"))
    messenger = { listen: Effect.never }
    return yield* messages
  }).pipe(
    Effect.provide(today.layerBot(database, () => messenger!.listen)),
    Effect.provide(Logger.layer([Logger.make(({ message }) => log += message)]))
  )
}

describe.for(releasesSince("3fa003e5"))("[U1] a bot of %s", { timeout: timeout_ms }, (release) => {
  it.live("that connects after its node has started keeps its conversation, also after a rollback", () =>
    Effect.gen(function* () {
      const { place } = yield* makeDatabase("sqlite")
      assert.strictEqual(yield* sayOnce(yield* programOf(release), place), 1)
      // A process of 0.5.0 is resumed only after a later version has woken it once.
      assert.strictEqual(yield* sayOnce(today, place), 2)
      assert.strictEqual(yield* connectLate(place, today.say), 3)
      yield* connectLate(place, Effect.void)
      assert.strictEqual(yield* sayOnce(yield* programOf(latest), place), 4)
    }))
})

describe(`[U1] a bot of ${latest}`, { timeout: timeout_ms }, () => {
  it.live.each(["run", "a fiber in the scope of run"])(
    "that listens in %s resumes by itself after an upgrade, a restart and a rollback",
    (listener) =>
      Effect.gen(function* () {
        const [{ place }, released] = [yield* makeDatabase("sqlite"), yield* programOf(latest)]
        let starts = 0
        const listen = () => (starts++, listener === "run" ? Effect.never : Effect.forkScoped(Effect.never))
        yield* Effect.provide(released.say, released.layerBot(place, listen))
        for (const [index, { layerBot, say }] of [today, today, released].entries()) {
          const resumes = waitUntil("run has resumed", () => starts === index + 2)
          assert.strictEqual(yield* Effect.provide(Effect.andThen(resumes, say), layerBot(place, listen)), index + 2)
        }
      })
  )
})
