/** Gives the sockets of `Deno.serve` and `Bun.serve` the shape of a `ws` socket, so that all servers share one reader and writer. */
import { Buffer } from "node:buffer"
import { EventEmitter } from "node:events"
import { ABNORMAL_CLOSURE, type OnWritten, type RawSocket, type SocketMessage } from "./rawSocket.ts"

/** A socket of Deno or Bun. Only Deno has `bufferedAmount`, and only Bun has the optional methods. */
export interface RuntimeSocket {
  readonly readyState: number
  readonly bufferedAmount?: number
  send(data: SocketMessage): unknown
  close(code: number, reason?: string): void
  getBufferedAmount?(): number
  ping?(data: string): unknown
  terminate?(): void
}

/** A message counts as written while the runtime's buffer is smaller than this. */
const MAX_BUFFERED_BYTES = 64 * 1024
const MAX_POLL_MS = 100

const CLOSED = 3
const POLICY_VIOLATION = 1008
const MESSAGE_TOO_BIG = 1009

/** The runtime reports the socket's events to the methods that begin with `on`. */
export class NativeSocket extends EventEmitter implements RawSocket {
  readonly OPEN = 1
  readonly #maxBytes: number
  /** The runtime's socket, from its opening until its close. */
  #socket: RuntimeSocket | undefined
  #hasClosed = false
  readonly #waitingWriters: Array<OnWritten> = []
  #pollTimer: ReturnType<typeof setTimeout> | undefined

  constructor(maxBytes: number) {
    super()
    this.#maxBytes = maxBytes
  }

  get readyState(): number {
    return this.#socket?.readyState ?? CLOSED
  }

  get bufferedAmount(): number {
    return this.#socket?.getBufferedAmount?.() ?? this.#socket?.bufferedAmount ?? 0
  }

  get #openSocket(): RuntimeSocket | undefined {
    return this.readyState === this.OPEN ? this.#socket : undefined
  }

  onOpen(socket: RuntimeSocket): void {
    if (this.#hasClosed) return socket.close(POLICY_VIOLATION)
    this.#socket = socket
    this.emit("open")
  }

  onMessage(data: SocketMessage): void {
    if (Buffer.byteLength(data) > this.#maxBytes) this.close(MESSAGE_TOO_BIG)
    else if (this.#openSocket !== undefined) this.emit("message", data, typeof data !== "string")
  }

  onClose(code: number, reason = ""): void {
    if (this.#hasClosed) return
    this.#hasClosed = true
    this.#socket = undefined
    clearTimeout(this.#pollTimer)
    const failure = code === ABNORMAL_CLOSURE ? new Error("The WebSocket has closed during a write") : undefined
    for (const done of this.#waitingWriters.splice(0)) done(failure)
    this.emit("close", code, reason)
  }

  /** Resumes the writers if the buffer has room. The buffer is also polled, because Deno has no event for that. */
  onDrain(pollMs = 1): void {
    clearTimeout(this.#pollTimer)
    if (this.#waitingWriters.length === 0) return
    if (this.bufferedAmount < MAX_BUFFERED_BYTES) this.#waitingWriters.splice(0).forEach((done) => done())
    else this.#pollTimer = setTimeout(() => this.onDrain(Math.min(MAX_POLL_MS, 2 * pollMs)), pollMs)
  }

  send(data: SocketMessage, done?: OnWritten): void {
    // Bun returns 0 if it has dropped the message. A client must never continue after such a gap.
    if (this.#openSocket?.send(data) === 0 && data.length > 0) this.terminate()
    this.#callWhenWritten(done)
  }

  ping(data: string, _mask?: boolean, done?: OnWritten): void {
    const socket = this.#openSocket
    // Deno sends its own pings and hides their pongs. Its timeout doesn't fire while a write is blocked, so only a socket
    // with an empty buffer is left to that timeout.
    if (socket?.ping !== undefined) socket.ping(data)
    else if (socket?.bufferedAmount === 0) this.emit("pong", data)
    this.#callWhenWritten(done)
  }

  #callWhenWritten(done: OnWritten | undefined): void {
    if (done === undefined) return
    if (this.#openSocket === undefined) queueMicrotask(() => done(new Error("The WebSocket is closing or closed")))
    else if (this.#waitingWriters.push(done) === 1) queueMicrotask(() => this.onDrain())
  }

  close(code: number, reason?: string): void {
    this.#openSocket?.close(code, reason)
  }

  /** Deno can't drop a connection, so there this method frees only Sworm's part of the connection. */
  terminate(): void {
    if (this.#socket?.terminate === undefined) this.close(POLICY_VIOLATION)
    else this.#socket.terminate()
    this.onClose(ABNORMAL_CLOSURE)
  }
}
