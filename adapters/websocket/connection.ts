/**
 * An authenticated connection. Frames queued within one turn are sent together in one binary WebSocket message, those
 * of the protocol before user traffic. Each frame consists of its length (4 bytes, big endian), its channel (1 byte)
 * and its body.
 */
import { Buffer } from "node:buffer"
import type { WebSocket } from "ws"
import { asLine, firstBytes } from "../../src/protocol/wire/text.ts"
import type { Lane, Peer } from "../../src/Transport.ts"
import { LentFrames } from "./lentFrames.ts"
import type { Pulse } from "./pulse.ts"
import type { Traffic } from "./traffic.ts"

const HEADER = 5
/** Maximum size of a batch: a longer one would delay frames that are queued meanwhile. */
export const BATCH_BYTES = 256 * 1024

/** The pool of buffers is shared by all nodes of a program. */
const lent = new LentFrames(HEADER)

export const lend = (bytes: number): Uint8Array | undefined => lent.lend(bytes)

interface ChannelFrame {
  readonly channel: number
  readonly body: Uint8Array
}

export class Connection {
  readonly peer: Peer
  readonly socket: WebSocket
  /** The version of the protocol. */
  readonly version: number
  readonly dialledHere: boolean
  readonly pulse: Pulse
  readonly #traffic: Traffic
  readonly #maxBufferedBytes: number
  readonly #onSlow: () => void
  #protocol: Array<ChannelFrame> = []
  #user: Array<ChannelFrame> = []
  #queuedBytes = 0
  #scheduled = false
  #open = true

  constructor(
    peer: Peer,
    socket: WebSocket,
    version: number,
    dialledHere: boolean,
    pulse: Pulse,
    traffic: Traffic,
    maxBufferedBytes: number,
    onSlow: () => void
  ) {
    this.peer = peer
    this.socket = socket
    this.version = version
    this.dialledHere = dialledHere
    this.pulse = pulse
    this.#traffic = traffic
    this.#maxBufferedBytes = maxBufferedBytes
    this.#onSlow = onSlow
  }

  get waitingBytes(): number {
    return this.#queuedBytes + this.socket.bufferedAmount
  }

  send(channel: number, body: Uint8Array, lane: Lane): boolean {
    if (!this.#open) return false
    if (this.waitingBytes > this.#maxBufferedBytes) {
      this.#onSlow()
      return false
    }
    this.#queuedBytes += body.byteLength + HEADER
    this.#traffic.countSent(lane, body.byteLength + HEADER)
    const queue = lane === "protocol" ? this.#protocol : this.#user
    queue.push({ channel, body })
    if (!this.#scheduled) {
      this.#scheduled = true
      queueMicrotask(() => this.flush())
    }
    return true
  }

  flush(): void {
    this.#scheduled = false
    if (!this.#open || this.#queuedBytes === 0) return
    const frames = this.#protocol.length === 0 ? this.#user : this.#protocol.concat(this.#user)
    this.#protocol = []
    this.#user = []
    this.#queuedBytes = 0
    for (let from = 0; from < frames.length;) {
      const first = frames[from]!
      const isLent = lent.isLent(first.body)
      let to = from + 1
      let bytes = HEADER + first.body.byteLength
      while (!isLent && to < frames.length && fitsAfter(bytes, frames[to]!)) {
        bytes += HEADER + frames[to++]!.body.byteLength
      }
      const ping = this.pulse.beforeSend(bytes)
      if (ping !== undefined) this.socket.ping(ping)
      if (isLent) this.#sendLent(first)
      else this.socket.send(pack(frames, from, to, bytes))
      from = to
    }
  }

  /** Sends a frame in the buffer that it was written into, as a message of its own. */
  #sendLent(frame: ChannelFrame): void {
    const buffer = lent.take(frame.body)
    writeHeader(buffer, 0, frame)
    this.socket.send(buffer.subarray(0, HEADER + frame.body.byteLength), (error) => {
      if (!error) lent.release(buffer)
    })
  }

  /** Sends what is queued, then closes the socket. */
  close(code: number, reason: string): void {
    if (!this.#open) return
    this.flush()
    this.#open = false
    closeSocket(this.socket, code, reason)
  }
}

const fitsAfter = (bytes: number, { body }: ChannelFrame): boolean =>
  bytes + HEADER + body.byteLength <= BATCH_BYTES && !lent.isLent(body)

const writeHeader = (message: Buffer, at: number, { body, channel }: ChannelFrame): void => {
  message.writeUInt32BE(body.byteLength, at)
  message[at + 4] = channel
}

const pack = (frames: ReadonlyArray<ChannelFrame>, from: number, to: number, bytes: number): Uint8Array => {
  const message = Buffer.allocUnsafe(bytes)
  let at = 0
  for (let i = from; i < to; i++) {
    const { body } = frames[i]!
    writeHeader(message, at, frames[i]!)
    message.set(body, at + HEADER)
    at += HEADER + body.byteLength
  }
  return message
}

/** Splits a message into frames; throws if the last one is incomplete. */
export const unpack = (message: Buffer, take: (channel: number, body: Uint8Array) => void): void => {
  for (let at = 0; at < message.byteLength;) {
    const end = at + HEADER <= message.byteLength ? at + HEADER + message.readUInt32BE(at) : Infinity
    if (end > message.byteLength) throw new RangeError("A frame is longer than the message it came in")
    take(message[at + 4]!, message.subarray(at + HEADER, end))
    at = end
  }
}

/** WebSocket close codes; the close reason explains them. */
export const Code = {
  leaving: 1001,
  overloaded: 1013,
  refused: 4001,
  duplicate: 4002,
  broken: 4003,
  slow: 4004,
  silent: 4005
} as const

/** A close frame has 125 bytes, two of which are the code (RFC 6455, 5.5.1). `ws` throws on longer reasons. */
const MAX_REASON_BYTES = 123

/** Closes a socket; a long reason is truncated. */
export const closeSocket = (socket: WebSocket, code: number, reason: string): void =>
  socket.close(code, firstBytes(reason, MAX_REASON_BYTES))

/** The reason with which the other side closed a connection. */
export const reasonOf = (code: number, reason: Uint8Array): string =>
  asLine(reason.toString()) || `it closed the connection (${code})`

/** A received message as one buffer. */
export const toBuffer = (data: unknown): Buffer =>
  Buffer.isBuffer(data) ? data : Array.isArray(data) ? Buffer.concat(data) : Buffer.from(data as ArrayBuffer)
