/** The checks that all routes of `Web.layer` share: the origin of the page, the method, and the encoding. */
import { Context, Effect, type Scope } from "effect"
import { Headers, HttpRouter, HttpServerError, HttpServerRequest, HttpServerResponse } from "effect/http"
import { InvalidInput } from "../../src/SwormError.ts"
import { throttledWarnings } from "../../src/util/log.ts"
import { exactMs } from "../../src/util/time/clocks.ts"
import { STREAM_HEADERS } from "../internal/httpServer/streamHeaders.ts"
import {
  CORS_EXPOSE_HEADERS,
  hasUnfollowedCookies,
  type HttpRequest,
  type HttpResponse,
  isJson,
  rejectionResponse,
  withCookiesIgnored
} from "./httpHelpers.ts"
import { loggingDefects } from "./logDefects.ts"
import { classifyPageTrust, credentialHeaderNames, type PageTrust, parseOrigins } from "./origins.ts"
import { hideDottedI } from "./routerCaseWorkaround.ts"

/** Changes a request before any middleware sees it. */
export type RequestFilter = (request: HttpRequest) => HttpRequest

export const applyFilters = (filters: Iterable<RequestFilter>, request: HttpRequest): HttpRequest =>
  [...filters].reduce((filtered, filter) => filter(filtered), request)

/** The request filters of the server that builds the routes, or `undefined` if that server doesn't support filters. */
export const CurrentFilters: Context.Reference<Set<RequestFilter> | undefined> = Context.Reference<
  Set<RequestFilter> | undefined
>("sworm/web/Filters", { defaultValue: () => undefined })

/** Adds a route whose requests must pass the checks of origin and encoding, and a route for its preflight requests. */
export type AddRoute = (
  method: "GET" | "POST",
  pattern: `/${string}`,
  respond: (request: HttpRequest) => Effect.Effect<HttpResponse, never, Scope.Scope | HttpRouter.RouteContext>
) => Effect.Effect<void>

type ResponseHeaders = Readonly<Record<string, string>>

/** Responses must not be cached, because states change, and because `allow` must decide on each request. */
const NO_CACHE_HEADERS: ResponseHeaders = { "cache-control": "no-store" }

/**
 * Returns the headers that let a page of another origin read the response. The typed client always sends credentials,
 * and browsers reject `*` for such requests. For a page that only the origin `"*"` admits, the server therefore allows
 * credentials, but discards them.
 */
const corsHeaders = (
  { headers: { origin } }: HttpRequest,
  trust: PageTrust,
  isTypedClient: boolean
): ResponseHeaders => {
  if (origin === undefined || trust === "own" || trust === "refused") return { vary: "origin" }
  const allowHeaders: ResponseHeaders = trust === "listed" || isTypedClient
    ? { "access-control-allow-origin": origin, "access-control-allow-credentials": "true" }
    : { "access-control-allow-origin": "*" }
  return { vary: "origin", ...allowHeaders, ...CORS_EXPOSE_HEADERS }
}

const preflight = ({ headers }: HttpRequest): HttpResponse =>
  HttpServerResponse.empty({
    status: 204,
    headers: {
      "access-control-allow-methods": "GET, POST",
      "access-control-allow-headers": headers["access-control-request-headers"] ?? "content-type",
      "access-control-max-age": "600"
    }
  })

const withoutCredentials = (request: HttpRequest): HttpRequest =>
  request.modify({ headers: credentialHeaderNames(request.headers).reduce(Headers.remove, request.headers) })

/** Whether a URL matches a route's pattern. Unless `isExact` is set, the route may be mounted under any prefix. */
const matchesRoute = (url: string, pattern: string, isExact = false): boolean => {
  const segmentsOf = (path: string) => path.toLowerCase().split("/").filter((segment) => segment !== "").reverse()
  const urlSegments = segmentsOf(url.split("?")[0]!)
  if (isExact && urlSegments.length !== segmentsOf(pattern).length) return false
  return segmentsOf(pattern).every((segment, index) =>
    segment.startsWith(":") ? index < urlSegments.length : segment === urlSegments[index]
  )
}

