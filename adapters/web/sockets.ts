/** WebSockets of the web server, as sockets of effect. */
import { Cause, Context, Effect, Exit, Scope } from "effect"
import { Socket } from "effect/socket"
import type { Socket as NetSocket } from "node:net"
import { nextTick } from "node:process"
import type { Duplex } from "node:stream"
import { type WebSocket, WebSocketServer } from "ws"
import type { UpgradeRequest, WebSocketAcceptor } from "../internal/httpServer/upgrades.ts"
import { SilenceWatch } from "./silence.ts"

const MAX_MESSAGE_BYTES = 1024 * 1024

/** The size of the messages that a route takes. It raises the server's default limit for the route's WebSockets. */
export const NeededMessageBytes: Context.Reference<number> = Context.Reference<number>(
  "sworm/web/NeededMessageBytes",
  { defaultValue: () => 0 }
)

/** `ws` closes a socket after an error, and the socket's reader reports that. */
const ignoreError = (): void => {}

const handshake = (
  server: WebSocketServer,
  silence: SilenceWatch,
  { head, incoming, onOpen, stream }: UpgradeRequest
): Effect.Effect<WebSocket, Socket.SocketError> =>
  Effect.callback((resume) => {
    const fail = (): void => {
      const cause = new Error("The connection has closed before the upgrade")
      resume(Effect.fail(new Socket.SocketError({ reason: new Socket.SocketOpenError({ kind: "Unknown", cause }) })))
    }
    if (stream.destroyed) return fail()
    // `ws` answers a request that is no valid upgrade itself
    stream.once("close", fail)
    server.handleUpgrade(incoming, stream, head as Buffer, (socket) => {
      stream.off("close", fail)
      onOpen()
      socket.on("error", ignoreError)
      silence.add(socket, stream as NetSocket)
      resume(Effect.succeed(socket))
    })
  })

/** Lets all messages of this tick share one system call. */
const gather = (stream: Duplex): void => {
  if (stream.writableCorked > 0) return
  stream.cork()
  nextTick(() => stream.uncork())
}

/** Returns once the data has left, so that a client that never reads holds up only itself. */
const sendAndWait = (
  socket: WebSocket,
  stream: Duplex,
  data: string | Uint8Array | Socket.CloseEvent
): Effect.Effect<void, Socket.SocketError> =>
  Effect.callback((resume) => {
    const done = (cause?: unknown): void =>
      resume(
        cause == null
          ? Effect.void
          : Effect.fail(new Socket.SocketError({ reason: new Socket.SocketWriteError({ cause }) }))
      )
    try {
      if (!Socket.isCloseEvent(data)) {
        gather(stream)
        return socket.send(data, done)
      }
      // The server may cut the connection after this close, so messages that nobody has awaited must leave first.
      // Only a write reports when it has left, and the client's code never sees a ping.
      const hasUnsent = socket.readyState === socket.OPEN && socket.bufferedAmount > 0
      if (hasUnsent) socket.ping("", false, done)
      socket.close(data.code, data.reason)
      if (!hasUnsent) done()
    } catch (cause) {
      done(cause)
    }
  })

/** The size of a socket's buffer up to which writers don't wait. A string counts by its length, and may have three times the bytes. */
const MAX_UNAWAITED = 16 * 1024

/** Sends a small text without suspending the fiber, since a suspension costs a tenth of a call on Deno. */
const send: typeof sendAndWait = (socket, stream, data) =>
  Effect.suspend(() => {
    const isSmall = typeof data === "string" && socket.bufferedAmount + data.length < MAX_UNAWAITED
    if (!isSmall || socket.readyState !== socket.OPEN) return sendAndWait(socket, stream, data)
    gather(stream)
    socket.send(data)
    return Effect.void
  })

/** The writer of this server's sockets, which can also write without a fiber. */
export interface DirectWriter extends Socket.Writer {
  /** Calls `done` once the text has left, or the socket has failed. The socket's reader must have been opened. */
  readonly writeText: (text: string, done: () => void) => void
}

const GOING_AWAY = 1001

const closeCode = (exit: Exit.Exit<unknown, unknown>): number =>
  Exit.isSuccess(exit) ? 1000 : Cause.hasInterruptsOnly(exit.cause) ? GOING_AWAY : 1011

/** A socket that opens with its reader or its first write, and closes with its reader or its request. */
const toSocket = Effect.fnUntraced(function* (server: WebSocketServer, silence: SilenceWatch, request: UpgradeRequest) {
  let opened: WebSocket
  const acquire = Effect.acquireRelease(
    Effect.map(handshake(server, silence, request), (socket) => (opened = socket) as unknown as Socket.WebSocketLike),
    (socket, exit) => Effect.sync(() => socket.close(closeCode(exit)))
  )
  const scope = yield* Scope.fork(request.scope)
  const open = yield* Effect.cached(Scope.provide((yield* Socket.fromWebSocket(acquire)).reader, scope))
  const write: Socket.Writer["write"] = (data) => Effect.flatMap(open, () => send(opened, request.stream, data))
  const writer: DirectWriter = {
    write,
    writeAll: (chunks) => Effect.forEach(chunks, write, { discard: true }),
    writeText: (text, done) => opened.send(text, done)
  }
  return Socket.make({
    reader: Effect.andThen(Effect.addFinalizer((exit) => Scope.close(scope, exit)), open),
    writer: Effect.succeed(writer)
  })
})

export const makeSockets = (maxMessageBytes: number | undefined, silenceMs: number): WebSocketAcceptor => {
  const silence = new SilenceWatch(silenceMs)
  /** The servers of `ws` by their limit of a message, which can't be set for one connection. */
  const servers = new Map<number, WebSocketServer>()
  const serverFor = (maxPayload: number): WebSocketServer => {
    const server = servers.get(maxPayload) ??
      new WebSocketServer({ noServer: true, maxPayload, perMessageDeflate: false })
    servers.set(maxPayload, server)
    return server
  }
  return {
    accept: (request) =>
      Effect.flatMap(
        NeededMessageBytes,
        (needed) => toSocket(serverFor(maxMessageBytes ?? Math.max(MAX_MESSAGE_BYTES, needed)), silence, request)
      ),
    closeAll: () => {
      for (const { clients } of servers.values()) for (const socket of clients) socket.close(GOING_AWAY)
    }
  }
}
