// Nightly only.
// Nodes whose log can't be written, because the disk is full or the pipe is closed, continue to serve.
import { afterAll, assert, describe, it } from "@effect/vitest"
import { Effect, type Scope, Semaphore } from "effect"
import { closeSync, existsSync, openSync } from "node:fs"
import { needing } from "../support/needs.ts"
import { serves } from "./brokenLog.ts"
import { survivors, three, timeout_ms } from "./harness.ts"

const fullDevice = "/dev/full"
const withFullDevice = { isMet: existsSync(fullDevice), otherwise: `no ${fullDevice}` }
const why = withFullDevice.isMet ? "" : ` (skipped: no ${fullDevice})`

const openFull: Effect.Effect<number, never, Scope.Scope> = Effect.acquireRelease(
  Effect.sync(() => openSync(fullDevice, "w")),
  (file) => Effect.sync(() => closeSync(file))
)

/** Runs two tests at a time: they wait most of the time. */
const room = Semaphore.makeUnsafe(2)

describe.concurrent("a node continues to serve, and leaves gracefully, while its log", () => {
  for (const index of [0, 1, 2] as const) {
    const { name } = three[index]
    {
      needing(withFullDevice).live(
        `goes to a full device: ${name}${why}`,
        () =>
          Effect.flatMap(openFull, (output) => serves(index, { output }, () => Effect.void)).pipe(room.withPermits(1)),
        timeout_ms
      )
    }

    it.live(
      `goes to a closed pipe: ${name}`,
      () => serves(index, {}, (mute) => mute.closePipes).pipe(room.withPermits(1)),
      timeout_ms
    )
  }
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