/**
 * Whether the percent-escapes of a URL are valid UTF-8. `URLSearchParams` would silently turn invalid escapes into
 * U+FFFD.
 */
const isUtf8 = (url: string): boolean => {
  try {
    for (const escapes of url.match(/(%[\da-f]{2})+/gi) ?? []) decodeURIComponent(escapes)
    return true
  } catch {
    return false
  }
}

const isRouteNotFound = (error: unknown): error is HttpServerError.HttpServerError =>
  HttpServerError.isHttpServerError(error) && error.reason._tag === "RouteNotFound"

const rejectedOriginWarning = (path: string, origin: string, host = ""): string =>
  `A page of "${origin}" was refused at ${path}, where the request came for the host "${host}". If the page is yours, add its ` +
  "origin to the option origins of Web.layer. If it is this server's, have the proxy pass the header Host on " +
  "(nginx: proxy_set_header Host $http_host)"

const unfilteredCookiesWarning = (path: string): string =>
  `A WebSocket was refused at ${path}, because its client has no option user, and a middleware may have seen its cookies. ` +
  "Give the client the option user. Or use Web.layerServer or Web.handlers, which remove the cookies at exactly this path"

/**
 * Returns a function that adds guarded routes. `path` is where the typed client connects, and `entries` is the option
 * `origins`.
 */
