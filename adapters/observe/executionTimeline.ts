/** Asks an execution for its timeline. */
import { Clock, Effect } from "effect"
import { CallError } from "../../src/SwormError.ts"
import { Execution } from "../workflow/execution.ts"
import type { ExecutionDetails, ExecutionEntry } from "../workflow/Executions.ts"
import type { WorkflowClient } from "../workflow/sworms.ts"
import { STEPS_PER_PAGE, type TimelineQuery, type TimelineStep } from "../workflow/timelineSchema.ts"
import type { TimelineResponse } from "./responses.ts"

/** The timeline of an execution on a node of 0.1.3, which reports only when each attempt has ended. */
const fromDetails = ({ count, pending, reason, status, steps }: ExecutionDetails, from: number, startedMs: number) => {
  const waiting = pending.map((step) => ({ ...step, outcome: "waiting" as const, atMs: undefined }))
  const page = [...steps, ...waiting.slice(Math.max(0, from - count))].slice(0, STEPS_PER_PAGE)
  const firstMs = from === 0 ? startedMs : steps[0]?.atMs ?? startedMs
  const rows = page.map(({ atMs: endMs, kind, name, outcome }, at): TimelineStep => {
    const attempt = { outcome, startMs: steps[Math.min(at, steps.length) - 1]?.atMs ?? firstMs, endMs }
    const unknown = { isEstimated: true, isCompensation: false, attempts: 1 }
    return { ...attempt, ...unknown, index: from + at, kind, name, lastAttempts: [attempt] }
  })
  return { status, reason, count: count + pending.length, steps: rows, current: [] }
}

export const askTimeline = Effect.fnUntraced(function* (
  sworm: WorkflowClient,
  entry: ExecutionEntry,
  query: TimelineQuery
): Effect.fn.Return<TimelineResponse, { readonly message: string }> {
  const { from, showsValues } = query
  const execution = sworm.client(Execution, entry.id)
  const timeline = yield* Effect.catchIf(
    execution.Timeline(query),
    (error) => error instanceof CallError && error.reason === "UnknownMessage",
    () => Effect.map(execution.Describe({ from }), (details) => fromDetails(details, from, entry.startedMs ?? 0))
  )
  return { ...entry, ...timeline, showsValues, pageSize: STEPS_PER_PAGE, nowMs: yield* Clock.currentTimeMillis }
})
