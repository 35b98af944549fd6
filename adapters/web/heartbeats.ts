/** Signs of life for clients that ask for them, so that they can tell a quiet or slow connection from a dead one. */
import { type Context, Effect, Semaphore } from "effect"
import type { Socket } from "effect/socket"
import { type FromServer, HEARTBEAT, PART } from "../remote/frames.ts"
import type { ClientConnection, ResponseSink } from "./connections.ts"
import type { DirectWriter } from "./sockets.ts"

/** Responses that are encoded before the client has taken the earlier ones, so that one that never reads costs little. */
const MAX_UNREAD = 16

/** Characters in a part of a message. A client waits 15 seconds for each, so a link needs about 1 KB/s. */
const PART_LENGTH = 8192

interface Wishes {
  readonly _tag?: unknown
  readonly heartbeats?: unknown
  readonly parts?: unknown
}

export const asksForHeartbeats = (message: unknown): boolean => (Object(message) as Wishes).heartbeats === true

/** Splits a long text, and never within a surrogate pair: UTF-8 can't encode one half. */
function* partsOf(text: string): Generator<string> {
  for (let start = 0; start < text.length;) {
    const cut = start + PART_LENGTH
    const end = (text.codePointAt(cut - 1) ?? 0) > 0xffff ? cut - 1 : cut
    yield (start === 0 ? PART.first : end < text.length ? PART.middle : PART.last) + text.slice(start, end)
    start = end
  }
}

/** Writes to one WebSocket in the form that its client has asked for. */
export class PacedWriter implements ResponseSink {
  readonly #writer: Socket.Writer & Partial<DirectWriter>
  readonly #unread = Semaphore.makeUnsafe(MAX_UNREAD)
  #splitting: Semaphore.Semaphore | undefined
  #wishes: Wishes | undefined

  constructor(writer: Socket.Writer) {
    this.#writer = writer
  }

  sendText(text: string, done: () => void, services: Context.Context<never>): void {
    if (this.#writer.writeText !== undefined && text.length <= PART_LENGTH) this.#writer.writeText(text, done)
    else Effect.runForkWith(services)(this.send(text)).addObserver(done)
  }

  send(response: FromServer | string): Effect.Effect<void> {
    return this.#unread.withPermit(Effect.suspend(() => {
      const text = typeof response === "string" ? response : JSON.stringify(response)
      if (this.#wishes?.parts !== true || text.length <= PART_LENGTH) return this.#write(text)
      this.#splitting ??= Semaphore.makeUnsafe(1)
      return this.#splitting.withPermit(Effect.forEach(partsOf(text), (part) => this.#write(part), { discard: true }))
    }))
  }

  heartbeat(): Effect.Effect<void> {
    return this.#write(HEARTBEAT)
  }

  /** Looks at a message of the client, which may ask for heartbeats and split messages. */
  notice(message: unknown, connection: ClientConnection): void {
    if (this.#wishes !== undefined || (Object(message) as Wishes)._tag !== "Accept") return
    this.#wishes = message as Wishes
    if (asksForHeartbeats(message)) connection.startHeartbeats(0)
  }

  #write(text: string): Effect.Effect<void> {
    return Effect.ignore(this.#writer.write(text))
  }
}
