// Code that serves several requests sees none of their AsyncLocalStorage contexts. The application runs in real time and in
// a program of its own, because the runtime's scheduler and the first import of Sworm each pass a context on.
import { assert, beforeAll, it } from "@effect/vitest"
import { join } from "node:path"
import { root, run } from "../../../../scripts/run.ts"
import { currentRuntimeName, findRuntime } from "../../../../scripts/runtimes.ts"
import { STARTER } from "./sightings.ts"

const TIMEOUT_MS = 120_000

let sightings: Record<string, Array<string>>

beforeAll(async () => {
  const { argsFor, command } = findRuntime(currentRuntimeName)!
  const args = argsFor(join(root, "test/adapters/web/contexts/program.ts"))
  const { code, output, stdout } = await run(command, args, { capture: true, timeout: TIMEOUT_MS })
  assert.strictEqual(code, 0, output)
  sightings = JSON.parse(stdout!) as typeof sightings
}, 2 * TIMEOUT_MS)

it("a live query sees no context, although requests have imported Sworm, started the node and built the routes", () => {
  assert.deepStrictEqual(sightings["query's read"], ["nothing"])
})

it("a fiber that any of this code forks has the context of its parent", () => {
  assert.deepStrictEqual(sightings["forked fiber"], ["its user"])
})

it.each([
  "view",
  "index",
  "projection's select",
  "projection's write",
  "projection's names",
  "room's close (Kicked)",
  "document's initial",
  "document's onChange",
  "workflow",
  "activity",
  "compensation",
  "queue worker",
  "inbox's message",
  "singleton",
  "cron"
])("%s sees only the context in which its layer was built", (place) => {
  assert.deepStrictEqual(sightings[place], [STARTER])
})

it.each(["allow of a query", "allow of Total", "allow of join"])(
  "%s sees only its own request's context, also in rechecks",
  (place) => assert.deepStrictEqual(sightings[place], ["its user"])
)

// A message that has waited in a mailbox runs in the layer's context.
it.each(["handler", "middleware of Guarded", "middleware of ~Owner"])(
  "%s sees its own request's context, or else its layer's",
  (place) => assert.deepStrictEqual(sightings[place]?.filter((seen) => seen !== STARTER), ["its user"])
)

it.each(["placement", "middleware of ~Join", "room's connect", "room's snapshot", "room's close (Left)"])(
  "%s never sees the context of another user",
  (place) => assert.includeMembers(["its user", STARTER], sightings[place]!)
)
