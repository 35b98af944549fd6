/**
 * The HTTP transport of the typed client, for runtimes without `WebSocket`. Each call is one `fetch` request.
 *
 * An attempt is known not to have begun only if no connection was made, or if the response has the header `NOT_BEGUN_MARK`.
 * The status proves nothing, because proxies send any status, including 503, for requests that the server has executed.
 */
import { Clock, Effect } from "effect"
import { steadyMs } from "../../src/util/clocks.ts"
import { type EncodedExit, type FromServer, HEARTBEAT, HEARTBEAT_MS, NOT_BEGUN_MARK } from "./frames.ts"
import {
  isUnsafeToRetry,
  MAX_DISCONNECTIONS,
  noResponseError,
  type RemoteRequest,
  type RemoteTransport,
  retryDelayMs
} from "./requests.ts"

/** An attempt that ended without a final response. */
class FailedHttpAttempt {
  readonly detail: string
  readonly mayHaveRun: boolean
  /** Whether a further attempt would fail as well. */
  readonly isFinal: boolean

  constructor(detail: string, mayHaveRun = true, isFinal = false) {
    this.detail = detail
    this.mayHaveRun = mayHaveRun
    this.isFinal = isFinal
  }
}

/**
 * How long a response may stay silent before the connection counts as broken. The limit depends on whether the server
 * sends heartbeats (`beating`), sends none (`quiet`), or has not responded yet (`unknown`).
 */
const SILENCE_TIMEOUT_MS = { beating: 3 * HEARTBEAT_MS, unknown: 60_000, quiet: 300_000 } as const
const PROBE_TIMEOUT_MS = 10_000

/**
 * Whether `fetch` failed before it had a connection. Browsers don't report this, and Deno reports it only in the
 * error's text.
 */
const isConnectError = (error: unknown): boolean => {
  const { cause, code } = Object(error) as { readonly cause?: { readonly code?: string }; readonly code?: string }
  return ["ECONNREFUSED", "ConnectionRefused"].includes(cause?.code ?? code ?? "") || /\(Connect\)/.test(String(cause))
}

/**
 * Returns a request body that `fetch` sends only once. If a reused connection breaks, Deno's `fetch` resends the
 * request even if the server has executed it, but it can't resend a stream.
 */
const unrepeatableBody = (body: string): RequestInit =>
  "Deno" in globalThis ? { body: new Blob([body]).stream(), duplex: "half" } as RequestInit : { body }

const failureOfStatus = ({ headers, redirected, status }: Response): FailedHttpAttempt =>
  new FailedHttpAttempt(
    `the server answered with the status ${status}`,
    // The request counts as not begun only if the response has Sworm's header and was not redirected. After a redirect,
    // the header describes another request, and the first request may have run.
    redirected || headers.get(NOT_BEGUN_MARK.header) !== NOT_BEGUN_MARK.value,
    status < 500 && status !== 408 && status !== 429
  )

const parseLine = (line: string): Effect.Effect<FromServer, FailedHttpAttempt> =>
  Effect.try({
    try: () => Object(JSON.parse(line)) as FromServer,
    catch: () => new FailedHttpAttempt("the response is not one of Web.layer")
  })

