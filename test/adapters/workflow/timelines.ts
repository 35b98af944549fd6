/** Reads the timeline of an execution, as the dashboard does. */
import { Effect } from "effect"
import type { Sworm } from "@sworm/sworm"
import { requestTimeline } from "../../../adapters/observe/executionTimeline.ts"
import { findExecution } from "../../../adapters/observe/findExecution.ts"
import type { TimelineQuery } from "../../../adapters/workflow/timelineSchema.ts"
import { makeClients } from "../../../adapters/workflow/workflowSworms.ts"

export const timeline = Effect.fnUntraced(function* (workflow: string, key: string, query?: Partial<TimelineQuery>) {
  const sworm = yield* makeClients(yield* Effect.context<Sworm.Backend>())(workflow)
  const entry = yield* findExecution(sworm, workflow, key)
  return yield* requestTimeline(sworm, entry!, { from: 0, showsValues: true, ...query })
})
