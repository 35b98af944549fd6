/** Finds an execution by its id, or by its idempotency key. */
import { Effect, Option, Stream } from "effect"
import { createHash } from "node:crypto"
import type { Unavailable } from "../../src/SwormError.ts"
import { type ExecutionEntry, executionEntryOf } from "../workflow/Executions.ts"
import type { WorkflowClient } from "../workflow/sworms.ts"

/** The id that effect gives to an execution. Computed here, since its workflow module needs a later effect than this entry. */
const idOf = (workflow: string, key: string): string =>
  createHash("sha256").update(`${workflow.length}:${workflow}:${key}`).digest("hex").slice(0, 32)

export const findExecution = Effect.fnUntraced(function* (
  sworm: WorkflowClient,
  workflow: string,
  idOrKey: string
): Effect.fn.Return<ExecutionEntry | undefined, Unavailable> {
  for (const id of [idOrKey, idOf(workflow, idOrKey)]) {
    const found = Option.getOrUndefined(yield* Stream.runHead(sworm.stored({ prefix: id })))
    if (found?.name === id) return executionEntryOf(id, found.metadata)
  }
  return undefined
})
