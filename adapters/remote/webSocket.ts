/**
 * The transport of the typed client over a WebSocket. It is opened when a request waits, and again when it breaks:
 *
 * - A server that leaves answers what it has begun, and closes with `RESTARTING`. Other requests go to the next server.
 * - After any other break, requests that were sent fail with `mayHaveRun`, unless they may be executed twice.
 * - A connection on which nothing arrives for 15 to 20 seconds counts as broken.
 * - If no WebSocket opens, before and after the server has answered a plain request, all requests go over HTTP from then on.
 */
import { Cause, Clock, Effect, Latch, Queue, type Scope } from "effect"
import { steadyMs } from "../../src/util/clocks.ts"
import type { Unreachable } from "./errors.ts"
import { ACCEPT, type FromServer, HEARTBEAT, HEARTBEAT_MS, PART, type RequestId, RESTARTING } from "./frames.ts"
import { isSpent, MAX_BREAKS, noAnswer, type RemoteRequest, type RemoteTransport, waitMs } from "./requests.ts"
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

const MAX_PENDING = 10_000
/** Silence is counted in ticks of `HEARTBEAT_MS`, not read from a clock: a page that was suspended hasn't listened. */
const SILENT_TICKS = 4
const SILENT_TICKS_MAX = 64
const OPENING_TICKS = 2
/** Interval at which requests that wait for a connection are checked against `connectTimeout`. */
const EXPIRY_MS = 100

type SocketResponse = Extract<FromServer, { readonly _tag: "Exit" | "Chunk" }>

interface SocketRequest {
  readonly request: RemoteRequest
  /** Bounded by the protocol: the server waits for acknowledgements, except for pushed chunks, whose reader never waits. */
  readonly responses: Queue.Queue<SocketResponse, Unreachable>
  /** Since when it waits for a connection. */
  sinceMs: number
  breaks: number
}

/** Why a connection has ended. */
interface SocketEnd {
  readonly detail: string
  /** Whether the server has said that it has not begun the unanswered requests. */
  readonly isRestart?: boolean
  /** Whether a further attempt would fail as well. */
  readonly isFinal?: boolean
}

/** Whether `Web.layer` is there: it answers a request without an upgrade with 426. */
const isServed = (url: string): Effect.Effect<boolean> =>
  Effect.promise(() =>
    fetch(url, { credentials: "include", signal: AbortSignal.timeout(HEARTBEAT_MS) })
      .then(({ body, status }) => (body?.cancel(), status === 426), () => false)
  )

