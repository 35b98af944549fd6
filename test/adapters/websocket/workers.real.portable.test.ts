// Nightly only.
// A transport in the workers of `node:cluster`.
import { assert, it } from "@effect/vitest"
import { join } from "node:path"
import { root, run } from "../../../scripts/run.ts"
import { currentRuntimeName, findRuntime } from "../../../scripts/runtimes.ts"
import { freePort } from "../../examples/server.ts"

it("workers of node:cluster can't share a port, and the second one gets an error", async () => {
  const port = await freePort()
  const { argsFor, command } = findRuntime(currentRuntimeName)!
  const args = argsFor(join(root, "test/adapters/websocket/workers.ts"), [String(port)])
  const { output } = await run(command, args, { capture: true, timeout: 180_000 })
  assert.match(output, /^listens$/m)
  assert.match(output, /the port is in use/)
}, 200_000)
