/** The timeline of an execution, as its node sends it to the dashboard. Times are in ms since 1970. */
import { Schema } from "effect"

export const STEPS_PER_PAGE = 100

export const TimelineQuery = Schema.Struct({
  from: Schema.Int,
  showsValues: Schema.Boolean,
  /** The id of the one payload or result that the response must contain in full. Other long values are truncated. */
  whole: Schema.optional(Schema.String)
})
export type TimelineQuery = typeof TimelineQuery.Type

/**
 * A value as JSON without its secrets, or the description of a defect. `text` is absent if the secret paths are
 * unknown.
 */
const ShownValue = Schema.Struct({ id: Schema.String, text: Schema.optional(Schema.String), isCut: Schema.Boolean })
export type ShownValue = typeof ShownValue.Type

/**
 * `started` describes a child that is not awaited. `abandoned` describes a step that nothing waits for, such as a
 * race's loser.
 */
const StepOutcome = Schema.Literals(["succeeded", "failed", "started", "running", "waiting", "abandoned"])

const StepAttempt = Schema.Struct({
  outcome: StepOutcome,
  startMs: Schema.Number,
  endMs: Schema.optional(Schema.Number)
})
export type StepAttempt = typeof StepAttempt.Type

const TimelineStep = Schema.Struct({
  ...StepAttempt.fields,
  index: Schema.Int,
  kind: Schema.Literals(["activity", "clock", "deferred", "child"]),
  name: Schema.String,
  /** Whether the step's start time was not stored, and is estimated from the preceding entry. */
  isEstimated: Schema.Boolean,
  isCompensation: Schema.Boolean,
  attempts: Schema.Int,
  lastAttempts: Schema.Array(StepAttempt),
  /** The time at which a clock fires. */
  untilMs: Schema.optional(Schema.Number),
  result: Schema.optional(ShownValue),
  /** The last error, even if a later attempt has succeeded. */
  error: Schema.optional(ShownValue)
})
export type TimelineStep = typeof TimelineStep.Type

export const TimelinePage = Schema.Struct({
  /** The number of steps on all pages. */
  count: Schema.Int,
  /** One page of steps, sorted by start time. */
  steps: Schema.Array(TimelineStep),
  /**
   * A few steps, from any page, that are running, are waiting, or have made the execution fail or become stuck. Their
   * results and errors are omitted.
   */
  current: Schema.Array(TimelineStep),
  payload: Schema.optional(ShownValue),
  result: Schema.optional(ShownValue),
  error: Schema.optional(ShownValue)
})
export type TimelinePage = typeof TimelinePage.Type
