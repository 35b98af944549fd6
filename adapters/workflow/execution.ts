/**
 * Defines the state and the messages of an execution's process. Each workflow has its own sworm, so its executions are
 * placed only on nodes that run the workflow. Values are JSON strings, since all workflows share this process type.
 */
import { Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Log, Process, View } from "../../mod.ts"
import { JournalLog, MaskedText } from "./maskedSchemas.ts"
import { SecretPaths } from "./secrets.ts"
import { TimelinePage, TimelineQuery } from "./timelineSchema.ts"

/** The execution statuses by which you can filter a list. */
export const statuses = ["NotStarted", "Running", "Suspended", "Stuck", "Succeeded", "Failed", "Interrupted"] as const

/**
 * The status of an execution.
 *
 * - `NotStarted`: a deferred was completed before `execute` was called. Sworm keeps the value for `keepFor`.
 * - `Running`: the workflow's body is running, or will run as soon as a node is available.
 * - `Suspended`: the execution is waiting for a clock, a deferred, a queue or a child workflow. Unless it is large, it
 *   leaves memory after 5 seconds.
 * - `Stuck`: the execution is waiting for `resume` or `interrupt`, or for a quarantine to end. Its `reason` says why,
 *   and `poll` returns `Suspended` with `failed: true`. If a sleeping child was deleted, the parent takes between 10
 *   minutes and a day to notice. An `interrupt` of an execution whose stored values can't be decoded remains in effect.
 * - `Succeeded`, `Failed` and `Interrupted`: the execution has finished and uses no memory. Sworm deletes it after
 *   `keepFor`.
 */
export type ExecutionStatus = typeof statuses[number]

export const hasEnded = (status: ExecutionStatus): boolean =>
  status === "Succeeded" || status === "Failed" || status === "Interrupted"

const Strings = Schema.Array(Schema.String)
const StatusSchema = Schema.Literals(statuses)

const Parent = Schema.Struct({ workflow: Schema.String, id: Schema.String })
export type Parent = typeof Parent.Type

const Span = Schema.Struct({ traceId: Schema.String, spanId: Schema.String, sampled: Schema.Boolean })

/**
 * The paths of the `Redacted` parts in the payload or result that the same struct contains. Without this field, the
 * value is never shown.
 */
const secrets = Schema.optionalKey(SecretPaths)

/** The status and result of an execution. `result` is empty while the execution is running. */
const ExecutionOutcome = Schema.Struct({ status: StatusSchema, result: MaskedText, secrets })
export type ExecutionOutcome = typeof ExecutionOutcome.Type

const Interrupt = Schema.Literals(["no", "safe", "unsafe"])
export type Interrupt = typeof Interrupt.Type

const ExecutionState = Schema.Struct({
  ...ExecutionOutcome.fields,
  /** Why the execution is stuck. For a finished execution, this describes its defect or failed compensation. */
  reason: Schema.String,
  /**
   * The failed attempt of a step that has made the execution stuck, encoded as a journal entry. The attempt is not
   * added to the journal, because resuming the execution must run the step again.
   */
  stuckAt: Schema.optionalKey(MaskedText),
  /**
   * The payload and the results of steps (see `journalEntries.ts`). If two entries have the same key, the first entry
   * counts.
   */
  journal: JournalLog,
  /** The total length of all journal entries. */
  size: Schema.Int,
  /**
   * The number of journal entries that record an event, such as the start of a step, and hold no result (see `isMark`).
   */
  marks: Schema.optionalKey(Schema.Int),
  /**
   * The number of journal entries that hold results of deferreds and child workflows. Such results can arrive while an
   * activity runs, so they are not counted as progress when a quarantine identifies the current step.
   */
  received: Schema.optionalKey(Schema.Int),
  /** The durable clocks that fire next, which share one timer. The journal contains all clocks. */
  clocks: Schema.Array(Schema.Struct({ key: Schema.String, atMs: Schema.Number })),
  /** The keys of the results for which a suspended execution waits, up to `MAX_AWAITED_KEYS` of them. */
  missed: Strings,
  /** The parent executions that have not yet received the result. */
  parents: Schema.Array(Parent),
  interrupt: Interrupt,
  /** Whether the execution was running when it was interrupted, in which case an activity may have been in progress. */
  wasRunning: Schema.Boolean,
  /**
   * How long the workflow's body had run when it failed. This field is stored before the first step of a compensation
   * runs.
   */
  failedAfterMs: Schema.optionalKey(Schema.Number),
  /**
   * The number of `Poke` messages (resumes, interrupts and checks) that the execution has accepted. The engine compares
   * this count before and after it runs the workflow's body, to notice messages that have arrived in between.
   */
  pokes: Schema.Int,
  /**
   * What the execution does if an awaited child workflow or job no longer exists, as the last `Poke` message has
   * requested: become `Stuck` (`check`), or start the child or job again (`retry`).
   */
  review: Schema.optionalKey(Schema.Literals(["no", "check", "retry"])),
  /** The number of changes to this state. */
  revision: Schema.Int,
  span: Schema.NullOr(Span),
  isExpired: Schema.Boolean
})
export type ExecutionState = typeof ExecutionState.Type

