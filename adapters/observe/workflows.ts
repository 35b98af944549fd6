/** The endpoints that list workflows and their executions, and that show, resume or interrupt an execution. */
import { Effect, Layer, Option, Schema, Stream } from "effect"
import { HttpRouter, type HttpServerResponse } from "effect/http"
import { Membership } from "../../src/Membership.ts"
import { inspectedMembership, nodeInternalsOf } from "../../src/services/inspection/nodeInternals.ts"
import type { Backend } from "../../src/Sworm.ts"
import type { Unavailable } from "../../src/SwormError.ts"
import { Execution, type ExecutionStatus, hasEnded, statuses } from "../workflow/execution.ts"
import { type ExecutionEntry, makeExecutions } from "../workflow/Executions.ts"
import { makeClients, type WorkflowClient, workflowNamesOfSworms } from "../workflow/workflowSworms.ts"
import { withBody } from "./actions.ts"
import type { ExecutionScan } from "./executionScan.ts"
import { requestTimeline } from "./executionTimeline.ts"
import { findExecution } from "./findExecution.ts"
import { MetricsRefresh } from "./metrics.ts"
import type { ExecutionsResponse, NewestResponse } from "./responses.ts"
import { CountParameter, errorResponse, json, ShortText, withQuery } from "./routes.ts"
import { MAX_EXAMINED, MAX_LISTED } from "./storedNames.ts"

const NEWEST_PER_PAGE = 50
/**
 * How long a request waits for the first scan of the stored executions, so that a small cluster shows its complete list
 * immediately.
 */
const FIRST_SCAN_WAIT_MS = 100

const ListQuery = Schema.Struct({
  workflow: ShortText,
  status: Schema.optionalKey(Schema.Literals(statuses)),
  after: Schema.optionalKey(ShortText),
  limit: Schema.optionalKey(CountParameter)
})

const pageOf = Effect.fnUntraced(function* (
  entries: Stream.Stream<ExecutionEntry, Unavailable>,
  status: ExecutionStatus | undefined,
  limit: number
): Effect.fn.Return<ExecutionsResponse, Unavailable> {
  const executions: Array<ExecutionEntry> = []
  let examinedCount = 0
  let next: string | undefined
  yield* Stream.runForEachWhile(entries, (entry) =>
    Effect.sync(() => {
      if (status === undefined || entry.status === status) executions.push(entry)
      if (++examinedCount === MAX_EXAMINED || executions.length === limit) next = entry.id
      return next === undefined
    }))
  return { executions, next }
})

type FallibleResponse = Effect.Effect<HttpServerResponse.HttpServerResponse, { readonly message: string }>

const executionNotFound = (workflow: string, id: string): HttpServerResponse.HttpServerResponse =>
  errorResponse(`"${workflow}" has no execution "${id}", or it has expired`, 404)

const resumeOrInterrupt = (sworm: WorkflowClient, id: string, interrupt: "no" | "safe"): FallibleResponse => {
  const execution = sworm.client(Execution, id)
  return Effect.flatMap(
    execution.Poll(),
    ({ status }) =>
      hasEnded(status) || status === "NotStarted"
        ? Effect.succeed(errorResponse(`the execution "${id}" has the status ${status}`, 409))
        : Effect.as(execution.Poke({ interrupt }), json({ done: true }))
  )
}

const NewestQuery = Schema.Struct({
  workflow: ShortText,
  status: ListQuery.fields.status,
  from: Schema.optionalKey(CountParameter)
})

const listNewestExecutions = (
  scan: ExecutionScan,
  { from = 0, status, workflow }: typeof NewestQuery.Type
): FallibleResponse =>
  Effect.map(scan.awaitFirstScan(FIRST_SCAN_WAIT_MS), () => {
    const summary = scan.summaries().find((candidate) => candidate.workflow === workflow)
    if (summary === undefined) return errorResponse(`this node can't list the executions of "${workflow}"`, 503)
    const { counts, error, isComplete } = summary
    const newest = summary.newest(status)
    const executions = newest.slice(from, from + NEWEST_PER_PAGE)
    const response: NewestResponse = {
      counts,
      isComplete,
      error,
      executions,
      listed: newest.length,
      pageSize: NEWEST_PER_PAGE
    }
    return json(response)
  })

