/**
 * Writes to a WebSocket of `ws`, with pings between the data.
 *
 * The server can't see how far a client has read, because kernels and proxies buffer megabytes, and a ping of `SilenceWatch`
 * waits behind all of that data. A client responds to the pings between the data while it reads, so a slow reader is never silent.
 */
import { Effect } from "effect"
import { Socket } from "effect/socket"
import { Buffer } from "node:buffer"
import { nextTick, versions } from "node:process"
import type { Duplex } from "node:stream"
import type { WebSocket } from "ws"

/**
 * The most data between two pings. A link of 2 KB/s carries this much in 12 seconds, and the default `silenceTimeout` allows
 * at least 15.
 */
const PING_INTERVAL_BYTES = 24 * 1024

/** A close stops waiting for a client that has reached no further ping within this time. */
const STALLED_CLOSE_MS = 30_000

/**
 * The caller of a close stops waiting much earlier, and the close continues without it. One sleeping client would otherwise
 * delay the server's shutdown, and the handoff that follows.
 */
const STALLED_CALLER_MS = 2000

/**
 * Whether `send` is known to support the option `fin`. Bun has its own `ws`, and a version that ignored the option would
 * send each fragment as a message.
 */
const CAN_SEND_FRAGMENTS = !/^1\.[0-4]\./.test(versions["bun"] ?? "")

/**
 * Writers don't wait while a socket's buffer is smaller than this. A string counts by its length, and may take three
 * times as many bytes.
 */
const MAX_UNAWAITED_BYTES = 16 * 1024

/** Buffers the writes to a stream until the next tick, so that all messages of this tick share one system call. */
const corkUntilNextTick = (stream: Duplex): void => {
  if (stream.writableCorked > 0) return
  stream.cork()
  nextTick(() => stream.uncork())
}

/** The first byte of a frame that has a whole text message (RFC 6455, 5.2). */
const FINAL_TEXT_FRAME = 0x81
const MIN_HEADER_BYTES = 2
/** A frame whose second byte has this value has its length in the next two bytes. */
const EXTENDED_LENGTH_MARKER = 126

let lastText: string | undefined
let lastFrame: Buffer

/**
 * Returns the WebSocket frame for a string of less than 64 KiB. The last frame is cached, because a broadcast sends the
 * same string to many sockets.
 */
