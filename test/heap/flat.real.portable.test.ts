// A node's heap stays flat under each workload. The nodes run in a program of their own, whose heap has nothing from other tests.
import { assert, beforeAll, it } from "@effect/vitest"
import { Effect } from "effect"
import { join } from "node:path"
import { root, run } from "../../scripts/run.ts"
import { currentRuntimeName, findRuntime } from "../../scripts/runtimes.ts"
import { newFile } from "../adapters/setup/support.ts"
import { interpreted, INTERPRETED_ENV } from "./interpreted.ts"
import { workloads } from "./workloads.ts"

/** The limit of a round's growth. A round has up to 250 calls, or lasts half a minute on two nodes. */
const GROWTH_BYTES_MAX = 20_000
const TIMEOUT_MS = 300_000

let growths: Record<string, ReadonlyArray<number>>

beforeAll(() =>
  Effect.runPromise(Effect.scoped(Effect.gen(function* () {
    const { argsFor, command } = interpreted(findRuntime(currentRuntimeName)!)
    const args = argsFor(join(root, "test/heap/program.ts"), [yield* newFile])
    const { code, output, stdout } = yield* Effect.promise(() =>
      run(command, args, { capture: true, env: INTERPRETED_ENV, timeout: TIMEOUT_MS })
    )
    assert.strictEqual(code, 0, output)
    growths = JSON.parse(stdout!) as typeof growths
  }))), 2 * TIMEOUT_MS)

it.each(Object.keys(workloads))("the heap stays flat %s", (title) => {
  // A leak shows in every round, whereas a table that is resized shows in only one.
  const rounds = growths[title]!
  assert.isBelow(Math.min(...rounds), GROWTH_BYTES_MAX, `its rounds added ${rounds.join(", ")} bytes`)
})
