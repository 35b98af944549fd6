/** Serves the HTTP endpoints, and checks who may use them. */
import { Context, Effect, Fiber, type Layer, type Redacted, Scope } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import type { Buffer } from "node:buffer"
import { createHash, timingSafeEqual } from "node:crypto"
import type { IncomingMessage } from "node:http"
import { InvalidInput, TransportError } from "../../src/SwormError.ts"
import { variable } from "../../src/util/environment.ts"
import { info, warn } from "../../src/util/log.ts"
import { isValidInHeader, tokenOf } from "../internal/httpClient/token.ts"
import { IDLE_MS, openServer } from "../internal/httpServer/server.ts"
import { formatAddress, isLoopback, parseAddress } from "../websocket/address.ts"

/** The options of `Observe.layer`. */
export interface ServeOptions {
  /**
   * The address to listen on, `host:port`; port 0 picks a free one. Default `127.0.0.1:4180`, or the address that
   * `sworm run` sets.
   */
  readonly listen?: string | undefined
  /**
   * A token that clients must send as `authorization: Bearer …`. Local clients need it too, because proxied requests
   * also appear to be local. Without a token, the server accepts only direct requests from this machine. `/live`,
   * `/started` and `/ready` never require the token. Default: none.
   */
  readonly token?: string | Redacted.Redacted | undefined
  /**
   * Whether operators may read, export, correct and reset stored states, and see workflows' values. Needs `token`.
   * Default `false`.
   */
  readonly states?: boolean | undefined
}

const MAX_CONNECTIONS = 256
const MAX_BODY_BYTES = 64 * 1024
/** Limit of a corrected state, which only a client with the token can send. */
const MAX_STATE_BYTES = 8 * 1024 * 1024
const REQUEST_MS = 10_000
/** Paths that need no token: the probes, and the page, which asks its user for the token. */
const PUBLIC_PATHS = new Set(["/live", "/started", "/ready", "/", "/page.css", "/page.js"])

const digest = (text: string): Buffer => createHash("sha256").update(text).digest()

type Headers = IncomingMessage["headers"]

type IncomingRequest = Pick<IncomingMessage, "headers" | "httpVersion" | "method" | "url"> & {
  readonly socket: Pick<IncomingMessage["socket"], "remoteAddress">
}

/**
 * The route and query of a request, without the prefix of a proxy: depending on the slashes in its configuration, nginx
 * forwards `/sworm/members` unchanged, as `/members` or as `//members`.
 */
