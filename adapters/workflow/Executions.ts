/** Lists executions, and shows their steps. Payloads and results are not shown; use `poll` to get a result. */
import { Context, Effect, Option, Stream } from "effect"
import type { Workflow } from "effect/workflow"
import { SwormError } from "../../mod.ts"
import { Execution, type ExecutionStatus, type ListedExecution, statuses } from "./execution.ts"
import { orElseIfNotRegistered } from "./retry.ts"
import type { Clients } from "./workflowSworms.ts"

/** An execution in a list. Times are in ms since 1970. */
export interface ExecutionEntry {
  readonly id: string
  readonly status: ExecutionStatus
  readonly startedMs: number | undefined
  /** When the execution entered its current status. */
  readonly sinceMs: number | undefined
  /**
   * Why the execution is stuck. For a finished execution, this describes its defect or failed compensation.
   *
   * A compensation has failed if it dies, or if its activity fails in its last attempt. The reason then says
   * `its compensation "Refund" has failed`, even if your code ignores the error.
   */
  readonly reason: string | undefined
  /** The first 200 characters of the idempotency key, if the workflow has the `ShowsKey` annotation. */
  readonly key?: string
}

/** Selects the executions that `list` returns. */
export interface ExecutionQuery {
  readonly status?: ExecutionStatus | undefined
  /** Selects ids after this one. Pass the last id of the previous page to continue a listing. */
  readonly after?: string | undefined
}

/** A step for which an execution waits. */
export interface PendingStep {
  readonly kind: "activity" | "clock" | "deferred" | "child"
  /** The name of the step. For a child workflow, the name is `<workflow>/<id>`. */
  readonly name: string
  /** When the step's clock fires, in ms since 1970. */
  readonly untilMs?: number
}

/** A step that an execution has recorded, with its outcome. */
export interface FinishedStep extends Pick<PendingStep, "kind" | "name"> {
  /** The attempt number of an activity, starting at 1. */
  readonly attempt?: number
  /** The outcome of the step. `"started"` means that a child workflow was started without being awaited. */
  readonly outcome: "succeeded" | "failed" | "started"
  /** When the step was stored, in ms since 1970. */
  readonly atMs: number
}

/** The result of `describe`: an execution's status, its finished steps, and the pending ones. */
export interface ExecutionDetails {
  readonly status: ExecutionStatus
  /**
   * Why the execution is stuck. For a finished execution, this describes its defect or failed compensation. Otherwise
   * it is empty.
   */
  readonly reason: string
  /** The number of finished steps. */
  readonly count: number
  /** Up to 1,000 finished steps, in the order in which they were stored. */
  readonly steps: ReadonlyArray<FinishedStep>
  /** The running activities, or everything that a suspended execution is waiting for. */
  readonly pending: ReadonlyArray<PendingStep>
}

/** Lists the executions of workflows, and describes their steps. */
export interface Executions {
  /**
   * Lists the executions of a workflow, sorted by id, without waking them. Filtering reads the names of all executions.
   *
   * A list can show an execution as finished a moment before `poll` does. The dashboard counts executions in the
   * background, so a large count there is approximate.
   */
  readonly list: (
    workflow: Workflow.Any | string,
    query?: ExecutionQuery
  ) => Stream.Stream<ExecutionEntry, SwormError.Unavailable>
  /**
   * Describes an execution and its steps, starting at the index `from`. Returns `None` if the execution does not exist
   * or has expired.
   *
   * The dashboard's timeline can also show values. It hides any part of a value whose schema was `Redacted` when the
   * value was stored. An `Option`, a map or a transformed value that contains such a part is hidden entirely.
   */
  readonly describe: (
    workflow: Workflow.Any | string,
    id: string,
    options?: { readonly from?: number | undefined }
  ) => Effect.Effect<Option.Option<ExecutionDetails>, SwormError.Unavailable>
}

/** The key of the `Executions` service, which both `Workflows.layer` and `Workflows.layerClient` provide. */
export const Executions: Context.Service<Executions, Executions> = Context.Service<Executions>(
  "sworm/workflow/Executions"
)

const tagOf = (workflow: Workflow.Any | string): string => typeof workflow === "string" ? workflow : workflow._tag

/** Converts the metadata that is registered with an execution's name to the entry that `Executions.list` returns. */
export const executionEntryOf = (id: string, listed: ListedExecution | undefined): ExecutionEntry => ({
  id,
  status: listed?.status ?? "NotStarted",
  startedMs: listed?.startedMs,
  sinceMs: listed?.sinceMs,
  reason: listed?.reason,
  ...listed?.key === undefined ? {} : { key: listed.key }
})

/** Creates the `Executions` service from this node's clients of the workflow sworms. */
export const makeExecutions = (clients: Clients): Executions => ({
  list: (workflow, { after, status } = {}) => {
    if (status !== undefined && !statuses.includes(status)) {
      const detail = `"${status}" is none of ${statuses.join(", ")}`
      return Stream.die(new SwormError.InvalidInput({ what: "status", detail }))
    }
    return Stream.unwrap(Effect.map(clients(tagOf(workflow)), (sworm) => sworm.list({ after }))).pipe(
      Stream.map(({ metadata, name }) => executionEntryOf(name, metadata)),
      Stream.filter((entry) => status === undefined || entry.status === status)
    )
  },
  describe: (workflow, id, { from = 0 } = {}) =>
    Effect.flatMap(clients(tagOf(workflow)), (sworm) => {
      const details = sworm.client(Execution, id).Describe({ from: Math.max(0, Math.floor(from)) })
      return orElseIfNotRegistered(Effect.asSome(details), Option.none())
    }).pipe(
      Effect.mapError(({ message }) => new SwormError.Unavailable({ operation: `describe "${id}"`, detail: message }))
    )
})
