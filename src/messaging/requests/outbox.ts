/**
 * Batches messages: those that are sent to one node within a turn share a frame. The first message of a turn is sent at
 * once, so that a single one is neither delayed nor overtaken by what its sender does next.
 */
import { msgpack } from "../../protocol/wire/codec.ts"
import { getOrInsert } from "../../util/getOrInsert.ts"

/** Maximum number of messages in a frame, which its receiver handles without a break. */
const MAX_MESSAGES = 512

interface OutgoingMessage {
  readonly bytes: Uint8Array
  readonly onUnsent: (() => void) | undefined
}

export interface OutboxOptions {
  /** Target size of a frame. */
  readonly frameBytes: number
  /** Returns the values with which a frame to this node begins. */
  readonly header: (to: string) => ReadonlyArray<unknown>
  /** Returns `false` if the frame can't be sent. */
  readonly send: (to: string, frame: Uint8Array) => boolean
}

export class RequestOutbox {
  readonly #options: OutboxOptions
  #waiting = new Map<string, Array<OutgoingMessage>>()
  #scheduled = false

  constructor(options: OutboxOptions) {
    this.#options = options
  }

  /** Sends an encoded message by the end of this turn; `onUnsent` is called if it can't be sent. */
  post(to: string, bytes: Uint8Array, onUnsent?: () => void): void {
    if (!this.#scheduled) {
      this.#scheduled = true
      queueMicrotask(() => this.#flush())
      if (!this.sendNow(to, bytes)) onUnsent?.()
      return
    }
    const message = { bytes, onUnsent }
    getOrInsert(this.#waiting, to, () => []).push(message)
  }

  /** Sends an encoded message now, in a frame of its own. */
  sendNow(to: string, bytes: Uint8Array): boolean {
    return this.#options.send(to, msgpack.join([...this.#header(to), bytes]))
  }

  #header(to: string): Array<Uint8Array> {
    return this.#options.header(to).map((value) => msgpack.encode(value))
  }

  #flush(): void {
    this.#scheduled = false
    const waiting = this.#waiting
    this.#waiting = new Map()
    for (const [to, messages] of waiting) {
      for (let from = 0; from < messages.length;) from = this.#sendSome(to, messages, from)
    }
  }

  /** Sends as many messages as fit into a frame, at least one. Returns the index of the next. */
  #sendSome(to: string, messages: ReadonlyArray<OutgoingMessage>, from: number): number {
    const frame = this.#header(to)
    let bytes = 0
    let end = from
    for (; end < messages.length && end - from < MAX_MESSAGES; end++) {
      const message = messages[end]!.bytes
      if (end > from && bytes + message.byteLength > this.#options.frameBytes) break
      frame.push(message)
      bytes += message.byteLength
    }
    if (!this.#options.send(to, msgpack.join(frame))) {
      for (let i = from; i < end; i++) messages[i]!.onUnsent?.()
    }
    return end
  }
}
