/** The checks that all routes of `Web.layer` share: the origin of the page, the method, and the encoding. */
import { Context, Effect, type Scope } from "effect"
import { Headers, HttpRouter, HttpServerError, HttpServerRequest, HttpServerResponse } from "effect/http"
import { exactMs } from "../../src/util/clocks.ts"
import { rareWarnings, warn } from "../../src/util/log.ts"
import { EXPOSED, type HttpRequest, type HttpResponse, isJson, refuse } from "./access.ts"
import { hideDottedI } from "./dottedI.ts"
import { credentialsIn, type PageTrust, parseOrigins, trustOf } from "./origins.ts"

/** Changes a request before any middleware sees it. */
export type RequestFilter = (request: HttpRequest) => HttpRequest

/** The filters of the server that builds the routes. `undefined`: it has none. */
export const CurrentFilters: Context.Reference<Set<RequestFilter> | undefined> = Context.Reference<
  Set<RequestFilter> | undefined
>("sworm/web/Filters", { defaultValue: () => undefined })

/** Adds a route behind the checks, and the route for its preflight requests. */
export type AddRoute = (
  method: "GET" | "POST",
  pattern: `/${string}`,
  respond: (request: HttpRequest) => Effect.Effect<HttpResponse, never, Scope.Scope | HttpRouter.RouteContext>
) => Effect.Effect<void>

type ResponseHeaders = Readonly<Record<string, string>>

/** States change, and `allow` decides for each request. */
const UNCACHED: ResponseHeaders = { "cache-control": "no-store" }

/** Headers of a streamed response, which nginx and caches would collect otherwise. */
const UNBUFFERED: ResponseHeaders = { ...UNCACHED, "x-accel-buffering": "no" }

/**
 * Headers that let a page of another origin read the response. The typed client always sends credentials, and browsers
 * refuse `*` then; an anonymous page's credentials are dropped here instead.
 */
