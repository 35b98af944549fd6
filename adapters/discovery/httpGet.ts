/**
 * HTTP requests to services that know the nodes, such as Kubernetes and Consul. Honours `Retry-After` of overloaded
 * servers.
 */
import { Clock, Effect, Random, type Scope, Stream } from "effect"
import { steadyMs } from "../../src/util/clocks.ts"
import { fetchPastProxies, makeFetch } from "../internal/httpClient/fetch.ts"
import { describe, linesOf, textOf } from "../internal/httpClient/reading.ts"
import { SourceError } from "./Source.ts"

export interface GetRequest {
  /** Name of the source, for errors. */
  readonly source: string
  readonly url: URL
  readonly headers: Readonly<Record<string, string>>
  /** PEM: authorities that sign the server's certificate. Default: those that the runtime trusts. */
  readonly ca?: string | undefined
  /** Timeout until the response begins. */
  readonly waitMs?: number
}

export interface GetResponse {
  readonly status: number
  readonly headers: Headers
  readonly text: Effect.Effect<string, SourceError>
  readonly lines: Stream.Stream<string, SourceError>
}

const WAIT_MS = 4000
/** Maximum size of a response. */
const MAX_BYTES = 64 * 1024 * 1024

/** Statuses with which an overloaded server, such as Kubernetes' API server, sends `Retry-After` (RFC 9110, 10.2.3). */
const BUSY = [429, 503]
/** Longest time that a request waits for the end of `Retry-After`. A longer one makes it fail. */
const MAX_RETRY_WAIT_MS = 3000
const [MIN_PAUSE_MS, MAX_PAUSE_MS] = [500, 5 * 60_000]

/**
 * The pause that a server requests, in seconds or as a date. Jitter of up to a half is added, since the server told the
 * same to many clients.
 */
const retryAfterMs = ({ headers, status }: GetResponse): Effect.Effect<number | undefined> => {
  const after = headers.get("retry-after")
  if (after === null || !BUSY.includes(status)) return Effect.succeed(undefined)
  const ms = /^\d+$/.test(after) ? Number(after) * 1000 : Date.parse(after) - Date.parse(headers.get("date") ?? "")
  const pauseMs = Math.min(Math.max(ms || 0, MIN_PAUSE_MS), MAX_PAUSE_MS)
  return Effect.map(Random.next, (dice) => pauseMs * (1 + dice / 2))
}

/**
 * Creates a function that sends GET requests to one server, and respects its `Retry-After`. Connections end with the
 * scope.
 */
export const makeGet = (): (request: GetRequest) => Effect.Effect<GetResponse, SourceError, Scope.Scope> => {
  let pausedUntilMs = -Infinity
  return Effect.fnUntraced(function* (request) {
    const now = steadyMs(yield* Clock.Clock)
    const untilMs = now() + MAX_RETRY_WAIT_MS
    while (true) {
      if (pausedUntilMs > untilMs) {
        const detail = `${request.url.host} is overloaded, and asks to wait`
        return yield* new SourceError({ source: request.source, detail })
      }
      if (pausedUntilMs > now()) yield* Effect.sleep(pausedUntilMs - now())
      const response = yield* get(request)
      const pauseMs = yield* retryAfterMs(response)
      if (pauseMs === undefined) return response
      pausedUntilMs = now() + pauseMs
    }
  })
}

const get = (
  { ca, headers, source, url, waitMs = WAIT_MS }: GetRequest
): Effect.Effect<GetResponse, SourceError, Scope.Scope> =>
  Effect.gen(function* () {
    const fail = (detail: string) => new SourceError({ source, detail })
    const broken = (error: unknown) => fail(`${url.host}: ${describe(error).detail}`)
    const fetch = url.protocol === "https:" ? yield* makeFetch({ ca }) : fetchPastProxies
    const response = yield* Effect.tryPromise({
      try: (signal) => fetch(url, { headers, signal, redirect: "error" }),
      catch: broken
    }).pipe(Effect.timeoutOrElse({
      duration: waitMs,
      orElse: () => Effect.fail(fail(`${url.host} does not answer within ${waitMs} ms`))
    }))
    const bytes = Stream.fromReadableStream({
      evaluate: () => response.body ?? new Blob([]).stream(),
      onError: broken
    })
    const tooLarge = () => fail(`${url.host} answers with more than ${MAX_BYTES} bytes`)
    return {
      status: response.status,
      headers: response.headers,
      text: textOf(bytes, MAX_BYTES, tooLarge),
      lines: linesOf(bytes, MAX_BYTES, tooLarge)
    }
  })
