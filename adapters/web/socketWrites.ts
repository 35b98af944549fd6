/** Writes messages to a WebSocket, with few system calls and with backpressure. */
import { Effect } from "effect"
import { Socket } from "effect/socket"
import { Buffer } from "node:buffer"
import { nextTick, versions } from "node:process"
import type { Duplex } from "node:stream"
import type { RawSocket } from "./rawSocket.ts"

/** Buffers the writes to a stream until the next tick, so that all messages of this tick share one system call. */
const corkUntilNextTick = (stream: Duplex | undefined): void => {
  if (stream === undefined || stream.writableCorked > 0) return
  stream.cork()
  nextTick(() => stream.uncork())
}

/** Sends data, and completes once the data has been written, so that a client that never reads delays only itself. */
const sendAndWait = (
  socket: RawSocket,
  stream: Duplex | undefined,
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
        corkUntilNextTick(stream)
        return socket.send(data, done)
      }
      // If messages are still buffered, the close waits until they are flushed, because the server may destroy the
      // connection afterwards. Only a write reports when it is flushed, so a ping is written for that purpose. The
      // client's code never sees the ping.
      const hasUnsent = socket.readyState === socket.OPEN && socket.bufferedAmount > 0
      if (hasUnsent) socket.ping("", false, done)
      socket.close(data.code, data.reason)
      if (!hasUnsent) done()
    } catch (cause) {
      done(cause)
    }
  })

/**
 * Writers don't wait while a socket's buffer is smaller than this. A string counts by its length, and may take three
 * times as many bytes.
 */
const MAX_UNAWAITED_BYTES = 16 * 1024

/**
 * Sends data. A short string is sent without suspending the fiber, because on Deno a suspension adds a tenth to the
 * time of a call.
 */
export const send: typeof sendAndWait = (socket, stream, data) =>
  Effect.suspend(() => {
    const isSmall = typeof data === "string" && socket.bufferedAmount + data.length < MAX_UNAWAITED_BYTES
    if (!isSmall || socket.readyState !== socket.OPEN) return sendAndWait(socket, stream, data)
    corkUntilNextTick(stream)
    socket.send(data)
    return Effect.void
  })

/** The first byte of a frame that has a whole text message (RFC 6455, 5.2). */
const FINAL_TEXT_FRAME = 0x81
export const MIN_HEADER_BYTES = 2
/** A frame whose second byte has this value has its length in the next two bytes. */
const EXTENDED_LENGTH_MARKER = 126

let lastText: string | undefined
let lastFrame: Buffer

/**
 * Returns the WebSocket frame for a string of less than 64 KiB. The last frame is cached, because a broadcast sends the
 * same string to many sockets.
 */
export const frameOf = (text: string): Buffer => {
  if (text === lastText) return lastFrame
  const length = Buffer.byteLength(text)
  const header = length < EXTENDED_LENGTH_MARKER
    ? [FINAL_TEXT_FRAME, length]
    : [FINAL_TEXT_FRAME, EXTENDED_LENGTH_MARKER, length >> 8, length & 0xff]
  lastText = text
  lastFrame = Buffer.allocUnsafe(header.length + length)
  lastFrame.set(header)
  lastFrame.write(text, header.length)
  return lastFrame
}

/** The length of the longest string whose UTF-8 encoding always fits into a frame of `frameOf`. */
export const MAX_FRAMED_LENGTH: number = 0xffff / 3

/**
 * Whether frames can be written to the upgraded stream. Without compression, `ws` writes each of its own frames there
 * immediately, so the order stays intact. Bun's replacement for `ws` doesn't use the stream.
 */
export const CAN_WRITE_RAW_FRAMES: boolean = versions["bun"] === undefined