/** `httpUrl`: the address for HTTP, if the client may fall back on that. */
export const makeWebSocketTransport: (
  url: string,
  connectMs: number,
  open: (url: string) => WebSocketLike,
  httpUrl?: string
) => Effect.Effect<RemoteTransport, never, Scope.Scope> = Effect.fnUntraced(function* (url, connectMs, open, httpUrl) {
  let http: RemoteTransport | undefined
  const nowMs = steadyMs(yield* Clock.Clock)
  const absent = `no server accepts connections at ${url}: is that the path of Web.layer?`
  /** Invariant: while `socket` is set, all of these have been sent on it, in this order. */
  const pending = new Map<RequestId, SocketRequest>()
  /** Open while requests wait for a connection. */
  const wanted = Latch.makeUnsafe()
  let socket: WebSocketLike | undefined
  let silentTicks = 0
  let patience = SILENT_TICKS

  const update = (): void =>
    void (socket === undefined && pending.size > 0 ? wanted.openUnsafe() : wanted.closeUnsafe())

  const fail = ({ request, responses }: SocketRequest, detail: string): void => {
    pending.delete(request.id)
    Queue.failCauseUnsafe(responses, Cause.fail(noAnswer(request, detail)))
  }

  const receive = (data: string): void => {
    const response = JSON.parse(data) as FromServer
    if (response._tag === "Pong") silentTicks = 0
    // a later version of the server may send other kinds
    if (response._tag !== "Exit" && response._tag !== "Chunk") return
    silentTicks = 0
    const sent = pending.get(response.requestId)
    if (sent === undefined) return
    if (response._tag === "Exit") pending.delete(response.requestId)
    else sent.request.isStreaming = sent.request.mayHaveRun = true
    Queue.offerUnsafe(sent.responses, response)
  }

  const listen = (opened: WebSocketLike): Effect.Effect<SocketEnd> =>
    Effect.callback((resume) => {
      const end = (why: SocketEnd): void => resume(Effect.succeed(why))
      /** The beginning of a split message. `undefined` until a heartbeat shows that the server has read `ACCEPT`. */
      let parts: string | undefined
      opened.onopen = () => {
        socket = opened
        silentTicks = 0
        update()
        opened.send(ACCEPT)
        for (const { request } of pending.values()) opened.send(request.frame)
      }
      opened.onmessage = ({ data }: { readonly data: string }) => {
        try {
          if (data === HEARTBEAT) {
            parts ??= ""
            patience = SILENT_TICKS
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
      // a close event follows
      opened.onerror = () => {}
      opened.onclose = ({ code, reason }: { readonly code: number; readonly reason: string }) =>
        end({
          detail: socket === undefined ? absent : `the connection broke (${reason || code})`,
          isRestart: code === RESTARTING.code && reason === RESTARTING.reason
        })
    })

  /** Ends when the server is silent, or has not accepted the connection. */
  const silence: Effect.Effect<SocketEnd> = Effect.gen(function* () {
    silentTicks = 0
    for (let tick = 1; silentTicks < (socket === undefined ? OPENING_TICKS : patience); tick++) {
      // a server without heartbeats answers this; any server learns that the client is there, also behind a full downlink
      if (tick % 2 === 0) socket?.send('{"_tag":"Ping"}')
      yield* Effect.sleep(HEARTBEAT_MS)
      silentTicks++
    }
    if (socket === undefined) return { detail: absent }
    // a server that doesn't split messages may be sending a large one: the next attempt gets more time
    patience = Math.min(SILENT_TICKS_MAX, patience * 2)
    return { detail: "the connection broke (it is silent)" }
  })

  const connection: Effect.Effect<SocketEnd> = Effect.acquireUseRelease(
    // browsers throw for ws:// on a page from https://
    Effect.try({
      try: () => open(url),
      catch: (error) => ({ detail: `${url} can't be opened: ${error}`, isFinal: true })
    }),
    (opened) => Effect.raceFirst(listen(opened), silence),
    (opened) =>
      Effect.sync(() => {
        opened.onopen = opened.onmessage = opened.onclose = null
        opened.close()
      })
  ).pipe(Effect.catch(Effect.succeed))

  /** Keeps the requests that the next server can execute. */
  const settle = ({ detail, isFinal = false, isRestart = false }: SocketEnd): void => {
    const all = [...pending.values()]
    for (const sent of socket === undefined ? [] : all) {
      if (!isRestart) sent.request.mayHaveRun = true
      sent.sinceMs = nowMs()
      sent.breaks++
    }
    // before any caller goes on: it may send its next request at once
    socket = undefined
    for (const sent of all) if (isFinal || isSpent(sent.request) || sent.breaks > MAX_BREAKS) fail(sent, detail)
    update()
  }

  yield* Effect.forkScoped(Effect.gen(function* () {
    for (let failures = 0, wasServed = false;;) {
      yield* wanted.await
      const end = yield* connection
      if (socket !== undefined || end.isFinal) httpUrl = undefined
      if (httpUrl !== undefined && wasServed) {
        http = makeHttpTransport(httpUrl, connectMs)
        return settle({ ...end, isFinal: true })
      }
      wasServed = httpUrl !== undefined && (yield* isServed(httpUrl))
      failures = socket === undefined ? failures + 1 : 0
      settle(end)
      yield* Effect.sleep(waitMs(failures))
    }
  }))
  yield* Effect.forkScoped(Effect.gen(function* () {
    while (true) {
      yield* wanted.await
      yield* Effect.sleep(EXPIRY_MS)
      for (const sent of pending.values()) {
        if (socket === undefined && nowMs() - sent.sinceMs >= connectMs) fail(sent, absent)
      }
      update()
    }
  }))

  const exchange = Effect.fnUntraced(function* (request: RemoteRequest) {
    if (pending.size >= MAX_PENDING) return yield* noAnswer(request, `${MAX_PENDING} others wait already`)
    const responses = yield* Queue.unbounded<SocketResponse, Unreachable>()
    pending.set(request.id, { request, responses, sinceMs: nowMs(), breaks: 0 })
    socket?.send(request.frame)
    update()
    request.onQueued()
    while (true) {
      const response = yield* Queue.take(responses)
      if (response._tag === "Exit") return response.exit
      yield* request.onElements(response.values)
      if (pending.has(request.id) && !("pushed" in response)) socket?.send(`{"_tag":"Ack","requestId":${request.id}}`)
    }
  })

  return (request) =>
    http?.(request) ?? Effect.ensuring(
      Effect.catch(exchange(request), (error) => http?.(request) ?? Effect.fail(error)),
      Effect.sync(() => {
        if (pending.delete(request.id)) socket?.send(`{"_tag":"Interrupt","requestId":${request.id}}`)
      })
    )
})