export const NOT_STARTED: ExecutionState = {
  status: "NotStarted",
  result: "",
  reason: "",
  journal: Log.empty,
  size: 0,
  clocks: [],
  missed: [],
  parents: [],
  interrupt: "no",
  wasRunning: false,
  pokes: 0,
  revision: 0,
  span: null,
  isExpired: false
}

/** The metadata of an execution's name, which lets `list` show the execution without waking it. */
export const ListedExecution = Schema.Struct({
  status: StatusSchema,
  startedMs: Schema.Number,
  sinceMs: Schema.Number,
  reason: Schema.optionalKey(Schema.String),
  key: Schema.optionalKey(Schema.String)
})
export type ListedExecution = typeof ListedExecution.Type

const stepFields = { kind: Schema.Literals(["activity", "clock", "deferred", "child"]), name: Schema.String }

const Details = Schema.Struct({
  status: StatusSchema,
  reason: Schema.String,
  count: Schema.Int,
  steps: Schema.Array(Schema.Struct({
    ...stepFields,
    attempt: Schema.optionalKey(Schema.Int),
    outcome: Schema.Literals(["succeeded", "failed", "started"]),
    atMs: Schema.Number
  })),
  pending: Schema.Array(Schema.Struct({ ...stepFields, untilMs: Schema.optionalKey(Schema.Number) }))
})

/** The error of a message that has changed nothing, because the journal can't be read at the moment. */
const Unreadable = Schema.TaggedStruct("Unreadable", { message: Schema.String })

export const Execution = Process.make("Execution", {
  state: ExecutionState,
  protocol: [
    Rpc.make("Start", {
      payload: { payload: Schema.String, secrets, parent: Schema.NullOr(Parent), span: Schema.NullOr(Span) },
      success: ExecutionOutcome
    }),
    // `Signal` returns `false` if the journal is full.
    Rpc.make("Signal", {
      payload: { key: Schema.String, text: Schema.String, secrets },
      success: Schema.Boolean,
      error: Unreadable
    }),
    // `Poke` resumes or interrupts an execution. With `isCheck`, the execution only checks that its children and jobs
    // still exist, and a stuck execution stays stuck.
    Rpc.make("Poke", { payload: { interrupt: Interrupt, isCheck: Schema.optionalKey(Schema.Boolean) } }),
    Rpc.make("Ring"),
    Rpc.make("Expire"),
    Rpc.make("Poll", { success: ExecutionOutcome }).annotate(Process.Reads, true),
    Rpc.make("Await", { success: ExecutionOutcome }).annotate(Process.Reads, true),
    // `Orphans` returns the children of a finished execution, which can't propagate an interrupt to them itself.
    Rpc.make("Orphans", { success: Schema.Array(Parent), error: Unreadable }).annotate(Process.Reads, true),
    Rpc.make("Describe", { payload: { from: Schema.Int }, success: Details, error: Unreadable })
      .annotate(Process.Reads, true),
    Rpc.make("Timeline", {
      payload: TimelineQuery,
      success: Schema.Struct({ ...TimelinePage.fields, status: StatusSchema, reason: Schema.String }),
      error: Unreadable
    }).annotate(Process.Reads, true)
  ],
  snapshot: "eachCall",
  idleTimeout: "5 seconds"
})

/** The payload of a `Poke` that makes an execution check whether its children and jobs still exist. */
export const EXISTENCE_CHECK_PAYLOAD = { interrupt: "no", isCheck: true } as const

export const Entries = Log.of(Execution, "journal")

export const HasEnded = View.of(Execution, "HasEnded", Schema.Boolean, ({ status }) => hasEnded(status))

export const outcomeOf = ({ result, secrets, status }: ExecutionState): ExecutionOutcome => ({
  status,
  result,
  ...secrets && { secrets }
})
