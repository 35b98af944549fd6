/** The endpoints that list workflows and their executions, and that show, resume or interrupt an execution. */
import { Effect, Layer, Option, Schema, Stream } from "effect"
import { HttpRouter, type HttpServerResponse } from "effect/http"
import { Membership } from "../../src/Membership.ts"
import { inspectedMembership, lookInside } from "../../src/services/inspection/inside.ts"
import type { Backend } from "../../src/Sworm.ts"
import type { Unavailable } from "../../src/SwormError.ts"
import { Execution, type ExecutionStatus, hasEnded, statuses } from "../workflow/execution.ts"
import { type ExecutionEntry, makeExecutions } from "../workflow/Executions.ts"
import { makeClients, type WorkflowClient, workflowsIn } from "../workflow/sworms.ts"
import { withBody } from "./actions.ts"
import { findExecution } from "./executionKeys.ts"
import type { ExecutionScan } from "./executionScan.ts"
import { askTimeline } from "./executionTimeline.ts"
import { MetricsRefresh } from "./metrics.ts"
import type { ExecutionsResponse, NewestResponse } from "./responses.ts"
import { count, json, refuse, text, withQuery } from "./routes.ts"
import { MAX_EXAMINED, MAX_LISTED } from "./stored.ts"

const NEWEST_PER_PAGE = 50
/** A request waits briefly for the first scan, so that a small cluster shows its complete list immediately. */
const FIRST_SCAN_WAIT_MS = 100

const ListQuery = Schema.Struct({
  workflow: text,
  status: Schema.optionalKey(Schema.Literals(statuses)),
  after: Schema.optionalKey(text),
  limit: Schema.optionalKey(count)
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

type ResponseEffect = Effect.Effect<HttpServerResponse.HttpServerResponse, { readonly message: string }>

const executionNotFound = (workflow: string, id: string): HttpServerResponse.HttpServerResponse =>
  refuse(`"${workflow}" has no execution "${id}", or it has expired`, 404)

const resumeOrInterrupt = (sworm: WorkflowClient, id: string, interrupt: "no" | "safe"): ResponseEffect => {
  const execution = sworm.client(Execution, id)
  return Effect.flatMap(
    execution.Poll(),
    ({ status }) =>
      hasEnded(status) || status === "NotStarted"
        ? Effect.succeed(refuse(`the execution "${id}" has the status ${status}`, 409))
        : Effect.as(execution.Poke({ interrupt }), json({ done: true }))
  )
}

const NewestQuery = Schema.Struct({ workflow: text, status: ListQuery.fields.status, from: Schema.optionalKey(count) })

const newestOf = (scan: ExecutionScan, { from = 0, status, workflow }: typeof NewestQuery.Type): ResponseEffect =>
  Effect.map(scan.awaitFirst(FIRST_SCAN_WAIT_MS), () => {
    const summary = scan.summaries().find((candidate) => candidate.workflow === workflow)
    if (summary === undefined) return refuse(`this node can't list the executions of "${workflow}"`, 503)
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
  const inside = lookInside(yield* inspectedMembership)
  const clients = makeClients(yield* Effect.context<Backend>())
  const { describe, list } = makeExecutions(clients)
  const knownWorkflows = (): ReadonlyArray<string> => workflowsIn(inside?.sworms() ?? [])
  const withWorkflow = (workflow: string, respond: () => ResponseEffect) =>
    knownWorkflows().includes(workflow)
      ? Effect.catch(respond(), ({ message }) => Effect.succeed(refuse(message, 503)))
      : Effect.succeed(refuse(`no node runs a workflow "${workflow}"`, 404))
  const withExecution = (
    workflow: string,
    idOrKey: string,
    respond: (entry: ExecutionEntry, sworm: WorkflowClient) => ResponseEffect
  ) =>
    withWorkflow(
      workflow,
      Effect.fnUntraced(function* () {
        const sworm = yield* clients(workflow)
        const entry = yield* findExecution(sworm, workflow, idOrKey)
        return entry === undefined ? executionNotFound(workflow, idOrKey) : yield* respond(entry, sworm)
      })
    )
  const ExecutionAddress = Schema.Struct({ workflow: text, id: text })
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
      Schema.Struct({ workflow: text, id: text, from: Schema.optionalKey(count) }),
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
    withQuery(NewestQuery, (query) => withWorkflow(query.workflow, () => newestOf(scan, query)))
  )
  yield* add(
    "GET",
    "/timeline",
    withQuery(
      Schema.Struct({
        ...ExecutionAddress.fields,
        from: Schema.optionalKey(count),
        whole: Schema.optionalKey(Schema.String)
      }),
      ({ from = 0, id, whole, workflow }) =>
        withExecution(
          workflow,
          id,
          (entry, sworm) => Effect.map(askTimeline(sworm, entry, { from, whole, showsValues }), json)
        )
    )
  )
})

/** Adds the routes for workflows. `showsValues` says whether timelines include payloads, results and errors. */
export const workflows = (
  showsValues: boolean
): Layer.Layer<never, never, HttpRouter.HttpRouter | MetricsRefresh | Membership | Backend> =>
  Layer.effectDiscard(addRoutes(showsValues))
