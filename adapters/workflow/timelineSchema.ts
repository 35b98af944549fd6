/** The timeline of an execution, as its node sends it to the dashboard. Times are in ms since 1970. */
import { Schema } from "effect"

export const STEPS_PER_PAGE = 100

export const TimelineQuery = Schema.Struct({
  from: Schema.Int,
  showsValues: Schema.Boolean,
  /** The id of a value that is not to be cut. */
  whole: Schema.optional(Schema.String)
})
export type TimelineQuery = typeof TimelineQuery.Type

/** JSON without secrets, or the words of a defect. It has no text if the places of its secrets are unknown. */
const ShownValue = Schema.Struct({ id: Schema.String, text: Schema.optional(Schema.String), isCut: Schema.Boolean })
export type ShownValue = typeof ShownValue.Type

/** `started`: a child that is not awaited. `abandoned`: nothing waits for it any more, as after a race. */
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
  /** Whether its start is not stored, and taken from the entry before it. */
  isEstimated: Schema.Boolean,
  isCompensation: Schema.Boolean,
  attempts: Schema.Int,
  lastAttempts: Schema.Array(StepAttempt),
  /** When a clock rings. */
  untilMs: Schema.optional(Schema.Number),
  result: Schema.optional(ShownValue),
  /** The last error, also if a later attempt has succeeded. */
  error: Schema.optional(ShownValue)
})
export type TimelineStep = typeof TimelineStep.Type

export const TimelinePage = Schema.Struct({
  /** The number of steps on all pages. */
  count: Schema.Int,
  /** One page of them, in the order of their starts. */
  steps: Schema.Array(TimelineStep),
  /** The first few that run, wait or have stopped the execution, on any page and without values. */
  current: Schema.Array(TimelineStep),
  payload: Schema.optional(ShownValue),
  result: Schema.optional(ShownValue),
  error: Schema.optional(ShownValue)
})
export type TimelinePage = typeof TimelinePage.Type