export const makeGuard = Effect.fnUntraced(function* (
  path: string,
  entries: ReadonlyArray<string>
): Effect.fn.Return<AddRoute, never, HttpRouter.HttpRouter | Scope.Scope> {
  const router = yield* HttpRouter.HttpRouter
  const scope = yield* Effect.scope
  const run = Effect.runForkWith(yield* Effect.context<never>())
  const nowMs = yield* Effect.clockWith((clock) => Effect.succeed(exactMs(clock)))
  const warnRarely = throttledWarnings(
    nowMs,
    (effect) => void run(Effect.forkIn(effect, scope, { startImmediately: true }))
  )
  const origins = parseOrigins(entries)
  for (const [entry, reason] of origins.unusable) {
    const what = `option origins of Web.layer at ${path}`
    return yield* Effect.die(new InvalidInput({ what, detail: `the entry "${entry}" can never match: ${reason}` }))
  }

  /** The HTTP methods that each route pattern supports. */
  const methodsByPattern = new Map<string, ReadonlyArray<string>>()
  // A middleware sends the status 405, because routes for the other methods could collide with the program's own
  // routes.
  yield* router.addGlobalMiddleware((routeEffect) =>
    Effect.catch(routeEffect, (error) => {
      if (!isRouteNotFound(error)) return Effect.fail(error)
      const { method, url } = (error as HttpServerError.HttpServerError).request
      const allowedMethods = new Set(
        [...methodsByPattern].flatMap(([pattern, methods]) => matchesRoute(url, pattern, true) ? methods : [])
      )
      if (allowedMethods.size === 0 || allowedMethods.has(method)) return Effect.fail(error)
      const allow = [...allowedMethods].sort().join(", ")
      return Effect.succeed(
        HttpServerResponse.setHeader(rejectionResponse(405, `use one of the methods ${allow}`), "allow", allow)
      )
    })
  )
  yield* router.addGlobalMiddleware((routeEffect) =>
    Effect.flatMap(HttpServerRequest.HttpServerRequest, (request) => {
      const url = hideDottedI(request.url)
      const needsPlaceholder = url !== request.url && [...methodsByPattern].some(([pattern, methods]) =>
        pattern.includes(":") && methods.includes(request.method) && matchesRoute(url, pattern)
      )
      if (!needsPlaceholder) return routeEffect
      return Effect.provideService(routeEffect, HttpServerRequest.HttpServerRequest, request.modify({ url }))
    })
  )
  // This filter removes the credentials that must not count: those of pages that only the origin `"*"` admits, and the
  // cookies of a socket without `user`. It runs before all middleware, so that no login check there sees them either.
  const filter: RequestFilter = (request) => {
    const isAnonymous = origins.admitsAll && classifyPageTrust(request.headers, origins) === "anonymous" &&
      [...methodsByPattern.keys()].some((pattern) => matchesRoute(request.url, pattern))
    if (isAnonymous) return withoutCredentials(request)
    return hasUnfollowedCookies(request) && matchesRoute(request.url, path, true)
      ? withCookiesIgnored(request)
      : request
  }
  const filters = yield* CurrentFilters
  if (filters !== undefined) {
    yield* Effect.acquireRelease(
      Effect.sync(() => filters.add(filter)),
      () => Effect.sync(() => filters.delete(filter))
    )
  }

  const rejectionOf = ({ headers, method, url }: HttpRequest, trust: PageTrust): HttpResponse | undefined => {
    // A request from a page that only `"*"` admits is rejected if it still has credentials. Such a request has bypassed
    // the filter, for example through a rewritten URL, so a middleware may have accepted its credentials.
    const hasUnfilteredCredentials = trust === "anonymous" && filters !== undefined &&
      credentialHeaderNames(headers).length > 0
    if (trust === "refused" || hasUnfilteredCredentials) {
      // All origins share one rate limit for this warning, because attackers can invent any number of origins.
      if (headers["origin"] !== undefined) {
        warnRarely("origin", rejectedOriginWarning(path, headers["origin"], headers["host"]))
      }
      return rejectionResponse(403, "pages of this origin may not call: see the option origins of Web.layer")
    }
    if (!isUtf8(url)) return rejectionResponse(400, "the address has escapes that are not UTF-8")
    return method === "POST" && !isJson(headers)
      ? rejectionResponse(415, "send the content type application/json")
      : undefined
  }

  /** Rejects a socket whose cookies have bypassed the filter, since a middleware may have accepted them. */
  const rejectionOfSocket = (request: HttpRequest): HttpResponse | undefined => {
    if (!hasUnfollowedCookies(request)) return undefined
    warnRarely("socket cookies", unfilteredCookiesWarning(path))
    return rejectionResponse(403, "a socket with cookies needs the option user of its client")
  }

  const guardedHandler = (pattern: string, respond: Parameters<AddRoute>[2]) =>
    Effect.flatMap(HttpServerRequest.HttpServerRequest, (request) => {
      const trust = classifyPageTrust(request.headers, origins)
      const rejection = rejectionOf(request, trust) ?? (pattern === path ? rejectionOfSocket(request) : undefined)
      // A preflight request always gets status 204. For a rejected origin, the response lacks the CORS headers.
      const response = request.method === "OPTIONS"
        ? Effect.succeed(preflight(request))
        : rejection === undefined
        ? loggingDefects(
          request,
          Effect.suspend(() => respond(trust === "anonymous" ? withoutCredentials(request) : request))
        )
        : Effect.succeed(rejection)
      return Effect.map(response, (response) =>
        HttpServerResponse.setHeaders(response, {
          ...corsHeaders(request, trust, pattern === path),
          ...response.body._tag === "Stream" ? STREAM_HEADERS : request.method === "GET" ? NO_CACHE_HEADERS : {}
        }))
    })

  return (method, pattern, respond) =>
    Effect.gen(function* () {
      yield* router.add(method, pattern, guardedHandler(pattern, respond))
      if (!methodsByPattern.has(pattern)) yield* router.add("OPTIONS", pattern, guardedHandler(pattern, respond))
      methodsByPattern.set(pattern, [...methodsByPattern.get(pattern) ?? ["OPTIONS"], method])
    })
})
