// Runs the scenario of `brokenLog.ts` once. `disk.real.test.ts` adds a full disk, and the other runtimes.
import { afterAll, assert, it } from "@effect/vitest"
import { serves } from "./brokenLog.ts"
import { survivors, timeout_ms } from "./harness.ts"

const ON_NODE = 2

it.live(
  "a node continues to serve, and leaves gracefully, while its log goes to a closed pipe",
  () => serves(ON_NODE, {}, (mute) => mute.closePipes),
  timeout_ms
)

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
