/** Selects the HTTP headers that processes receive, and builds the responses that reject a request. */
import type { Stream } from "effect"
import { Headers, HttpBody, type HttpServerRequest, HttpServerResponse } from "effect/http"
import { KNOWS_USER_PARAMETER } from "../remote/frames.ts"

/** A request to the web server. */
export type HttpRequest = HttpServerRequest.HttpServerRequest
/** A response of the web server. */
export type HttpResponse = HttpServerResponse.HttpServerResponse
/** The headers of a request, by lower-case name. */
export type RequestHeaders = Readonly<Record<string, string | undefined>>

/** Headers of the connection and the body, which say nothing about the caller. */
const TRANSPORT_HEADERS =
  /^(?:accept(?:-.*)?|cache-control|connection|content-.*|keep-alive|pragma|sec-.*|te|transfer-encoding|upgrade.*)$/u

/** Returns the headers that are passed to the middleware of a message and to `allow`. */
export const callerHeaders = (headers: RequestHeaders): Record<string, string> =>
  Object.fromEntries(
    Object.entries(headers).filter((entry): entry is [string, string] =>
      entry[1] !== undefined && !TRANSPORT_HEADERS.test(entry[0])
    )
  )

/** The header that takes the place of the ignored cookies of a WebSocket, so that a denial can name its likely cause. */
export const IGNORED_COOKIES_HEADER = "sworm-ignored-cookies"

/**
 * Whether a request opens a WebSocket with cookies that must not count. A socket keeps the cookies of its handshake after the
 * next user has logged in, so they count only if the client follows its user.
 */
export const hasUnfollowedCookies = ({ headers, method, url }: HttpRequest): boolean =>
  method === "GET" && headers["cookie"] !== undefined && headers["upgrade"] !== undefined &&
  !new URLSearchParams(url.slice(url.indexOf("?") + 1)).has(KNOWS_USER_PARAMETER)

export const withCookiesIgnored = (request: HttpRequest): HttpRequest =>
  request.modify({ headers: Headers.set(Headers.remove(request.headers, "cookie"), IGNORED_COOKIES_HEADER, "true") })

/** Whether the body is declared as JSON, which a page of another origin can't do without a preflight request. */
export const isJson = (headers: RequestHeaders): boolean =>
  (headers["content-type"] ?? "").split(";")[0]!.trim().toLowerCase() === "application/json"

/**
 * The header that marks a request as rejected before it began. It lets clients distinguish Sworm's rejections from a
 * proxy's errors.
 */
export const NOT_BEGUN_HEADERS = { "sworm-refused": "not-begun" } as const

/** Lets pages of other origins read `NOT_BEGUN_HEADERS`. */
export const CORS_EXPOSE_HEADERS = { "access-control-expose-headers": "sworm-refused" } as const

/** Returns the response for a request that is rejected before it has begun. */
export const rejectionResponse = (status: number, error: string): HttpResponse =>
  HttpServerResponse.jsonUnsafe({ error }, { status, headers: NOT_BEGUN_HEADERS })

/** Explains why a fetch handler can't read the body of a `Request`. */
export const USED_BODY: string = "your framework has already read the body of the request: turn off its parser for " +
  `Sworm's routes, as with { parse: "none" } in Elysia, or let it read request.clone()`

/**
 * Returns the response for a request that arrives while no routes are served. Pages of any origin may read it, because
 * it reveals nothing else.
 */
export const notServingResponse = ({ headers: { origin } }: HttpRequest): HttpResponse =>
  HttpServerResponse.empty({
    status: 503,
    headers: {
      ...NOT_BEGUN_HEADERS,
      ...origin === undefined
        ? {}
        : { ...CORS_EXPOSE_HEADERS, "access-control-allow-origin": origin, "access-control-allow-credentials": "true" },
      "cache-control": "no-store"
    }
  })

type BodyChunks = Stream.Stream<Uint8Array, unknown>

/** Changes the body of a response if that body is a stream. */
export const mapStreamedBody = (response: HttpResponse, change: (chunks: BodyChunks) => BodyChunks): HttpResponse => {
  const { body, headers } = response
  if (body._tag !== "Stream") return response
  const changedBody = HttpBody.stream(change(body.stream), body.contentType, body.contentLength)
  // `setBody` resets the type and the length, which a route may have set as headers.
  return HttpServerResponse.setHeaders(HttpServerResponse.setBody(response, changedBody), headers)
}
