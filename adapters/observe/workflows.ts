/** The endpoints of workflows: their names, their executions, and the steps of one. */
import { Effect, Layer, Option, Schema, Stream } from "effect"
import { HttpRouter, type HttpServerResponse } from "effect/http"
import { Membership } from "../../src/Membership.ts"
import { lookInside } from "../../src/inspection/inside.ts"
import type { Backend } from "../../src/Sworm.ts"
import type { Unavailable } from "../../src/SwormError.ts"
import { type ExecutionStatus, statuses } from "../workflow/execution.ts"
import { type ExecutionEntry, makeExecutions } from "../workflow/Executions.ts"
import { makeClients, workflowsIn } from "../workflow/sworms.ts"
import type { ExecutionsResponse } from "./responses.ts"
import { count, json, refuse, text, withQuery } from "./routes.ts"
import { MAX_EXAMINED, MAX_LISTED } from "./stored.ts"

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

export const workflows = Layer.effectDiscard(Effect.gen(function* () {
  const { add } = yield* HttpRouter.HttpRouter
  const inside = lookInside(yield* Membership)
  const { describe, list } = makeExecutions(makeClients(yield* Effect.context<Backend>()))
  const known = (): ReadonlyArray<string> => workflowsIn(inside?.sworms() ?? [])
  const ifKnown = (
    workflow: string,
    respond: () => Effect.Effect<HttpServerResponse.HttpServerResponse, Unavailable>
  ) =>
    known().includes(workflow)
      ? Effect.catch(respond(), ({ message }) => Effect.succeed(refuse(message, 503)))
      : Effect.succeed(refuse(`no node runs a workflow "${workflow}"`, 404))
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
        ifKnown(workflow, () =>
          Effect.map(
            describe(workflow, id, { from }),
            Option.match({
              onNone: () => refuse(`"${workflow}" has no execution "${id}", or it has expired`, 404),
              onSome: json
            })
          ))
    )
  )
}))