const pathOf = (url = "/"): string => url.replace(/^[^?#]*[/\\]/, "/")

/**
 * Whether a POST request can't come from a page of another origin. Such a page can't send JSON without a preflight
 * request, which is rejected. Browsers also state the origin in `sec-fetch-site`, whatever a proxy does to `host`.
 */
const isAction = ({ "content-type": type = "", "sec-fetch-site": site = "none" }: Headers): boolean =>
  type.split(";")[0]!.trim() === "application/json" && (site === "same-origin" || site === "none")

const isSameOrigin = ({ host, origin }: Headers): boolean =>
  origin === undefined || (URL.canParse(origin) && new URL(origin).host === host)

const PROXY_HEADERS =
  /^(?:forwarded|via|x-forwarded(?:-.*)?|x-(?:real|client|cluster-client)-ip|true-client-ip|cf-connecting-ip)$/

/**
 * Whether a request came through a proxy. Nginx adds none of these headers by default, but before 1.29.7 it uses
 * HTTP/1.0.
 */
const isProxied = ({ headers, httpVersion }: IncomingRequest): boolean =>
  httpVersion === "1.0" || Object.keys(headers).some((name) => PROXY_HEADERS.test(name))

type Rejection = readonly [status: number, why: string]

/** Why a request without a token is rejected: it must come from this machine, and not from a page of another origin. */
const rejectionWithoutToken = (request: IncomingRequest): Rejection | undefined => {
  const { headers, method, socket } = request
  const from = socket.remoteAddress?.replace(/^::ffff:/, "") ?? ""
  if (!isLoopback(from)) return [403, "requests from other machines need a token: set the option token"]
  if (isProxied(request)) return [403, "requests through a proxy need a token: set the option token"]
  if (method === "POST" && !isSameOrigin(headers)) return [403, "the request comes from a page of another origin"]
  // guards against DNS rebinding: a web page may resolve its own host name to this machine
  const host = parseAddress(headers.host ?? "")
  return host instanceof TransportError || !isLoopback(host.host)
    ? [421, "use localhost as the host name, or set the option token"]
    : undefined
}

/** Why a request is rejected; `undefined` if it is accepted. */
export const rejection = (request: IncomingRequest, token: string | undefined): Rejection | undefined => {
  const { headers, method, url } = request
  const isQuestion = method === "GET" || method === "HEAD"
  if (!isQuestion && method !== "POST") return [405, "only GET and POST are supported"]
  const hasBody = Number(headers["content-length"] ?? 0) > 0 || headers["transfer-encoding"] !== undefined
  const maxBytes = token !== undefined && pathOf(url) === "/state" ? MAX_STATE_BYTES : MAX_BODY_BYTES
  if (isQuestion ? hasBody : !(Number(headers["content-length"]) <= maxBytes)) {
    return [413, `GET requests must have no body, and POST requests one of at most ${maxBytes} bytes`]
  }
  if (!isQuestion && !isAction(headers)) {
    return [403, "POST requests must be application/json, and not come from a page of another origin"]
  }
  if (PUBLIC_PATHS.has(pathOf(url).split("?")[0]!)) return undefined
  if (token === undefined) return rejectionWithoutToken(request)
  const shown = /^Bearer (.+)$/i.exec(headers.authorization ?? "")?.[1] ?? ""
  return timingSafeEqual(digest(shown), digest(token)) ? undefined : [401, "show the token: authorization: Bearer …"]
}

type EndpointRequest = HttpServerRequest.HttpServerRequest

/** Returns the response to a request that is rejected, and otherwise the request with its route. */
const screened = (
  request: EndpointRequest,
  token: string | undefined
): EndpointRequest | HttpServerResponse.HttpServerResponse => {
  const incoming = request.source as IncomingMessage
  const rejected = rejection(incoming, token)
  if (rejected === undefined) return request.modify({ url: pathOf(incoming.url) })
  const [status, why] = rejected
  const challenge = status === 401 ? { "www-authenticate": "Bearer" } : {}
  return HttpServerResponse.jsonUnsafe({ error: why }, { status, headers: { connection: "close", ...challenge } })
}

type EndpointRoutes = Layer.Layer<never, never, HttpRouter.HttpRouter>

const appOf = Effect.fnUntraced(function* (endpoints: EndpointRoutes) {
  const scope = yield* Effect.scope
  const route = yield* HttpRouter.toHttpEffect(endpoints)
  // an action is finished even if its client disconnects
  const act = Effect.interruptible(Effect.flatMap(Effect.forkIn(route, scope), Fiber.join))
  return HttpServerRequest.HttpServerRequest.pipe(
    Effect.flatMap(({ method }) => method === "POST" ? act : route),
    Effect.map(HttpServerResponse.setHeader("x-content-type-options", "nosniff"))
  )
})

/** Listens until the scope closes; returns the address. */
export const serve = Effect.fnUntraced(function* (
  endpoints: EndpointRoutes,
  { listen = variable("SWORM_SHOWN_AT") ?? "127.0.0.1:4180", states, token: given }: ServeOptions
): Effect.fn.Return<string, TransportError | InvalidInput, Scope.Scope> {
  const token = given === undefined ? undefined : tokenOf(given)
  const address = parseAddress(listen)
  if (address instanceof TransportError) return yield* address
  if (token === "") return yield* new InvalidInput({ what: "token", detail: "it is empty: leave it out, or give one" })
  if (states === true && token === undefined) {
    return yield* new InvalidInput({ what: "option states", detail: "states are private: give the option token, too" })
  }
  if (token !== undefined && !isValidInHeader(token)) {
    yield* warn(
      "The token of this node does not fit into a header, so no request can match it: use one line of letters and digits"
    )
  }
  // the endpoints share neither the program's router nor its tracer, which would get a span for each probe
  const isolated = Effect.setContext(Context.make(Scope.Scope, yield* Effect.scope))
  const app = yield* isolated(appOf(endpoints))
  const { port, server } = yield* openServer({
    address,
    maxConnections: MAX_CONNECTIONS,
    idleMs: IDLE_MS,
    receiveMs: { head: REQUEST_MS, all: REQUEST_MS },
    screen: (request) => screened(request, token)
  })
  yield* isolated(server.serve(app))
  const at = formatAddress({ host: address.host, port })
  yield* info(`Look at the cluster at http://${at}`)
  return at
})
