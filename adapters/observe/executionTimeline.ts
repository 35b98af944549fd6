/** Requests the timeline of an execution. */
import { Clock, Effect } from "effect"
import { Execution } from "../workflow/execution.ts"
import type { ExecutionEntry } from "../workflow/Executions.ts"
import { STEPS_PER_PAGE, type TimelineQuery } from "../workflow/timelineSchema.ts"
import type { WorkflowClient } from "../workflow/workflowSworms.ts"
import type { TimelineResponse } from "./responses.ts"

/** Calls the execution's process, and builds the response of `/timeline`. */
export const requestTimeline = Effect.fnUntraced(function* (
  sworm: WorkflowClient,
  entry: ExecutionEntry,
  query: TimelineQuery
): Effect.fn.Return<TimelineResponse, { readonly message: string }> {
  const { showsValues } = query
  const timeline = yield* sworm.client(Execution, entry.id).Timeline(query)
  return { ...entry, ...timeline, showsValues, pageSize: STEPS_PER_PAGE, nowMs: yield* Clock.currentTimeMillis }
})
