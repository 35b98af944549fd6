/**
 * The WebSocket transport of the typed client. The socket is opened when a request needs it, and reopened when it
 * breaks:
 *
 * - A server that shuts down responds to the requests that it has begun, and closes with `RESTARTING`. The other
 *   requests are sent to the next server.
 * - After any other disconnection, requests that were sent fail with `mayHaveRun`, unless they are safe to retry.
 * - A connection on which nothing arrives for 15 to 20 seconds counts as broken.
 * - If no WebSocket has ever opened although the server responds to plain HTTP, the client falls back to HTTP for good.
 */
import { Cause, Effect, Latch, Queue } from "effect"
import type { ClientChannel, HandshakeListener } from "./channels.ts"
import type { Unreachable } from "./errors.ts"
import {
  type FromServer,
  HEARTBEAT,
  HEARTBEAT_MS,
  PART,
  type RequestId,
  RESTARTING,
  type RpcResponse
} from "./frames.ts"
import {
  isUnsafeToRetry,
  MAX_DISCONNECTIONS,
  noResponseError,
  type RemoteRequest,
  retryDelayMs,
  STABLE_MS
} from "./requests.ts"
import { describeResponse } from "./http.ts"
import type { ClientPlatform } from "./platform.ts"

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
const OPENING_TICKS = 2
/** After this time, the client checks whether the server ignores its handshake. */
const SLOW_OPENING_MS = 1000
/** Interval at which requests that wait for a connection are checked against `connectTimeout`. */
const EXPIRY_CHECK_MS = 100

