/** The endpoints of workflows: their names, their executions, the steps of one, and its resumption or interrupt. */
import { Effect, Layer, Option, Schema, Stream } from "effect"
import { HttpRouter, type HttpServerResponse } from "effect/http"
import { Membership } from "../../src/Membership.ts"
import { lookInside } from "../../src/services/inspection/inside.ts"
import type { Backend } from "../../src/Sworm.ts"
import type { Unavailable } from "../../src/SwormError.ts"
import { Execution, type ExecutionStatus, hasEnded, statuses } from "../workflow/execution.ts"
import { type ExecutionEntry, makeExecutions } from "../workflow/Executions.ts"
import { makeClients, type WorkflowClient, workflowsIn } from "../workflow/sworms.ts"
import type { ExecutionsResponse } from "./responses.ts"
import { count, json, refuse, text, withQuery } from "./routes.ts"
import { MAX_EXAMINED, MAX_LISTED } from "./stored.ts"
import { withBody } from "./actions.ts"
import { findExecution } from "./executionKeys.ts"

const ListQuery = Schema.Struct({
  workflow: text,
  status: Schema.optionalKey(Schema.Literals(statuses)),
  after: Schema.optionalKey(text),
  limit: Schema.optionalKey(count)
})

const pageOf = Effect.fnUntraced(function* (
  all: Stream.Stream<ExecutionEntry, Unavailable>,
  status: ExecutionStatus | undefined,
  limit: number
): Effect.fn.Return<ExecutionsResponse, Unavailable> {
  const executions: Array<ExecutionEntry> = []
  let examined = 0
  let next: string | undefined
  yield* Stream.runForEachWhile(all, (entry) =>
    Effect.sync(() => {
      if (status === undefined || entry.status === status) executions.push(entry)
      if (++examined === MAX_EXAMINED || executions.length === limit) next = entry.id
      return next === undefined
    }))
  return { executions, next }
})

type Responding = Effect.Effect<HttpServerResponse.HttpServerResponse, { readonly message: string }>

const absent = (workflow: string, id: string): HttpServerResponse.HttpServerResponse =>
  refuse(`"${workflow}" has no execution "${id}", or it has expired`, 404)

const poke = (sworm: WorkflowClient, id: string, interrupt: "no" | "safe"): Responding => {
  const execution = sworm.client(Execution, id)
  return Effect.flatMap(
    execution.Poll(),
    ({ status }) =>
      hasEnded(status) || status === "NotStarted"
        ? Effect.succeed(refuse(`the execution "${id}" has the status ${status}`, 409))
        : Effect.as(execution.Poke({ interrupt }), json({ done: true }))
  )
}

export const workflows = Layer.effectDiscard(Effect.gen(function* () {
  const { add } = yield* HttpRouter.HttpRouter
  const inside = lookInside(yield* Membership)
  const clients = makeClients(yield* Effect.context<Backend>())
  const { describe, list } = makeExecutions(clients)
  const known = (): ReadonlyArray<string> => workflowsIn(inside?.sworms() ?? [])
  const ifKnown = (workflow: string, respond: () => Responding) =>
    known().includes(workflow)
      ? Effect.catch(respond(), ({ message }) => Effect.succeed(refuse(message, 503)))
      : Effect.succeed(refuse(`no node runs a workflow "${workflow}"`, 404))
  const ifFound = (workflow: string, idOrKey: string, respond: (id: string, sworm: WorkflowClient) => Responding) =>
    ifKnown(
      workflow,
      Effect.fnUntraced(function* () {
        const sworm = yield* clients(workflow)
        const id = yield* findExecution(sworm, workflow, idOrKey)
        return Option.isNone(id) ? absent(workflow, idOrKey) : yield* respond(id.value, sworm)
      })
    )
  const Named = Schema.Struct({ workflow: text, id: text })
  for (const [path, interrupt] of [["/resume", "no"], ["/interrupt", "safe"]] as const) {
    yield* add(
      "POST",
      path,
      withBody(Named, ({ id, workflow }) => ifFound(workflow, id, (id, sworm) => poke(sworm, id, interrupt)))
    )
  }
  yield* add("GET", "/workflows", Effect.sync(() => json(known())))
  yield* add(
    "GET",
    "/executions",
    withQuery(
      ListQuery,
      ({ after, limit = 100, status, workflow }) =>
        ifKnown(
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
        ifFound(
          workflow,
          id,
          (id) =>
            Effect.map(
              describe(workflow, id, { from }),
              Option.match({ onNone: () => absent(workflow, id), onSome: json })
            )
        )
    )
  )
}))
