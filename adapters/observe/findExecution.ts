/** Finds an execution by its id, or by its idempotency key. */
import { Effect, Option, Stream } from "effect"
import { createHash } from "node:crypto"
import type { Unavailable } from "../../src/SwormError.ts"
import { type ExecutionEntry, executionEntryOf } from "../workflow/Executions.ts"
import type { WorkflowClient } from "../workflow/workflowSworms.ts"

/**
 * Computes the id that Effect gives to an execution. Effect's own function isn't imported, so that programs without
 * workflows don't load its module. `adapters/workflow/internalsProbes.ts` tests that Effect hashes the same string.
 */
const idOf = (workflow: string, key: string): string =>
  createHash("sha256").update(`${workflow.length}:${workflow}:${key}`).digest("hex").slice(0, 32)

/** Looks `idOrKey` up as an id first, and then as an idempotency key. */
export const findExecution = Effect.fnUntraced(function* (
  sworm: WorkflowClient,
  workflow: string,
  idOrKey: string
): Effect.fn.Return<ExecutionEntry | undefined, Unavailable> {
  for (const id of [idOrKey, idOf(workflow, idOrKey)]) {
    const entry = Option.getOrUndefined(yield* Stream.runHead(sworm.list({ prefix: id })))
    if (entry?.name === id) return executionEntryOf(id, entry.metadata)
  }
  return undefined
})
