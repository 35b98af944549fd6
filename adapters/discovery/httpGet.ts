/**
 * Sends HTTP requests to services that list the nodes, such as Kubernetes and Consul, and honours the `Retry-After`
 * header of an overloaded server.
 */
import { Clock, Effect, Random, type Scope, Stream } from "effect"
import { monotonicMs } from "../../src/util/time/clocks.ts"
import { fetchPastProxies, makeFetch } from "../internal/httpClient/fetch.ts"
import { detailOf, linesOf, textOf } from "../internal/httpClient/responseBody.ts"
import { SourceError } from "./Source.ts"

export interface GetRequest {
  /** The name of the source, for error messages. */
  readonly source: string
  readonly url: URL
  readonly headers: Readonly<Record<string, string>>
  /**
   * The authorities that sign the server's certificate, in PEM format. Default: the authorities that the runtime
   * trusts.
   */
  readonly ca?: string | undefined
  /** How long to wait for the response to begin. */
  readonly waitMs?: number
}

export interface GetResponse {
  readonly status: number
  readonly headers: Headers
  readonly text: Effect.Effect<string, SourceError>
  readonly lines: Stream.Stream<string, SourceError>
}

const DEFAULT_TIMEOUT_MS = 4000
/** The maximum size of a response. */
const MAX_BYTES = 64 * 1024 * 1024

/**
 * The statuses with which an overloaded server, such as the Kubernetes API server, sends `Retry-After` (RFC 9110,
 * 10.2.3).
 */
const OVERLOAD_STATUSES = [429, 503]
/**
 * The longest time that a request waits because of `Retry-After`. If the server demands a longer pause, the request
 * fails.
 */
const MAX_RETRY_WAIT_MS = 3000
const [MIN_PAUSE_MS, MAX_PAUSE_MS] = [500, 5 * 60_000]

/**
 * Returns the pause that a server requests with `Retry-After`, which may be a number of seconds or a date. Jitter of up
 * to 50% is added, because many clients have received the same value.
 */
const retryAfterMs = ({ headers, status }: GetResponse): Effect.Effect<number | undefined> => {
  const retryAfter = headers.get("retry-after")
  if (retryAfter === null || !OVERLOAD_STATUSES.includes(status)) return Effect.succeed(undefined)
  const requestedMs = /^\d+$/.test(retryAfter)
    ? Number(retryAfter) * 1000
    : Date.parse(retryAfter) - Date.parse(headers.get("date") ?? "")
  const pauseMs = Math.min(Math.max(requestedMs || 0, MIN_PAUSE_MS), MAX_PAUSE_MS)
  return Effect.map(Random.next, (random) => pauseMs * (1 + random / 2))
}

/**
 * Creates a function that sends GET requests to one server, and respects the server's `Retry-After`. A request's
 * connection closes with its scope.
 */
export const makeGet = (): (request: GetRequest) => Effect.Effect<GetResponse, SourceError, Scope.Scope> => {
  let pausedUntilMs = -Infinity
  return Effect.fnUntraced(function* (request) {
    const now = monotonicMs(yield* Clock.Clock)
    const deadlineMs = now() + MAX_RETRY_WAIT_MS
    while (true) {
      if (pausedUntilMs > deadlineMs) {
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
  { ca, headers, source, url, waitMs = DEFAULT_TIMEOUT_MS }: GetRequest
): Effect.Effect<GetResponse, SourceError, Scope.Scope> =>
  Effect.gen(function* () {
    const sourceError = (detail: string) => new SourceError({ source, detail })
    const toNetworkError = (error: unknown) => sourceError(`${url.host}: ${detailOf(error)}`)
    const fetch = url.protocol === "https:" ? yield* makeFetch({ ca }) : fetchPastProxies
    const response = yield* Effect.tryPromise({
      try: (signal) => fetch(url, { headers, signal, redirect: "error" }),
      catch: toNetworkError
    }).pipe(Effect.timeoutOrElse({
      duration: waitMs,
      orElse: () => Effect.fail(sourceError(`${url.host} does not answer within ${waitMs} ms`))
    }))
    const bytes = Stream.fromReadableStream({
      evaluate: () => response.body ?? new Blob([]).stream(),
      onError: toNetworkError
    })
    const tooLargeError = () => sourceError(`${url.host} answers with more than ${MAX_BYTES} bytes`)
    return {
      status: response.status,
      headers: response.headers,
      text: textOf(bytes, MAX_BYTES, tooLargeError),
      lines: linesOf(bytes, MAX_BYTES, tooLargeError)
    }
  })
