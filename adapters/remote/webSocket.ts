/**
 * The WebSocket transport of the typed client. The socket is opened when a request needs it, and reopened when it
 * breaks:
 *
 * - A server that shuts down responds to the requests that it has begun, and closes with `RESTARTING`. The other
 *   requests are sent to the next server.
 * - After any other disconnection, requests that were sent fail with `mayHaveRun`, unless they are safe to retry.
 * - A connection on which nothing arrives for 15 to 20 seconds counts as broken.
 * - If the WebSocket fails to open both before and after the server has responded to a plain HTTP request, the client
 *   falls back to HTTP for good.
 */
import { Cause, Clock, Effect, Latch, Queue, type Scope } from "effect"
import { steadyMs } from "../../src/util/clocks.ts"
import type { Unreachable } from "./errors.ts"
import { ACCEPT, type FromServer, HEARTBEAT, HEARTBEAT_MS, PART, type RequestId, RESTARTING } from "./frames.ts"
import {
  isUnsafeToRetry,
  MAX_DISCONNECTIONS,
  noResponseError,
  type RemoteRequest,
  type RemoteTransport,
  retryDelayMs
} from "./requests.ts"
import { makeHttpTransport } from "./http.ts"

/** The parts of `WebSocket` that all runtimes and the package `ws` have. */
export interface WebSocketLike {
  readonly send: (data: string) => void
  readonly close: () => void
  onopen: ((event: never) => void) | null
  onmessage: ((event: never) => void) | null
  onclose: ((event: never) => void) | null
  onerror: ((event: never) => void) | null
}

const MAX_PENDING_REQUESTS = 10_000
/**
 * Silence is counted in ticks of `HEARTBEAT_MS` instead of being read from a clock, because a suspended page couldn't
 * have received anything.
 */
const SILENT_TICKS = 4
const SILENT_TICKS_MAX = 64
const OPENING_TICKS = 2
/** Interval at which requests that wait for a connection are checked against `connectTimeout`. */
const EXPIRY_CHECK_MS = 100

type SocketResponse = Extract<FromServer, { readonly _tag: "Exit" | "Chunk" }>

interface SocketRequest {
  readonly request: RemoteRequest
  /**
   * The responses that the request has not read yet. The queue stays short, because the server waits for an
   * acknowledgement of each chunk. The chunks that a room pushes aren't acknowledged, but they are always read
   * immediately.
   */
  readonly responses: Queue.Queue<SocketResponse, Unreachable>
  /** The time at which the request began to wait for a connection. */
  sinceMs: number
  breaks: number
}

/** Why a connection has ended. */
interface SocketEnd {
  readonly detail: string
  /** Whether the server has stated that the requests without a response have not begun. */
  readonly isRestart?: boolean
  /** Whether a further attempt would fail as well. */
  readonly isFinal?: boolean
}

/** Whether `Web.layer` serves this URL. That layer responds with status 426 to a `GET` request without an upgrade. */
const isServedByWebLayer = (url: string): Effect.Effect<boolean> =>
  Effect.promise(() =>
    fetch(url, { credentials: "include", signal: AbortSignal.timeout(HEARTBEAT_MS) })
      .then(({ body, status }) => (body?.cancel(), status === 426), () => false)
  )

/**
 * Creates the transport. `httpUrl` is the address of the HTTP fallback, or `undefined` if the client must not fall
 * back.
 */