const corsHeaders = (
  { headers: { origin } }: HttpRequest,
  trust: PageTrust,
  isTypedClient: boolean
): ResponseHeaders => {
  if (origin === undefined || trust === "own" || trust === "refused") return { vary: "origin" }
  const allowed: ResponseHeaders = trust === "listed" || isTypedClient
    ? { "access-control-allow-origin": origin, "access-control-allow-credentials": "true" }
    : { "access-control-allow-origin": "*" }
  return { vary: "origin", ...allowed, ...EXPOSED }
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
  request.modify({ headers: credentialsIn(request.headers).reduce(Headers.remove, request.headers) })

/** Whether a URL leads to a route, which may be below a prefix unless `isExact`. */
const leadsTo = (url: string, pattern: string, isExact = false): boolean => {
  const segmentsOf = (path: string) => path.toLowerCase().split("/").filter((segment) => segment !== "").reverse()
  const found = segmentsOf(url.split("?")[0]!)
  if (isExact && found.length !== segmentsOf(pattern).length) return false
  return segmentsOf(pattern).every((segment, at) => segment.startsWith(":") ? at < found.length : segment === found[at])
}

/** Whether the escapes of a URL are UTF-8. `URLSearchParams` turns others into U+FFFD. */
const isUtf8 = (url: string): boolean => {
  try {
    for (const escapes of url.match(/(%[\da-f]{2})+/gi) ?? []) decodeURIComponent(escapes)
    return true
  } catch {
    return false
  }
}

const isUnrouted = (error: unknown): error is HttpServerError.HttpServerError =>
  HttpServerError.isHttpServerError(error) && error.reason._tag === "RouteNotFound"

const refusedOrigin = (path: string, origin: string, host = ""): string =>
  `A page of "${origin}" was refused at ${path}, where the request came for the host "${host}". If the page is yours, add its ` +
  "origin to the option origins of Web.layer. If it is this server's, have the proxy pass the header Host on " +
  "(nginx: proxy_set_header Host $http_host)"

/** `path` is where the typed client connects, `entries` the option `origins`. */
export const makeGuard = Effect.fnUntraced(function* (
  path: string,
  entries: ReadonlyArray<string>
): Effect.fn.Return<AddRoute, never, HttpRouter.HttpRouter | Scope.Scope> {
  const router = yield* HttpRouter.HttpRouter
  const scope = yield* Effect.scope
  const run = Effect.runForkWith(yield* Effect.context<never>())
  const nowMs = yield* Effect.clockWith((clock) => Effect.succeed(exactMs(clock)))
  const warnRarely = rareWarnings(nowMs, (effect) => void run(Effect.forkIn(effect, scope, { startImmediately: true })))
  const origins = parseOrigins(entries)
  for (const [entry, why] of origins.unusable) {
    yield* warn(`The entry "${entry}" in the option origins of Web.layer at ${path} can never match: ${why}`)
  }

  /** The methods of each pattern. */
  const patterns = new Map<string, ReadonlyArray<string>>()
  // not by routes for the other methods: the program may have its own at these paths
  yield* router.addGlobalMiddleware((routed) =>
    Effect.catch(routed, (error) => {
      if (!isUnrouted(error)) return Effect.fail(error)
      const { method, url } = (error as HttpServerError.HttpServerError).request
      const allowed = new Set([...patterns].flatMap(([pattern, methods]) => leadsTo(url, pattern, true) ? methods : []))
      if (allowed.size === 0 || allowed.has(method)) return Effect.fail(error)
      const allow = [...allowed].sort().join(", ")
      return Effect.succeed(
        HttpServerResponse.setHeader(refuse(405, `use one of the methods ${allow}`), "allow", allow)
      )
    })
  )
  yield* router.addGlobalMiddleware((routed) =>
    Effect.flatMap(HttpServerRequest.HttpServerRequest, (request) => {
      const url = hideDottedI(request.url)
      const isAffected = url !== request.url && [...patterns].some(([pattern, methods]) =>
        pattern.includes(":") && methods.includes(request.method) && leadsTo(url, pattern)
      )
      if (!isAffected) return routed
      return Effect.provideService(routed, HttpServerRequest.HttpServerRequest, request.modify({ url }))
    })
  )
  const filters = yield* CurrentFilters
  // a login check in the server's middleware must not see the cookies of an anonymous page either
  const filter: RequestFilter = (request) =>
    trustOf(request.headers, origins) === "anonymous" && [...patterns.keys()].some((one) => leadsTo(request.url, one))
      ? withoutCredentials(request)
      : request
  if (filters !== undefined && origins.admitsAll) {
    yield* Effect.acquireRelease(
      Effect.sync(() => filters.add(filter)),
      () => Effect.sync(() => filters.delete(filter))
    )
  }

  const refusalOf = ({ headers, method, url }: HttpRequest, trust: PageTrust): HttpResponse | undefined => {
    // credentials that have passed the filter, as by a rewritten URL, may have satisfied a middleware
    const isUnfiltered = trust === "anonymous" && filters !== undefined && credentialsIn(headers).length > 0
    if (trust === "refused" || isUnfiltered) {
      // one kind for all origins, since strangers can make them up
      if (headers["origin"] !== undefined) warnRarely("origin", refusedOrigin(path, headers["origin"], headers["host"]))
      return refuse(403, "pages of this origin may not call: see the option origins of Web.layer")
    }
    if (!isUtf8(url)) return refuse(400, "the address has escapes that are not UTF-8")
    return method === "POST" && !isJson(headers) ? refuse(415, "send the content type application/json") : undefined
  }

  const guarded = (pattern: string, respond: Parameters<AddRoute>[2]) =>
    Effect.flatMap(HttpServerRequest.HttpServerRequest, (request) => {
      const trust = trustOf(request.headers, origins)
      const refusal = refusalOf(request, trust)
      // a preflight request is refused by the lack of headers
      const response = request.method === "OPTIONS"
        ? Effect.succeed(preflight(request))
        : refusal === undefined
        ? respond(trust === "anonymous" ? withoutCredentials(request) : request)
        : Effect.succeed(refusal)
      return Effect.map(response, (response) =>
        HttpServerResponse.setHeaders(response, {
          ...corsHeaders(request, trust, pattern === path),
          ...response.body._tag === "Stream" ? UNBUFFERED : request.method === "GET" ? UNCACHED : {}
        }))
    })

  return (method, pattern, respond) =>
    Effect.gen(function* () {
      yield* router.add(method, pattern, guarded(pattern, respond))
      if (!patterns.has(pattern)) yield* router.add("OPTIONS", pattern, guarded(pattern, respond))
      patterns.set(pattern, [...patterns.get(pattern) ?? ["OPTIONS"], method])
    })
})
