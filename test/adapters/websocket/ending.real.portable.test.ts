// Nightly only.
// A closed transport leaves nothing behind that keeps its program running.
import { assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import { root, run } from "../../../scripts/run.ts"
import { currentRuntimeName, findRuntime } from "../../../scripts/runtimes.ts"

const LIMIT_MS = 240_000

it.live("a program ends by itself when its nodes have closed", () =>
  Effect.gen(function* () {
    const { argsFor, command } = findRuntime(currentRuntimeName)!
    const script = join(root, "test/adapters/websocket/briefly.ts")
    const outcome = yield* Effect.promise(() => run(command, argsFor(script), { capture: true, timeout: LIMIT_MS }))
    assert.strictEqual(outcome.output, "closed\n")
    assert.strictEqual(outcome.code, 0)
  }), 2 * LIMIT_MS)
