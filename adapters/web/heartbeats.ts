/** Sends heartbeats and split messages, so that a client can distinguish a quiet or slow connection from a dead one. */
import { type Context, Effect, Semaphore } from "effect"
import type { Socket } from "effect/socket"
import { type FromServer, HEARTBEAT, PART } from "../remote/frames.ts"
import type { ResponseSink } from "./connections.ts"
import type { DirectWriter } from "./sockets.ts"
import { estimatedBytes, type UnsentData } from "./unsentData.ts"

/** How many responses may be encoded and still unsent. The limit bounds the memory for a client that never reads. */
const MAX_UNSENT_RESPONSES = 16

/**
 * The number of characters in one part of a split message. A client waits 15 seconds for each part, so a link needs
 * about 1 KB/s.
 */
const PART_LENGTH = 8192

/** Splits a long string into parts. A surrogate pair is never split, because UTF-8 can't encode half of a pair. */
function* partsOf(text: string): Generator<string> {
  for (let start = 0; start < text.length;) {
    const cut = start + PART_LENGTH
    const end = (text.codePointAt(cut - 1) ?? 0) > 0xffff ? cut - 1 : cut
    yield (start === 0 ? PART.first : end < text.length ? PART.middle : PART.last) + text.slice(start, end)
    start = end
  }
}

/** Writes to one WebSocket, with heartbeats and split messages. */
export class PacedWriter implements ResponseSink {
  readonly #writer: Socket.Writer & Partial<DirectWriter>
  readonly #sendPermits = Semaphore.makeUnsafe(MAX_UNSENT_RESPONSES)
  #splitLock: Semaphore.Semaphore | undefined

  constructor(writer: Socket.Writer) {
    this.#writer = writer
    // Clients send a `Ping` every 10 seconds.
    this.#writer.expectSignsOfLife?.()
  }

  get unsent(): UnsentData | undefined {
    return this.#writer.unsent
  }

  sendText(text: string, done: () => void, services: Context.Context<never>): void {
    if (this.#writer.writeText !== undefined && text.length <= PART_LENGTH) this.#writer.writeText(text, done)
    else Effect.runForkWith(services)(this.send(text)).addObserver(done)
  }

  send(response: FromServer | string): Effect.Effect<void> {
    return Effect.suspend(() => {
      const { unsent } = this
      // A response is only measured if it may have to wait for a permit, which keeps the usual case fast.
      const mayWait = unsent !== undefined && unsent.ownBytes > PART_LENGTH
      const send = this.#sendPermits.withPermit(Effect.suspend(() => {
        const text = typeof response === "string" ? response : JSON.stringify(response)
        if (text.length <= PART_LENGTH) return this.#write(text)
        const writeParts = this.#writeParts(text)
        return unsent === undefined || mayWait ? writeParts : unsent.holding(text.length, writeParts)
      }))
      return mayWait ? unsent.holding(estimatedBytes(response), send) : send
    })
  }

  #writeParts(text: string): Effect.Effect<void> {
    this.#splitLock ??= Semaphore.makeUnsafe(1)
    const writeAll = Effect.forEach(partsOf(text), (part) => this.#writer.write(part), { discard: true })
    return this.#splitLock.withPermit(Effect.ignore(writeAll))
  }

  heartbeat(): Effect.Effect<void> {
    return this.#write(HEARTBEAT)
  }

  #write(text: string): Effect.Effect<void> {
    return Effect.ignore(this.#writer.write(text))
  }
}