interface SocketRequest {
  readonly request: RemoteRequest
  /**
   * The responses that the request has not read yet. The queue stays short, because the server waits for an
   * acknowledgement of each chunk. The chunks that a room pushes aren't acknowledged, but they are always read
   * immediately.
   */
  readonly responses: Queue.Queue<RpcResponse, Unreachable>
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

/** The settings that the successive WebSocket channels of a client share. */
export interface ClientSocketSettings {
  readonly url: string
  readonly connectMs: number
  readonly nowMs: () => number
  readonly platform: ClientPlatform
  readonly openSocket: (url: string) => WebSocketLike
  readonly makeHttpChannel: () => ClientChannel
  /** The address of the HTTP fallback. It is `undefined` if the client must not fall back, as after a socket has opened. */
  fallbackUrl: string | undefined
}

export const makeWebSocketChannel = (settings: ClientSocketSettings, handshakes: HandshakeListener): ClientChannel => {
  const { connectMs, nowMs, openSocket, platform, url } = settings
  /** The channel that has taken over the requests, because this channel has never got a socket. */
  let fallback: ClientChannel | undefined
  const defaultDetail = `no server accepts connections at ${url}: is that the path of Web.layer?`
  /** Why there is no socket. */
  let noServerDetail = defaultDetail
  /**
   * The requests without a final response. Invariant: while `socket` is set, all of them have been sent on it, in
   * order.
   */
  const pendingRequests = new Map<RequestId, SocketRequest>()
  /** This latch is open while requests wait for a connection. */
  const connectionNeededLatch = Latch.makeUnsafe()
  let socket: WebSocketLike | undefined
  let handshakeAtMs: number | undefined
  let silentTicks = 0

  const updateNeedsConnection = (): void =>
    void (socket === undefined && pendingRequests.size > 0
      ? connectionNeededLatch.openUnsafe()
      : connectionNeededLatch.closeUnsafe())

  const fail = ({ request, responses }: SocketRequest, detail: string): void => {
    pendingRequests.delete(request.id)
    Queue.failCauseUnsafe(responses, Cause.fail(noResponseError(request, detail)))
  }

  const write = (request: RemoteRequest): void => {
    if (socket === undefined) return
    request.isInFlight = true
    if (request.subscription !== undefined && platform.isPage()) request.subscription.cookiesAtMs = handshakeAtMs
    socket.send(request.frame)
  }

  const receive = (data: string): void => {
    const response = JSON.parse(data) as FromServer
    // A pong only ends a silence. A later version of the server may send further kinds of frames.
    if (response._tag !== "Exit" && response._tag !== "Chunk") return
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
       * The parts of a split message so far. It is `undefined` until the first heartbeat, so that another program's
       * text isn't mistaken for a part.
       */
      let parts: string | undefined
      newSocket.onopen = () => {
        socket = newSocket
        settings.fallbackUrl = undefined
        noServerDetail = defaultDetail
        silentTicks = 0
        updateNeedsConnection()
        for (const { request } of pendingRequests.values()) write(request)
        handshakes.onOpen()
      }
      newSocket.onmessage = ({ data }: { readonly data: string }) => {
        try {
          silentTicks = 0
          if (data === HEARTBEAT) parts ??= ""
          else if (parts === undefined || data[0] === "{") receive(data)
          else if (data[0] === PART.first) parts = data.slice(1)
          else if (data[0] === PART.middle) parts += data.slice(1)
          else {
            receive(parts + data.slice(1))
            parts = ""
          }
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
    for (let tick = 1; silentTicks < (socket === undefined ? OPENING_TICKS : SILENT_TICKS); tick++) {
      // The ping shows the server that the client is alive, even while the link to the client is congested.
      if (tick % 2 === 0) socket?.send('{"_tag":"Ping"}')
      yield* Effect.sleep(HEARTBEAT_MS)
      silentTicks++
    }
    return { detail: socket === undefined ? noServerDetail : "the connection broke (it is silent)" }
  })

  /**
   * Whether the client may fall back to HTTP, because `Web.layer` responds with status 426 to a `GET` request without an
   * upgrade. Another error response explains why no socket opens, which a failed handshake doesn't reveal.
   */
  const canFallBack: Effect.Effect<boolean> = Effect.gen(function* () {
    const { fallbackUrl } = settings
    if (fallbackUrl === undefined) return false
    const init = { credentials: "include", signal: AbortSignal.timeout(HEARTBEAT_MS) } as const
    const response = yield* Effect.promise(() => platform.fetch(fallbackUrl, init).catch(() => undefined))
    if (response === undefined) return false
    const detail = yield* describeResponse(response)
    noServerDetail = response.ok || response.status === 404 ? defaultDetail : detail
    return response.status === 426
  })

  /** Whether the server has responded to HTTP before the current handshake has failed. */
  let isServedOverHttp = false
  /** The number of handshakes that have failed since the last socket. */
  let failures = 0

  /**
   * Completes if a handshake takes much longer than an HTTP request, as in a server that ignores unknown upgrades. That
   * proves nothing after a failed handshake in a page, because browsers delay the next one.
   */
  const awaitIgnored: Effect.Effect<SocketEnd> = Effect.gen(function* () {
    if (settings.fallbackUrl === undefined || failures > 0 && platform.isPage()) return yield* Effect.never
    yield* Effect.sleep(SLOW_OPENING_MS)
    const probedAtMs = nowMs()
    if (!(yield* canFallBack)) return yield* Effect.never
    yield* Effect.sleep(2 * SLOW_OPENING_MS + 4 * (nowMs() - probedAtMs))
    isServedOverHttp = true
    return socket === undefined ? { detail: noServerDetail } : yield* Effect.never
  })

  const runConnection: Effect.Effect<SocketEnd> = Effect.acquireUseRelease(
    // Opening can throw, as browsers do for a `ws://` URL on an `https://` page.
    Effect.try({
      try: () => openSocket(url),
      catch: (error) => ({ detail: `${url} can't be opened: ${error}`, isFinal: true })
    }),
    (newSocket) => Effect.raceAllFirst([listen(newSocket), awaitSilence, awaitIgnored]),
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
      entry.request.isInFlight = false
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

  const keepConnected = Effect.gen(function* () {
    /** The number of consecutive sockets that have closed soon after they opened. */
    let shortLives = 0
    while (true) {
      yield* connectionNeededLatch.await
      const beganAtMs = handshakeAtMs = nowMs()
      const end = yield* runConnection
      handshakeAtMs = undefined
      fallback = handshakes.fallbackAfter(beganAtMs)
      if (fallback !== undefined) return onConnectionEnd({ ...end, isFinal: true })
      if (end.isFinal) settings.fallbackUrl = undefined
      if (settings.fallbackUrl !== undefined && isServedOverHttp) {
        fallback = settings.makeHttpChannel()
        onConnectionEnd({ ...end, isFinal: true })
        return yield* fallback.run
      }
      isServedOverHttp = yield* canFallBack
      failures = socket === undefined ? failures + 1 : 0
      if (socket !== undefined) shortLives = nowMs() - beganAtMs < STABLE_MS ? shortLives + 1 : 0
      onConnectionEnd(end)
      yield* Effect.sleep(retryDelayMs(Math.max(failures, shortLives - 1)))
    }
  })

  const expireRequests = Effect.gen(function* () {
    while (true) {
      yield* connectionNeededLatch.await
      yield* Effect.sleep(EXPIRY_CHECK_MS)
      for (const entry of pendingRequests.values()) {
        if (socket === undefined && nowMs() - entry.sinceMs >= connectMs) fail(entry, noServerDetail)
      }
      updateNeedsConnection()
    }
  })

  const sendAndAwaitResponse = Effect.fnUntraced(function* (request: RemoteRequest) {
    if (pendingRequests.size >= MAX_PENDING_REQUESTS) {
      return yield* noResponseError(request, `${MAX_PENDING_REQUESTS} others wait already`)
    }
    const responses = yield* Queue.unbounded<RpcResponse, Unreachable>()
    pendingRequests.set(request.id, { request, responses, sinceMs: nowMs(), breaks: 0 })
    write(request)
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

  return {
    send: (request) =>
      fallback?.send(request) ?? Effect.ensuring(
        Effect.catch(sendAndAwaitResponse(request), (error) => fallback?.send(request) ?? Effect.fail(error)),
        Effect.sync(() => {
          if (pendingRequests.delete(request.id)) socket?.send(`{"_tag":"Interrupt","requestId":${request.id}}`)
        })
      ),
    run: Effect.raceFirst(keepConnected, expireRequests),
    handshakeAtMs: () => handshakeAtMs,
    standInFor: (beganAtMs) => void (handshakeAtMs = Math.max(handshakeAtMs!, beganAtMs))
  }
}
