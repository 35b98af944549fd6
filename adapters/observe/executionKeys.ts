/** Finds an execution by its id, or by its idempotency key. */
import { Effect, Option, Stream } from "effect"
import { createHash } from "node:crypto"
import type { Unavailable } from "../../src/SwormError.ts"
import type { WorkflowClient } from "../workflow/sworms.ts"

/** The id that effect gives to an execution. Computed here, since its workflow module needs a later effect than this entry. */
const idOf = (workflow: string, key: string): string =>
  createHash("sha256").update(`${workflow.length}:${workflow}:${key}`).digest("hex").slice(0, 32)

/** Returns the id; none if there is no such execution. */
export const findExecution = (
  sworm: WorkflowClient,
  workflow: string,
  idOrKey: string
): Effect.Effect<Option.Option<string>, Unavailable> =>
  Effect.findFirst(
    [idOrKey, idOf(workflow, idOrKey)],
    (id) => Effect.map(Stream.runHead(sworm.stored({ prefix: id })), Option.exists(({ name }) => name === id))
  )
