/** Which headers of HTTP requests processes get, and how requests are refused. */
import { type HttpServerRequest, HttpServerResponse } from "effect/http"

export type HttpRequest = HttpServerRequest.HttpServerRequest
export type HttpResponse = HttpServerResponse.HttpServerResponse
export type RequestHeaders = Readonly<Record<string, string | undefined>>

/** Headers of the connection and the body, which say nothing about the caller. */
const OMITTED =
  /^(?:accept(?:-.*)?|cache-control|connection|content-.*|keep-alive|pragma|sec-.*|te|transfer-encoding|upgrade.*)$/u

/** The headers that go to the middleware of a message and to `allow`. */
export const callerHeaders = (headers: RequestHeaders): Record<string, string> =>
  Object.fromEntries(
    Object.entries(headers).filter((entry): entry is [string, string] =>
      entry[1] !== undefined && !OMITTED.test(entry[0])
    )
  )

/** Whether the body is declared as JSON, which a page of another origin can't do without a preflight request. */
export const isJson = (headers: RequestHeaders): boolean =>
  (headers["content-type"] ?? "").split(";")[0]!.trim().toLowerCase() === "application/json"

/** Marks a refusal that was made before anything had begun, so that clients can tell it from the status of a proxy. */
export const NOT_BEGUN = { "sworm-refused": "not-begun" } as const

/** Lets pages of other origins read `NOT_BEGUN`. */
export const EXPOSED = { "access-control-expose-headers": "sworm-refused" } as const

/** Refuses a request before anything has begun. */
export const refuse = (status: number, error: string): HttpResponse =>
  HttpServerResponse.jsonUnsafe({ error }, { status, headers: NOT_BEGUN })

/** Refuses a request while no routes are served. Any page may read that, since it tells nothing else. */
export const notServing = ({ headers: { origin } }: HttpRequest): HttpResponse =>
  HttpServerResponse.empty({
    status: 503,
    headers: {
      ...NOT_BEGUN,
      ...origin === undefined
        ? {}
        : { ...EXPOSED, "access-control-allow-origin": origin, "access-control-allow-credentials": "true" },
      "cache-control": "no-store"
    }
  })
