/** Serves routes inside a server that the program already has, and drains their requests when the scope closes. */
import { Cause, Effect, Latch, type Layer, type Scope, Stream } from "effect"
import { HttpEffect, HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import { forkInScope } from "../../src/util/effect/forkInScope.ts"
import { throttledWarnings } from "../../src/util/log.ts"
import { drainOnClose } from "../../src/util/serverDrains.ts"
import { exactMs } from "../../src/util/time/clocks.ts"
import { ActiveRequests } from "../internal/httpServer/activeRequests.ts"
import { makeAppRunner, type RequestHost, type RunApp } from "../internal/httpServer/appRunner.ts"
import { encodedCallError } from "../remote/frames.ts"
import { type HttpRequest, type HttpResponse, mapStreamedBody, notServingResponse, USED_BODY } from "./httpHelpers.ts"
import { statusByCode } from "./httpStatuses.ts"
import { logBugOf, loggingDefects } from "./logDefects.ts"
import { applyFilters, CurrentFilters, type RequestFilter } from "./requestGuard.ts"
import { CurrentShutdown, ServerShutdown } from "./serverShutdown.ts"
import type { ServerSockets } from "./sockets.ts"
import { CurrentUnsentBudget, makeUnsentBudget } from "./unsentBudget.ts"

const DEFAULT_LEAVE_TIMEOUT_MS = 5000

/** The time for writing the last responses and close frames, before the remaining connections are cut. */
const LAST_WRITES_MS = 100

const CLOSED_RESPONSE = HttpServerResponse.jsonUnsafe(
  encodedCallError("", "OutcomeUnknown", "this server has closed before the answer came"),
  { status: statusByCode.OutcomeUnknown }
)

/**
 * Rejects a request after the routes have closed. On a connection that stayed open, a client's retries would keep this
 * server alive, and would never reach the next one. A `Request` doesn't reveal its version of HTTP, so the server has to drop
 * the header for HTTP/2, as those of all three runtimes do.
 */
const lastResponse = (request: HttpRequest): HttpResponse =>
  HttpServerResponse.setHeader(notServingResponse(request), "connection", "close")

const FAIL_BODY = /* @__PURE__ */ Effect.failSync(() =>
  new Cause.TimeoutError("The server has shut down before this response was complete. Repeat the request")
)

/**
 * Fails a streamed body when the handler closes, so that the client sees a broken connection rather than an interrupted
 * call or a complete download. Only a fetch handler needs this function, because it can't cut its connection.
 */
const untilClosed = (response: HttpResponse, closeLatch: Latch.Latch): HttpResponse =>
  mapStreamedBody(response, (chunks) => Stream.tap(chunks, () => closeLatch.isOpen() ? FAIL_BODY : Effect.void))

/**
 * Replaces a response whose status or headers are invalid with a 500. Effect's fetch handler would never settle its
 * promise for such a response.
 */
const replaceInvalid: HttpEffect.PreResponseHandler = (request, response) =>
  Effect.catchCause(
    Effect.sync(() => {
      // The check leaves the body untouched. `setBody` would also remove the header `content-type`.
      const { cookies, headers, status, statusText } = response
      HttpServerResponse.toWeb(HttpServerResponse.empty({ cookies, headers, status, statusText }))
      return response
    }),
    (cause) => Effect.as(logBugOf(request, cause), HttpServerResponse.empty({ status: 500 }))
  )

/** The ways in which a request can reach the routes. */
export interface HostedRoutes extends RequestHost {
  readonly fetch: (request: Request) => Promise<Response>
  /** Logs a mistake in how the routes are mounted, at a limited rate for each `kind`. */
  readonly warnRarely: (kind: string, text: string) => void
}

interface HostingOptions {
  readonly leaveMs?: number | undefined
  readonly sockets?: ServerSockets
  /** Collects the routes' filters, which then run before all middleware. */
  readonly filters?: Set<RequestFilter>
}

/** Builds routes, and serves them until the scope closes. Later requests get status 503. */
export const hostRoutes = <E, R>(
  routes: Layer.Layer<never, E, R>,
  { filters, leaveMs = DEFAULT_LEAVE_TIMEOUT_MS, sockets }: HostingOptions = {}
): Effect.Effect<HostedRoutes, E, Exclude<R, HttpRouter.HttpRouter> | Scope.Scope> =>
  Effect.gen(function* () {
    const [leaving, requests, closeLatch] = [new ServerShutdown(), new ActiveRequests(), Latch.makeUnsafe()]
    const warnRarely = throttledWarnings(exactMs(yield* Effect.clockWith(Effect.succeed)), yield* forkInScope)
    const app = yield* HttpRouter.toHttpEffect(routes as Layer.Layer<never>).pipe(
      Effect.provideService(CurrentFilters, filters),
      Effect.provideService(CurrentShutdown, leaving),
      Effect.provideService(CurrentUnsentBudget, sockets?.budget ?? (yield* makeUnsentBudget()))
    )

    const untilTimeout = Effect.as(closeLatch.await, CLOSED_RESPONSE)
    const serve = Effect.flatMap(HttpServerRequest.HttpServerRequest, (request) => {
      if (leaving.isLeaving) return Effect.succeed(lastResponse(request))
      const filteredRequest = applyFilters(filters ?? [], request)
      const route = Effect.provideService(app, HttpServerRequest.HttpServerRequest, filteredRequest)
      return Effect.interruptible(Effect.raceFirst(loggingDefects(request, route), untilTimeout))
    })
    const runner = yield* makeAppRunner(serve)
    const run: RunApp = (request, reply) =>
      runner.run(request, (response) => Effect.onError(reply(response), (cause) => logBugOf(request, cause)))
    // Rejected requests are not counted, because the user's server stays open, and clients that retry would prolong the drain.
    const begin = (): () => void => leaving.isLeaving ? () => {} : requests.begin()

    const hasClients = (): boolean => !requests.isIdle || (sockets?.count ?? 0) > 0
    const finishRequests = Effect.gen(function* () {
      leaving.announce()
      if (hasClients()) {
        // `finish` runs a second time, because a request that was in flight may have opened a WebSocket.
        yield* Effect.timeoutOption(Effect.all([leaving.finish, requests.untilIdle, leaving.finish]), leaveMs)
      }
      sockets?.closeAll()
      closeLatch.openUnsafe()
      if (sockets === undefined) return
      if (hasClients()) yield* Effect.sleep(LAST_WRITES_MS)
      // A connection whose client doesn't read would keep the user's server from closing.
      yield* runner.interruptAll
      sockets.terminateAll()
    })
    yield* drainOnClose({ giveNotice: Effect.void, finishRequests })

    // The scope of a request lasts until its body has been sent, so a streamed response counts as in flight.
    const handle = HttpEffect.toWebHandlerWith<never, Effect.Services<typeof app>>(yield* Effect.context<never>())(
      Effect.andThen(
        Effect.acquireRelease(Effect.sync(begin), (end) => Effect.sync(end)),
        // The check is added after the route has run, so that it also sees the headers of the route's own hooks.
        Effect.ensuring(
          Effect.map(serve, (response) => untilClosed(response, closeLatch)),
          HttpEffect.appendPreResponseHandler(replaceInvalid)
        )
      )
    )
    // The wrapper drops the second argument that servers pass, which Effect would mistake for a context.
    const fetch = async (request: Request): Promise<Response> => {
      const wasBodyUsed = request.bodyUsed
      const response = await handle(request)
      // A route that ignores the body still works.
      if (wasBodyUsed && response.status === 500) warnRarely("body", `A request has failed, and ${USED_BODY}`)
      return response
    }
    return { fetch, warnRarely, run, requests: { begin }, isLeaving: () => leaving.isLeaving }
  })