const addRoutes = Effect.fnUntraced(function* (showsValues: boolean) {
  const { add } = yield* HttpRouter.HttpRouter
  const nodeInternals = nodeInternalsOf(yield* inspectedMembership)
  const clients = makeClients(yield* Effect.context<Backend>())
  const { describe, list } = makeExecutions(clients)
  const knownWorkflows = (): ReadonlyArray<string> => workflowNamesOfSworms(nodeInternals?.sworms() ?? [])
  const withWorkflow = (workflow: string, respond: () => FallibleResponse) =>
    knownWorkflows().includes(workflow)
      ? Effect.catch(respond(), ({ message }) => Effect.succeed(errorResponse(message, 503)))
      : Effect.succeed(errorResponse(`no node runs a workflow "${workflow}"`, 404))
  const withExecution = (
    workflow: string,
    idOrKey: string,
    respond: (entry: ExecutionEntry, sworm: WorkflowClient) => FallibleResponse
  ) =>
    withWorkflow(
      workflow,
      Effect.fnUntraced(function* () {
        const sworm = yield* clients(workflow)
        const entry = yield* findExecution(sworm, workflow, idOrKey)
        return entry === undefined ? executionNotFound(workflow, idOrKey) : yield* respond(entry, sworm)
      })
    )
  const ExecutionAddress = Schema.Struct({ workflow: ShortText, id: ShortText })
  for (const [path, interrupt] of [["/resume", "no"], ["/interrupt", "safe"]] as const) {
    yield* add(
      "POST",
      path,
      withBody(
        ExecutionAddress,
        ({ id, workflow }) => withExecution(workflow, id, ({ id }, sworm) => resumeOrInterrupt(sworm, id, interrupt))
      )
    )
  }
  yield* add("GET", "/workflows", Effect.sync(() => json(knownWorkflows())))
  yield* add(
    "GET",
    "/executions",
    withQuery(
      ListQuery,
      ({ after, limit = 100, status, workflow }) =>
        withWorkflow(
          workflow,
          () => Effect.map(pageOf(list(workflow, { after }), status, Math.min(Math.max(1, limit), MAX_LISTED)), json)
        )
    )
  )
  yield* add(
    "GET",
    "/execution",
    withQuery(
      Schema.Struct({ workflow: ShortText, id: ShortText, from: Schema.optionalKey(CountParameter) }),
      ({ from, id, workflow }) =>
        withExecution(
          workflow,
          id,
          ({ id }) =>
            Effect.map(
              describe(workflow, id, { from }),
              Option.match({ onNone: () => executionNotFound(workflow, id), onSome: json })
            )
        )
    )
  )
  const { executions: scan } = yield* MetricsRefresh
  yield* add(
    "GET",
    "/newest",
    withQuery(NewestQuery, (query) => withWorkflow(query.workflow, () => listNewestExecutions(scan, query)))
  )
  yield* add(
    "GET",
    "/timeline",
    withQuery(
      Schema.Struct({
        ...ExecutionAddress.fields,
        from: Schema.optionalKey(CountParameter),
        whole: Schema.optionalKey(Schema.String)
      }),
      ({ from = 0, id, whole, workflow }) =>
        withExecution(
          workflow,
          id,
          (entry, sworm) => Effect.map(requestTimeline(sworm, entry, { from, whole, showsValues }), json)
        )
    )
  )
})

/** Adds the routes for workflows. `showsValues` says whether timelines include payloads, results and errors. */
export const workflowRoutes = (
  showsValues: boolean
): Layer.Layer<never, never, HttpRouter.HttpRouter | MetricsRefresh | Membership | Backend> =>
  Layer.effectDiscard(addRoutes(showsValues))
