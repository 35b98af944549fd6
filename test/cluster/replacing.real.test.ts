// Nightly only.
// Each node is stopped as soon as its successor is ready, under 500 calls a second. `npm run soak -- replaced` does this
// for clusters of one, two and three nodes.
import { afterAll, assert, describe } from "@effect/vitest"
import { Effect } from "effect"
import { needing, onNode } from "../support/needs.ts"
import { survivors, three, timeout_ms } from "./harness.ts"
import { replace } from "./replacements.ts"

describe("a single node that is replaced as soon as the next one is ready", () => {
  // nodes on all three runtimes
  needing(onNode).live(
    "loses no state or acknowledged call over three replacements, unless a node is wrongly declared dead",
    () =>
      Effect.gen(function* () {
        const { lost, replaced, thoughtDead } = yield* replace({ nodes: 1, replacements: 3, runtimes: three })
        assert.strictEqual(replaced, 3)
        if (thoughtDead.length === 0) assert.deepStrictEqual(lost, [])
      }),
    timeout_ms
  )
})

afterAll(() => assert.deepStrictEqual(survivors(), [], "processes left behind"))