/** Creates the transport. A request is retried for up to `connectMs`, as long as retrying is safe. */
export const makeHttpTransport = (url: string, connectMs: number): RemoteTransport => {
  /** The current silence timeout, which depends on whether the server's last response had heartbeats. */
  let silenceTimeoutMs: number = SILENCE_TIMEOUT_MS.unknown

  const withTimeout = <A>(limitMs: number, step: () => Promise<A>, hasNotBegun = (_: unknown) => false) =>
    Effect.timeoutOrElse(
      Effect.tryPromise({ try: step, catch: (error) => new FailedHttpAttempt(String(error), !hasNotBegun(error)) }),
      { duration: limitMs, orElse: () => Effect.fail(new FailedHttpAttempt("the connection broke (it is silent)")) }
    )

  let probe: Promise<unknown> | undefined
  /**
   * Probes the server regularly, and fails if the probe gets no response. The silence of a call proves nothing, because
   * a server without heartbeats is also silent during a slow call.
   */
  const failWhenUnresponsive = Effect.forever(Effect.delay(
    withTimeout(
      PROBE_TIMEOUT_MS,
      () =>
        probe ??= fetch(url, { method: "OPTIONS", signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) }).then(
          ({ body }) => body?.cancel(),
          // The probe fails only if it times out. Other errors are ignored, because a server that shuts down rejects
          // new connections but still finishes its requests.
          (error) => error?.name === "TimeoutError" && Promise.reject("the connection broke (it is silent)")
        ).finally(() => probe = undefined)
    ),
    HEARTBEAT_MS + 1000
  ))

  const attempt = Effect.fnUntraced(function* (request: RemoteRequest, signal: AbortSignal, onResponse: () => void) {
    const init = { method: "POST", headers: { "content-type": "application/json" }, credentials: "include" } as const
    // An extra millisecond for each character gives a large request time to cross a slow link.
    const awaitResponse = withTimeout(silenceTimeoutMs + request.frame.length, () => {
      const pendingResponse = fetch(url, { ...init, signal, ...unrepeatableBody(request.frame) })
      request.onQueued()
      return pendingResponse
    }, isConnectError)
    const response = yield* silenceTimeoutMs === SILENCE_TIMEOUT_MS.beating
      ? awaitResponse
      : Effect.raceFirst(awaitResponse, Effect.delay(failWhenUnresponsive, request.frame.length))
    if (!response.ok || response.body === null) return yield* Effect.fail(failureOfStatus(response))
    onResponse()
    const [reader, decoder] = [response.body.getReader(), new TextDecoder()]
    let limitMs: number | undefined
    let partialLine = ""
    let exit: EncodedExit | undefined
    // The body is read to its end, so that the connection can be reused for the next request.
    while (true) {
      const read = withTimeout(limitMs ?? silenceTimeoutMs, () => reader.read())
      const { value } = yield* exit === undefined ? read : Effect.orElseSucceed(read, () => ({ value: undefined }))
      if (value === undefined) return exit ?? (yield* Effect.fail(new FailedHttpAttempt("the response is incomplete")))
      const lines = decoder.decode(value, { stream: true }).split("\n")
      lines[0] = partialLine + lines[0]
      partialLine = lines.pop()!
      for (const line of lines) {
        limitMs ??= silenceTimeoutMs = line === HEARTBEAT ? SILENCE_TIMEOUT_MS.beating : SILENCE_TIMEOUT_MS.quiet
        const message = yield* parseLine(line)
        if (message._tag === "Exit") exit = message.exit
        if (message._tag !== "Chunk") continue
        request.isStreaming = true
        yield* request.onElements(message.values)
      }
    }
  })

  return Effect.fnUntraced(function* (request) {
    const nowMs = steadyMs(yield* Clock.Clock)
    let deadlineMs: number | undefined
    let responseCount = 0
    const onResponse = (): void => {
      if (++responseCount <= MAX_DISCONNECTIONS) deadlineMs = undefined
    }
    for (let failures = 0;; failures++) {
      const abortController = new AbortController()
      const outcome = yield* attempt(request, abortController.signal, onResponse).pipe(
        Effect.onError(() => Effect.sync(() => abortController.abort())),
        Effect.catch((error) => error instanceof FailedHttpAttempt ? Effect.succeed(error) : Effect.fail(error))
      )
      if (!(outcome instanceof FailedHttpAttempt)) return outcome
      request.mayHaveRun ||= outcome.mayHaveRun
      const remainingMs = (deadlineMs ??= nowMs() + connectMs) - nowMs()
      if (outcome.isFinal || isUnsafeToRetry(request) || remainingMs <= 0) {
        return yield* noResponseError(request, outcome.detail)
      }
      yield* Effect.sleep(Math.min(remainingMs, retryDelayMs(failures)))
    }
  })
}
