/**
 * Serves exposed messages over plain HTTP, for other languages, `curl` and `EventSource`:
 *
 * - `POST {path}/{name}/{message}` with the payload as JSON. The reply is JSON, or empty with the status 204.
 * - `GET {path}/{name}/{message}?field=…` for read-only messages, and messages whose response is a stream.
 * - `POST {path}/{name}/create` and `GET {path}/list?prefix=…`, where the declaration has these options.
 *
 * A stream is sent as server-sent events.
 */
import { Effect, identity, type Schema, type Scope } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import type { Rpc } from "effect/rpc"
import { applyFrame, type ViewFrame } from "../../src/model/schemas/viewFrame.ts"
import type * as Process from "../../src/Process.ts"
import { isRead } from "../../src/process/definition/annotations.ts"
import { type Exposed, isList, messagesOf, streamSchemaOf } from "../remote/exposed.ts"
import { type RpcResponse, withTypePrefix } from "../remote/frames.ts"
import type { Connections } from "./connections.ts"
import { HttpExchange, SINGLE_REQUEST_ID } from "./httpExchange.ts"
import { callerHeaders, type HttpRequest, type HttpResponse } from "./httpHelpers.ts"
import { errorOf, makeErrorResponder } from "./httpStatuses.ts"
import { queryPayload } from "./queryPayload.ts"
import type { AddRoute } from "./requestGuard.ts"
import { restoreDottedI } from "./routerCaseWorkaround.ts"
import { readJson } from "./rpc.ts"
import { respondWithEvents } from "./serverSentEvents.ts"

interface SuccessResponse {
  readonly exit: { readonly value: unknown }
}

/** Whether a schema is `Schema.Void`. */
export const isVoid = ({ ast }: Schema.Top): boolean => ast._tag === "Void"

/** Whether a message has a `GET` route besides its `POST` route. */
export const hasGetRoute = (rpc: Rpc.AnyWithProps): boolean => streamSchemaOf(rpc) !== undefined || isRead(rpc)

/** Returns a function that turns a view's frames into whole values, because plain HTTP clients can't apply patches. */
const makeFrameApplier = (): (frame: unknown) => unknown => {
  let value: Schema.Json | undefined
  return (frame) => value = applyFrame(value, frame as ViewFrame)
}

/**
 * The route parameters that together hold a name of up to 512 bytes. Effect's router limits each parameter to 100
 * characters, and only the program can change that limit. A wildcard has no limit, but would capture requests for the
 * program's other routes.
 */
const NAME_PARTS = ["name", "name1", "name2", "name3", "name4", "name5"]

/**
 * The route segment for a long name. Each part can match in only one way, so the regular expression doesn't backtrack.
 */
const LONG_NAME_SEGMENT = NAME_PARTS.map((part, index) => `:${part}(${index === 0 ? "" : "[^]{0,99}$|"}[^]{100})`).join(
  ""
)

const nameOf = (params: Readonly<Record<string, string | undefined>>): string =>
  restoreDottedI(NAME_PARTS.map((part) => params[part]).join(""))

type RouteOutcome = Effect.Effect<HttpResponse, HttpResponse, Scope.Scope>

/** Adds the route `{path}/{name}/{action}`. If `respond` fails with a response, that response is sent. */
const addNamedRoute = (
  addRoute: AddRoute,
  [method, path, action]: readonly [method: "GET" | "POST", path: `/${string}`, action: string],
  respond: (request: HttpRequest, name: string) => RouteOutcome
): Effect.Effect<void> => {
  const respondTo = (request: HttpRequest) =>
    Effect.flatMap(HttpRouter.params, (params) => respond(request, nameOf(params)))
      .pipe(Effect.catch(Effect.succeed))
  return Effect.forEach(
    [":name", LONG_NAME_SEGMENT],
    (name) => addRoute(method, `${path}/${name}/${action}`, respondTo),
    {
      discard: true
    }
  )
}

/** Returns a function that sends one kind of message to a process, and converts the outcome to an HTTP response. */
const callerOf = (connections: Connections, rpc: Rpc.AnyWithProps, tag: string, isView: boolean) => {
  const errorResponse = makeErrorResponder(rpc)
  return (request: HttpRequest, name: string, payload: unknown): RouteOutcome => {
    const message = { _tag: "Request", id: SINGLE_REQUEST_ID, tag, payload: { name, payload }, headers: [] }
    const open = (exchange: HttpExchange) => exchange.begin(connections, message, callerHeaders(request.headers))
    if (streamSchemaOf(rpc) !== undefined) {
      return respondWithEvents(request, errorResponse, open, isView ? makeFrameApplier() : identity)
    }
    const exchange = new HttpExchange()
    return Effect.map(Effect.flatMap(open(exchange), () => exchange.peek()), (response) => {
      const error = errorOf(response as RpcResponse)
      if (error !== undefined) return errorResponse(error)
      if (isVoid(rpc.successSchema)) return HttpServerResponse.empty()
      return HttpServerResponse.jsonUnsafe((response as unknown as SuccessResponse).exit.value)
    })
  }
}

/** Adds the routes of all exposed messages and views below a path. */
export const addPlainRoutes = Effect.fnUntraced(function* (
  addRoute: AddRoute,
  path: `/${string}`,
  connections: Connections,
  exposed: Exposed<Process.Any, string>
): Effect.fn.Return<void> {
  for (const rpc of messagesOf(exposed)) {
    const call = callerOf(
      connections,
      rpc,
      withTypePrefix(exposed.type.name, rpc._tag),
      exposed.views.some(({ name }) => name === rpc._tag)
    )
    if (isList(exposed, rpc)) {
      const readQuery = queryPayload(rpc.payloadSchema)
      const list = (request: HttpRequest) => Effect.flatMap(readQuery(request), (query) => call(request, "", query))
      yield* addRoute("GET", `${path}/${rpc._tag}`, (request) => Effect.catch(list(request), Effect.succeed))
      continue
    }
    const hasPayload = !isVoid(rpc.payloadSchema)
    const readBody = (request: HttpRequest) => hasPayload ? readJson(request, exposed.maxBytes) : Effect.succeed(null)
    yield* addNamedRoute(
      addRoute,
      ["POST", path, rpc._tag],
      (request, name) => Effect.flatMap(readBody(request), (payload = {}) => call(request, name, payload))
    )
    if (!hasGetRoute(rpc)) continue
    const readQuery = hasPayload ? queryPayload(rpc.payloadSchema) : () => Effect.succeed(null)
    yield* addNamedRoute(
      addRoute,
      ["GET", path, rpc._tag],
      (request, name) => Effect.flatMap(readQuery(request), (payload) => call(request, name, payload))
    )
  }
})
