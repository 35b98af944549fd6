/** Logs the defects of routes. A server may have no logger for its requests, and only the client would see the failure. */
import { Cause, Effect, Stream } from "effect"
import { HttpServerRespondable, HttpServerResponse } from "effect/http"
import { warn } from "../../src/util/log.ts"
import { type HttpRequest, type HttpResponse, mapStreamedBody } from "./httpHelpers.ts"

/** Logs the defects of a cause, if it has any. `what` names the request. */
export const logDefects = (what: string, { reasons }: Cause.Cause<unknown>): Effect.Effect<void> => {
  const defects = reasons.filter(Cause.isDieReason)
  if (defects.length === 0) return Effect.void
  return warn(`The web server failed to serve ${what} because of a defect`, Cause.fromReasons(defects))
}

/** A defect in a route of `Web.layer` also passes through `hostRoutes`, which must not log that defect again. */
const loggedRequests = new WeakSet<object>()

/** Effect lets a route respond by dying with the response, which is not a bug. */
const isBug = (reason: Cause.Reason<unknown>): boolean =>
  Cause.isDieReason(reason) && !HttpServerResponse.isHttpServerResponse(reason.defect) &&
  !HttpServerRespondable.isRespondable(reason.defect)

/** Logs the first cause of a request that contains a bug. The log omits the URL's query, which may contain a token. */
export const logBugOf = (request: HttpRequest, cause: Cause.Cause<unknown>): Effect.Effect<void> => {
  if (!cause.reasons.some(isBug) || loggedRequests.has(request.source)) return Effect.void
  loggedRequests.add(request.source)
  return logDefects(`${request.method} ${request.url.split("?")[0]}`, cause)
}

/** Runs a route, and logs its defects and those of its streamed body. */
export const loggingDefects = <E, R>(
  request: HttpRequest,
  route: Effect.Effect<HttpResponse, E, R>
): Effect.Effect<HttpResponse, E, R> => {
  const log = (cause: Cause.Cause<unknown>): Effect.Effect<void> => logBugOf(request, cause)
  return Effect.map(
    Effect.onError(route, log),
    (response) => mapStreamedBody(response, (chunks) => Stream.onError(chunks, log))
  )
}
