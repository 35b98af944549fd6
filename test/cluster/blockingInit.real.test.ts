// An `init` that blocks its node's event loop doesn't count against the timeout of the call that has asked for it.
import { afterAll, assert, it } from "@effect/vitest"
import { Effect } from "effect"
import { fileURLToPath } from "node:url"
import type { Commands } from "./blockingNode.ts"
import { same, seeEachOther, start, survivors, type TestNode, three, timeout_ms } from "./harness.ts"

const program = fileURLToPath(new URL("blockingNode.ts", import.meta.url))
const TIMEOUT_MS = 1000

it.live.each(three)(
  "the first call outlasts an init that blocks a node on $name",
  (runtime) =>
    Effect.gen(function* () {
      const host = yield* start(runtime, { id: "host" }, { program })
      const caller = yield* start(same, { id: "caller", join: [host.address()] }, { program })
      yield* seeEachOther([host, caller])
      const firstCall = (name: string, blockMs: number) =>
        (caller as unknown as TestNode<Commands>).ask("firstCall", {
          name,
          blockMs,
          timeout: blockMs > 0 ? TIMEOUT_MS : 30_000
        })
      for (let n = 0; n < 20; n++) yield* firstCall(`quick-${n}`, 0)
      const nodes: Array<string> = []
      while (!nodes.includes("host") && nodes.length < 10) {
        nodes.push(yield* firstCall(`slow-${nodes.length}`, 1.3 * TIMEOUT_MS))
      }
      assert.include(nodes, "host")
    }),
  timeout_ms
)

afterAll(() => assert.deepStrictEqual(survivors(), []))
