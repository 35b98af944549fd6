/** The program that `scripts/released.ts` runs with the package of a release: `writer.ts NODE DUMP PLACE`, all as JSON. */
import { Effect } from "effect"
import process from "node:process"
import { runNode } from "./runNode.ts"
import { START_MS } from "./sample.ts"

const [node, dump, place] = process.argv.slice(2).map((json) => JSON.parse(json)) as Parameters<typeof runNode>

const kill = Effect.sync(() => process.kill(process.pid, "SIGKILL"))

await runNode(node, dump, place).pipe(
  // Beyond this limit, the next node's clock would go backwards, or delayed work would not be due on it.
  Effect.timeout(START_MS.old - START_MS.older),
  // A node whose handlers are held can't stop gracefully.
  Effect.tapCause((cause) =>
    Effect.andThen(Effect.logError("The writer has failed.", cause), Effect.sync(() => process.exit(1)))
  ),
  Effect.andThen(node === "old" ? kill : Effect.void),
  Effect.scoped,
  Effect.runPromise
)
process.exit(0)