const frameOf = (text: string): Buffer => {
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

/** The length of the longest string whose UTF-8 encoding always fits between two pings. */
const MAX_FRAMED_LENGTH = PING_INTERVAL_BYTES / 3

/**
 * Whether frames can be written to the upgraded stream. Without compression, `ws` writes each of its own frames there
 * immediately, so the order stays intact. Bun's replacement for `ws` doesn't use the stream.
 */
const CAN_WRITE_RAW_FRAMES = versions["bun"] === undefined

type OnWritten = (cause?: unknown) => void

/** A close that waits for the client to reach the last ping. */
interface WaitingClose {
  readonly finish: () => void
  readonly releaseCaller: () => void
  timers: ReadonlyArray<ReturnType<typeof setTimeout>>
}

/** Sends the messages of one WebSocket, and closes the socket once the client has caught up with them. */
export class SocketWriter {
  readonly #socket: WebSocket
  readonly #stream: Duplex
  #bytesSincePing = 0
  /**
   * Each ping carries its number, because a client may respond to only the latest of several pings (RFC 6455, 5.5.3).
   * Invariant: `lastPong <= lastPing`.
   */
  #lastPing = 0
  #lastPong = 0
  #waitingClose: WaitingClose | undefined
  /** The functions that finish the waiting closes of all of the server's sockets. */
  readonly #waitingCloses: Set<() => void>

  constructor(socket: WebSocket, stream: Duplex, waitingCloses: Set<() => void>) {
    this.#socket = socket
    this.#stream = stream
    this.#waitingCloses = waitingCloses
  }

  get #isOpen(): boolean {
    return this.#socket.readyState === this.#socket.OPEN && this.#waitingClose === undefined
  }

  /**
   * Sends data, and completes once the data has been written, so that a client that never reads delays only itself. A
   * short string is sent without suspending the fiber, because on Deno a suspension adds a tenth to the time of a call.
   */
  write(data: string | Uint8Array | Socket.CloseEvent): Effect.Effect<void, Socket.SocketError> {
    return Effect.suspend(() => {
      const isSmall = typeof data === "string" && this.#socket.bufferedAmount + data.length < MAX_UNAWAITED_BYTES
      if (!isSmall || !this.#isOpen) return this.#writeAndWait(data)
      this.#send(data)
      return Effect.void
    })
  }

  #writeAndWait(data: string | Uint8Array | Socket.CloseEvent): Effect.Effect<void, Socket.SocketError> {
    return Effect.callback((resume) => {
      const done: OnWritten = (cause) =>
        resume(
          cause == null
            ? Effect.void
            : Effect.fail(new Socket.SocketError({ reason: new Socket.SocketWriteError({ cause }) }))
        )
      try {
        if (Socket.isCloseEvent(data)) this.close(data.code, data.reason, done)
        else this.#send(data, done)
      } catch (cause) {
        done(cause)
      }
    })
  }

  /** Sends a string without a fiber, and calls `done` once the string has been written, or the socket has failed. */
  writeText(text: string, done: () => void): void {
    if (!CAN_WRITE_RAW_FRAMES || text.length > MAX_FRAMED_LENGTH || !this.#isOpen) return this.#send(text, done)
    const frame = frameOf(text)
    this.#pingIfDueBefore(frame.length)
    this.#stream.write(frame, done)
  }

  #send(data: string | Uint8Array, done?: OnWritten): void {
    if (!this.#isOpen) return nextTick(() => done?.(new Error("The WebSocket is closing or closed")))
    if (CAN_WRITE_RAW_FRAMES) corkUntilNextTick(this.#stream)
    const length = Buffer.byteLength(data)
    if (length > PING_INTERVAL_BYTES && CAN_SEND_FRAGMENTS) return this.#sendInFragments(data, done)
    this.#pingIfDueBefore(length + MIN_HEADER_BYTES)
    this.#socket.send(data, done)
  }

  /** Sends one message as several frames, between which pings are allowed (RFC 6455, 5.4). */
  #sendInFragments(data: string | Uint8Array, done: OnWritten | undefined): void {
    const [binary, bytes] = typeof data === "string" ? [false, Buffer.from(data)] : [true, data]
    for (let start = 0; start < bytes.length; start += PING_INTERVAL_BYTES) {
      const fragment = bytes.subarray(start, start + PING_INTERVAL_BYTES)
      const fin = start + fragment.length === bytes.length
      this.#pingIfDueBefore(fragment.length)
      this.#socket.send(fragment, { binary, fin }, fin ? done : undefined)
    }
  }

  #pingIfDueBefore(frameBytes: number): void {
    if ((this.#bytesSincePing += frameBytes) <= PING_INTERVAL_BYTES) return
    this.#bytesSincePing = frameBytes
    // The listener is added late, which saves its memory for clients that receive little.
    if (this.#lastPing === 0) this.#socket.on("pong", (data) => this.#onPong(Number(String(data))))
    this.#socket.ping(String(++this.#lastPing))
  }

  #onPong(ping: number): void {
    if (!Number.isInteger(ping) || ping <= this.#lastPong || ping > this.#lastPing) return
    this.#lastPong = ping
    if (ping === this.#lastPing) this.#waitingClose?.finish()
    else this.#restartCloseTimers()
  }

  /**
   * Closes the socket once the client has responded to all pings. A pong that arrived after the end of the connection would
   * cause a TCP reset, which discards the data that the client has yet to read. A paused socket can't wait for pongs.
   */
  close(code: number, reason?: string, done?: OnWritten): void {
    const socket = this.#socket
    if (!this.#isOpen) return done?.()
    if (this.#lastPong === this.#lastPing || socket.isPaused) return this.#sendClose(code, reason, done)
    const releaseCaller = (): void => {
      const caller = done
      done = undefined
      if (!this.#callWhenFlushed(caller)) caller?.()
    }
    const finish = (): void => {
      this.#waitingClose?.timers.forEach((timer) => clearTimeout(timer))
      this.#waitingClose = undefined
      this.#waitingCloses.delete(finish)
      socket.off("close", finish)
      this.#sendClose(code, reason, done)
    }
    this.#waitingClose = { finish, releaseCaller, timers: [] }
    this.#waitingCloses.add(finish)
    socket.on("close", finish)
    this.#restartCloseTimers()
  }

  #restartCloseTimers(): void {
    if (this.#waitingClose === undefined) return
    const { finish, releaseCaller, timers } = this.#waitingClose
    timers.forEach((timer) => clearTimeout(timer))
    this.#waitingClose.timers = [setTimeout(releaseCaller, STALLED_CALLER_MS), setTimeout(finish, STALLED_CLOSE_MS)]
  }

  /**
   * If messages are still buffered, returns `true` and calls `done` once they are flushed, because the server may destroy
   * the connection afterwards. Only a write reports when it is flushed, so a ping is written for that purpose. The
   * client's code never sees the ping.
   */
  #callWhenFlushed(done: OnWritten | undefined): boolean {
    const socket = this.#socket
    const mustWait = done !== undefined && socket.readyState === socket.OPEN && socket.bufferedAmount > 0
    if (mustWait) socket.ping("", false, done)
    return mustWait
  }

  #sendClose(code: number, reason: string | undefined, done: OnWritten | undefined): void {
    const waitsForFlush = this.#callWhenFlushed(done)
    try {
      this.#socket.close(code, reason)
    } catch (cause) {
      return done?.(cause)
    }
    if (!waitsForFlush) done?.()
  }
}