export const makeWebSocketTransport: (
  url: string,
  connectMs: number,
  openSocket: (url: string) => WebSocketLike,
  httpUrl?: string
) => Effect.Effect<RemoteTransport, never, Scope.Scope> = Effect.fnUntraced(
  function* (url, connectMs, openSocket, httpUrl) {
    let httpFallback: RemoteTransport | undefined
    const nowMs = steadyMs(yield* Clock.Clock)
    const noServerDetail = `no server accepts connections at ${url}: is that the path of Web.layer?`
    /**
     * The requests without a final response. Invariant: while `socket` is set, all of them have been sent on it, in
     * order.
     */
    const pendingRequests = new Map<RequestId, SocketRequest>()
    /** This latch is open while requests wait for a connection. */
    const connectionNeededLatch = Latch.makeUnsafe()
    let socket: WebSocketLike | undefined
    let silentTicks = 0
    let silentTicksLimit = SILENT_TICKS

    const updateNeedsConnection = (): void =>
      void (socket === undefined && pendingRequests.size > 0
        ? connectionNeededLatch.openUnsafe()
        : connectionNeededLatch.closeUnsafe())

    const fail = ({ request, responses }: SocketRequest, detail: string): void => {
      pendingRequests.delete(request.id)
      Queue.failCauseUnsafe(responses, Cause.fail(noResponseError(request, detail)))
    }

    const receive = (data: string): void => {
      const response = JSON.parse(data) as FromServer
      if (response._tag === "Pong") silentTicks = 0
      // Other kinds of frames are ignored, because a later version of the server may send them.
      if (response._tag !== "Exit" && response._tag !== "Chunk") return
      silentTicks = 0
      const entry = pendingRequests.get(response.requestId)
      if (entry === undefined) return
      if (response._tag === "Exit") pendingRequests.delete(response.requestId)
      else entry.request.isStreaming = entry.request.mayHaveRun = true
      Queue.offerUnsafe(entry.responses, response)
    }

    const listen = (newSocket: WebSocketLike): Effect.Effect<SocketEnd> =>
      Effect.callback((resume) => {
        const end = (socketEnd: SocketEnd): void => resume(Effect.succeed(socketEnd))
        /**
         * The parts of a split message so far. It is `undefined` until a heartbeat shows that the server has read
         * `ACCEPT`.
         */
        let parts: string | undefined
        newSocket.onopen = () => {
          socket = newSocket
          silentTicks = 0
          updateNeedsConnection()
          newSocket.send(ACCEPT)
          for (const { request } of pendingRequests.values()) newSocket.send(request.frame)
        }
        newSocket.onmessage = ({ data }: { readonly data: string }) => {
          try {
            if (data === HEARTBEAT) {
              parts ??= ""
              silentTicksLimit = SILENT_TICKS
            } else if (parts === undefined || data[0] === "{") return receive(data)
            else if (data[0] === PART.first) parts = data.slice(1)
            else if (data[0] === PART.middle) parts += data.slice(1)
            else {
              receive(parts + data.slice(1))
              parts = ""
            }
            silentTicks = 0
          } catch {
            end({ detail: "the response is not one of Web.layer" })
          }
        }
        // Errors are ignored here, because a close event always follows.
        newSocket.onerror = () => {}
        newSocket.onclose = ({ code, reason }: { readonly code: number; readonly reason: string }) =>
          end({
            detail: socket === undefined ? noServerDetail : `the connection broke (${reason || code})`,
            isRestart: code === RESTARTING.code && reason === RESTARTING.reason
          })
      })

    /** Completes when the server has been silent for too long, or has not accepted the connection in time. */
    const awaitSilence: Effect.Effect<SocketEnd> = Effect.gen(function* () {
      silentTicks = 0
      for (let tick = 1; silentTicks < (socket === undefined ? OPENING_TICKS : silentTicksLimit); tick++) {
        // A server without heartbeats responds to this ping. The ping also shows every server that the client is alive,
        // even while the link to the client is congested.
        if (tick % 2 === 0) socket?.send('{"_tag":"Ping"}')
        yield* Effect.sleep(HEARTBEAT_MS)
        silentTicks++
      }
      if (socket === undefined) return { detail: noServerDetail }
      // The silence timeout is doubled for the next connection, because a server that doesn't split messages may have
      // been sending a large message.
      silentTicksLimit = Math.min(SILENT_TICKS_MAX, silentTicksLimit * 2)
      return { detail: "the connection broke (it is silent)" }
    })

    const runConnection: Effect.Effect<SocketEnd> = Effect.acquireUseRelease(
      // Opening can throw, as browsers do for a `ws://` URL on an `https://` page.
      Effect.try({
        try: () => openSocket(url),
        catch: (error) => ({ detail: `${url} can't be opened: ${error}`, isFinal: true })
      }),
      (newSocket) => Effect.raceFirst(listen(newSocket), awaitSilence),
      (newSocket) =>
        Effect.sync(() => {
          newSocket.onopen = newSocket.onmessage = newSocket.onclose = null
          newSocket.close()
        })
    ).pipe(Effect.catch(Effect.succeed))

    /** Fails the pending requests that can't be retried after a connection has ended. The other requests stay pending. */
    const onConnectionEnd = ({ detail, isFinal = false, isRestart = false }: SocketEnd): void => {
      const entries = [...pendingRequests.values()]
      for (const entry of socket === undefined ? [] : entries) {
        if (!isRestart) entry.request.mayHaveRun = true
        entry.sinceMs = nowMs()
        entry.breaks++
      }
      // The socket is cleared before any request fails, because the caller may send its next request immediately.
      socket = undefined
      for (const entry of entries) {
        if (isFinal || isUnsafeToRetry(entry.request) || entry.breaks > MAX_DISCONNECTIONS) fail(entry, detail)
      }
      updateNeedsConnection()
    }

    yield* Effect.forkScoped(Effect.gen(function* () {
      for (let failures = 0, wasServed = false;;) {
        yield* connectionNeededLatch.await
        const end = yield* runConnection
        if (socket !== undefined || end.isFinal) httpUrl = undefined
        if (httpUrl !== undefined && wasServed) {
          httpFallback = makeHttpTransport(httpUrl, connectMs)
          return onConnectionEnd({ ...end, isFinal: true })
        }
        wasServed = httpUrl !== undefined && (yield* isServedByWebLayer(httpUrl))
        failures = socket === undefined ? failures + 1 : 0
        onConnectionEnd(end)
        yield* Effect.sleep(retryDelayMs(failures))
      }
    }))
    yield* Effect.forkScoped(Effect.gen(function* () {
      while (true) {
        yield* connectionNeededLatch.await
        yield* Effect.sleep(EXPIRY_CHECK_MS)
        for (const entry of pendingRequests.values()) {
          if (socket === undefined && nowMs() - entry.sinceMs >= connectMs) fail(entry, noServerDetail)
        }
        updateNeedsConnection()
      }
    }))

    const sendAndAwaitResponse = Effect.fnUntraced(function* (request: RemoteRequest) {
      if (pendingRequests.size >= MAX_PENDING_REQUESTS) {
        return yield* noResponseError(request, `${MAX_PENDING_REQUESTS} others wait already`)
      }
      const responses = yield* Queue.unbounded<SocketResponse, Unreachable>()
      pendingRequests.set(request.id, { request, responses, sinceMs: nowMs(), breaks: 0 })
      socket?.send(request.frame)
      updateNeedsConnection()
      request.onQueued()
      while (true) {
        const response = yield* Queue.take(responses)
        if (response._tag === "Exit") {
          return response.exit
        }
        yield* request.onElements(response.values)
        if (pendingRequests.has(request.id) && !("pushed" in response)) {
          socket?.send(`{"_tag":"Ack","requestId":${request.id}}`)
        }
      }
    })

    return (request) =>
      httpFallback?.(request) ?? Effect.ensuring(
        Effect.catch(sendAndAwaitResponse(request), (error) => httpFallback?.(request) ?? Effect.fail(error)),
        Effect.sync(() => {
          if (pendingRequests.delete(request.id)) socket?.send(`{"_tag":"Interrupt","requestId":${request.id}}`)
        })
      )
  }
)
