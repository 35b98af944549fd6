/**
 * The process of an execution: its state and its messages. Each workflow has a sworm of its own, so its executions are placed only
 * on nodes that have it. Values are JSON texts, since the process type is the same for all workflows.
 */
import { Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Log, Process, View } from "../../mod.ts"
import { HiddenText, JournalLog } from "./hidden.ts"
import { SecretPaths } from "./secrets.ts"
import { TimelinePage, TimelineQuery } from "./timelineSchema.ts"

/** The execution statuses by which you can filter a list. */
export const statuses = ["NotStarted", "Running", "Suspended", "Stuck", "Succeeded", "Failed", "Interrupted"] as const

/**
 * The status of an execution. The last three values of `statuses` are final.
 *
 * - `NotStarted`: a deferred was completed before `execute` was called.
 * - `Suspended`: the execution is waiting for a clock, a deferred or a child workflow.
 * - `Stuck`: the execution is waiting for `resume` or `interrupt`, or for a quarantine to end.
 */
export type ExecutionStatus = typeof statuses[number]

export const hasEnded = (status: ExecutionStatus): boolean =>
  status === "Succeeded" || status === "Failed" || status === "Interrupted"

const Texts = Schema.Array(Schema.String)
const StatusSchema = Schema.Literals(statuses)

const Parent = Schema.Struct({ workflow: Schema.String, id: Schema.String })
export type Parent = typeof Parent.Type

const Span = Schema.Struct({ traceId: Schema.String, spanId: Schema.String, sampled: Schema.Boolean })

/** The places of the secrets in the value beside this field. Earlier releases leave it out. */
const secrets = Schema.optionalKey(SecretPaths)

/** `result` is empty while it runs. */
const ExecutionOutcome = Schema.Struct({ status: StatusSchema, result: HiddenText, secrets })
export type ExecutionOutcome = typeof ExecutionOutcome.Type

const Interrupt = Schema.Literals(["no", "safe", "unsafe"])
export type Interrupt = typeof Interrupt.Type

const ExecutionState = Schema.Struct({
  ...ExecutionOutcome.fields,
  /** Why it is stuck; after its end, its defect or its failed compensation. */
  reason: Schema.String,
  /** The attempt at which it is stuck, as an entry. The journal must not have that, since a resume repeats it. */
  stuckAt: Schema.optionalKey(HiddenText),
  /** The payload, and the results of steps (`entries.ts`). Of two entries with one key, the first counts. */
  journal: JournalLog,
  /** Length of all entries. */
  size: Schema.Int,
  /** Number of entries that only mark the beginning of a step. */
  marks: Schema.optionalKey(Schema.Int),
  /** Number of results of deferreds and children. They can come during a step, so they don't show that it has passed. */
  received: Schema.optionalKey(Schema.Int),
  /** The durable clocks that ring next, which share one timer. The journal has all. */
  clocks: Schema.Array(Schema.Struct({ key: Schema.String, atMs: Schema.Number })),
  /** The first keys for which a suspended execution waits. */
  missed: Texts,
  /** Executions that have yet to be told the result. */
  parents: Schema.Array(Parent),
  interrupt: Interrupt,
  /** Whether it was running when it was interrupted, so that an activity may have been under way. */
  wasRunning: Schema.Boolean,
  /** How long the body had run when it failed. Set before the first step of a compensation. */
  failedAfterMs: Schema.optionalKey(Schema.Number),
  /** Number of resumes and interrupts, so that one during a pass is not lost. */
  pokes: Schema.Int,
  /** Set by a poke: if a child or a job is lost, the execution gets stuck (`check`), or begins it again (`retry`). */
  review: Schema.optionalKey(Schema.Literals(["no", "check", "retry"])),
  /** Number of changes. */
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

/** The metadata of an execution's name, from which lists are made without waking it. */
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

/** The journal can't be read now: the message has changed nothing. */
const Unreadable = Schema.TaggedStruct("Unreadable", { message: Schema.String })

export const Execution = Process.make("Execution", {
  state: ExecutionState,
  protocol: [
    Rpc.make("Start", {
      payload: { payload: Schema.String, secrets, parent: Schema.NullOr(Parent), span: Schema.NullOr(Span) },
      success: ExecutionOutcome
    }),
    // answers `false` if the journal is full
    Rpc.make("Signal", {
      payload: { key: Schema.String, text: Schema.String, secrets },
      success: Schema.Boolean,
      error: Unreadable
    }),
    // a check doesn't resume an execution that is stuck
    Rpc.make("Poke", { payload: { interrupt: Interrupt, isCheck: Schema.optionalKey(Schema.Boolean) } }),
    Rpc.make("Ring"),
    Rpc.make("Expire"),
    Rpc.make("Poll", { success: ExecutionOutcome }).annotate(Process.Reads, true),
    Rpc.make("Await", { success: ExecutionOutcome }).annotate(Process.Reads, true),
    // the children that an interrupt has to reach past this execution, since it has ended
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

/** Asks an execution to look whether its children and jobs still exist. */
export const CHECK = { interrupt: "no", isCheck: true } as const

export const Entries = Log.of(Execution, "journal")

export const HasEnded = View.of(Execution, "HasEnded", Schema.Boolean, ({ status }) => hasEnded(status))

export const outcomeOf = ({ result, secrets, status }: ExecutionState): ExecutionOutcome => ({
  status,
  result,
  ...secrets && { secrets }
})
