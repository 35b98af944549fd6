/**
 * The transport of the typed client over HTTP: one request of `fetch` for each call, for runtimes without `WebSocket`.
 *
 * An attempt counts as not begun only if no connection was made, or if the response has the header `REFUSED`. Proxies send
 * any status, 503 too, for requests that the server has executed.
 */
import { Clock, Effect } from "effect"
import { steadyMs } from "../../src/util/clocks.ts"
import { type EncodedExit, type FromServer, HEARTBEAT, HEARTBEAT_MS, REFUSED } from "./frames.ts"
import { isSpent, MAX_BREAKS, noAnswer, type RemoteRequest, type RemoteTransport, waitMs } from "./requests.ts"

/** Why an attempt had no final response. */
class LostAttempt {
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

/** How long a response may be silent: of a server that sends heartbeats, of an unknown one, and of one that sends none. */
const SILENT_MS = { beating: 3 * HEARTBEAT_MS, unknown: 60_000, quiet: 300_000 } as const
const PROBE_MS = 10_000

/** Whether `fetch` failed before it had a connection. Browsers don't tell, and Deno only in the text. */
const isDown = (error: unknown): boolean => {
  const { cause, code } = Object(error) as { readonly cause?: { readonly code?: string }; readonly code?: string }
  return ["ECONNREFUSED", "ConnectionRefused"].includes(cause?.code ?? code ?? "") || /\(Connect\)/.test(String(cause))
}

/**
 * Deno's `fetch` sends a request again if a reused connection breaks, also when the server has executed it. It can't do that
 * with a stream.
 */
const sentOnce = (body: string): RequestInit =>
  "Deno" in globalThis ? { body: new Blob([body]).stream(), duplex: "half" } as RequestInit : { body }

const refusalOf = ({ headers, redirected, status }: Response): LostAttempt =>
  new LostAttempt(
    `the server answered with the status ${status}`,
    // after a redirect the header is about another request
    redirected || headers.get(REFUSED.header) !== REFUSED.value,
    status < 500 && status !== 408 && status !== 429
  )

const parse = (line: string): Effect.Effect<FromServer, LostAttempt> =>
  Effect.try({
    try: () => Object(JSON.parse(line)) as FromServer,
    catch: () => new LostAttempt("the response is not one of Web.layer")
  })

export const makeHttpTransport = (url: string, connectMs: number): RemoteTransport => {
  /** The limit for the server that has responded last. */
  let usualMs: number = SILENT_MS.unknown

  const within = <A>(limitMs: number, step: () => Promise<A>, isBefore = (_: unknown) => false) =>
    Effect.timeoutOrElse(
      Effect.tryPromise({ try: step, catch: (error) => new LostAttempt(String(error), !isBefore(error)) }),
      { duration: limitMs, orElse: () => Effect.fail(new LostAttempt("the connection broke (it is silent)")) }
    )

  let probe: Promise<unknown> | undefined
  /** Fails when the server answers nothing at all. A server without heartbeats is silent during a slow call, too. */
  const frozen = Effect.forever(Effect.delay(
    within(PROBE_MS, () =>
      probe ??= fetch(url, { method: "OPTIONS", signal: AbortSignal.timeout(PROBE_MS) }).then(
        ({ body }) => body?.cancel(),
        // a refusal says nothing: a server that leaves still answers what it has begun
        (error) => error?.name === "TimeoutError" && Promise.reject("the connection broke (it is silent)")
      ).finally(() => probe = undefined)),
    HEARTBEAT_MS + 1000
  ))

  const exchange = Effect.fnUntraced(function* (request: RemoteRequest, signal: AbortSignal, onResponse: () => void) {
    const init = { method: "POST", headers: { "content-type": "application/json" }, credentials: "include" } as const
    // a millisecond for each character lets a large request pass a slow link
    const responded = within(usualMs + request.frame.length, () => {
      const sent = fetch(url, { ...init, signal, ...sentOnce(request.frame) })
      request.onQueued()
      return sent
    }, isDown)
    const response = yield* usualMs === SILENT_MS.beating
      ? responded
      : Effect.raceFirst(responded, Effect.delay(frozen, request.frame.length))
    if (!response.ok || response.body === null) return yield* Effect.fail(refusalOf(response))
    onResponse()
    const [reader, decoder] = [response.body.getReader(), new TextDecoder()]
    let limitMs: number | undefined
    let rest = ""
    let exit: EncodedExit | undefined
    // reads to the end, so that the connection serves the next request
    while (true) {
      const read = within(limitMs ?? usualMs, () => reader.read())
      const { value } = yield* exit === undefined ? read : Effect.orElseSucceed(read, () => ({ value: undefined }))
      if (value === undefined) return exit ?? (yield* Effect.fail(new LostAttempt("the response is incomplete")))
      const lines = decoder.decode(value, { stream: true }).split("\n")
      lines[0] = rest + lines[0]
      rest = lines.pop()!
      for (const line of lines) {
        limitMs ??= usualMs = line === HEARTBEAT ? SILENT_MS.beating : SILENT_MS.quiet
        const message = yield* parse(line)
        if (message._tag === "Exit") exit = message.exit
        if (message._tag !== "Chunk") continue
        request.isStreaming = true
        yield* request.onElements(message.values)
      }
    }
  })

  return Effect.fnUntraced(function* (request) {
    const nowMs = steadyMs(yield* Clock.Clock)
    let untilMs: number | undefined
    let breaks = 0
    const onResponse = (): void => {
      if (++breaks <= MAX_BREAKS) untilMs = undefined
    }
    for (let failures = 0;; failures++) {
      const aborting = new AbortController()
      const ended = yield* exchange(request, aborting.signal, onResponse).pipe(
        Effect.onError(() => Effect.sync(() => aborting.abort())),
        Effect.catch((error) => error instanceof LostAttempt ? Effect.succeed(error) : Effect.fail(error))
      )
      if (!(ended instanceof LostAttempt)) return ended
      request.mayHaveRun ||= ended.mayHaveRun
      const leftMs = (untilMs ??= nowMs() + connectMs) - nowMs()
      if (ended.isFinal || isSpent(request) || leftMs <= 0) return yield* noAnswer(request, ended.detail)
      yield* Effect.sleep(Math.min(leftMs, waitMs(failures)))
    }
  })
}
