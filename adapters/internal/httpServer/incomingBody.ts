/** The body of a request of `node:http`: read on demand, and discarded if the response comes first. */
import { Cause, Effect, Stream } from "effect"
import type { IncomingMessage } from "node:http"

/** An unread rest up to this size is discarded, so that the connection can take the next request. */
const MAX_DISCARDED_BYTES = 256 * 1024

/** Time for a client to read a response before its connection is closed under the body that it still sends. */
const LINGER_MS = 1000

const CHANGES = ["readable", "end", "close"] as const

export class IncomingBody {
  readonly #incoming: IncomingMessage
  /** Sends `100 Continue`. Invariant: defined while the client waits for that. */
  #invite: (() => void) | undefined
  #bytesRead = 0

  constructor(incoming: IncomingMessage, invite?: () => void) {
    this.#incoming = incoming
    this.#invite = invite
  }

  /** The size that the head announces; `undefined` for a chunked body. */
  get length(): number | undefined {
    const { headers } = this.#incoming
    return headers["transfer-encoding"] === undefined ? Number(headers["content-length"] ?? 0) : undefined
  }

  get #hasArrived(): boolean {
    return this.#incoming.complete || this.#incoming.readableEnded || this.length === this.#bytesRead
  }

  /** The chunks. A reader that stops early leaves the connection intact, since the response needs it. */
  get chunks(): Stream.Stream<Uint8Array, Error> {
    const incoming = this.#incoming
    const next = Effect.callback<ReadonlyArray<Uint8Array>, Error | Cause.Done>((resume) => {
      this.#invite?.()
      this.#invite = undefined
      const stop = (): void => CHANGES.forEach((event) => incoming.off(event, read))
      const read = (): void => {
        const chunk = incoming.read() as Uint8Array | null
        if (chunk === null && !incoming.readableEnded && !incoming.destroyed) return
        stop()
        this.#bytesRead += chunk?.length ?? 0
        if (chunk !== null) resume(Effect.succeed([chunk]))
        else resume(incoming.readableEnded ? Cause.done() : Effect.fail(new Error("the client has disconnected")))
      }
      CHANGES.forEach((event) => incoming.on(event, read))
      read()
      return Effect.sync(stop)
    })
    return Stream.fromIterableEffectRepeat(next) as Stream.Stream<Uint8Array, Error>
  }

  /**
   * Whether a response that begins now must close the connection, because the next request would wait behind the rest
   * of this body. A streamed response may still read the body.
   */
  blocksConnection(isStreamed: boolean): boolean {
    if (this.#hasArrived) return false
    if (this.#invite !== undefined) return true
    return !isStreamed && (this.length ?? Infinity) - this.#bytesRead > MAX_DISCARDED_BYTES
  }

  discard(): void {
    this.#incoming.resume()
  }

  /**
   * Discards the rest for a moment. Closing a socket with unread data resets it, and the client may lose the response
   * (RFC 9112, 9.6).
   */
  get linger(): Effect.Effect<void> {
    return Effect.callback((resume) => {
      if (this.#hasArrived || this.#incoming.destroyed) return resume(Effect.void)
      const done = (): void => {
        clearTimeout(timer)
        resume(Effect.void)
      }
      const timer = setTimeout(done, LINGER_MS)
      this.#incoming.once("end", done).once("close", done).resume()
    })
  }
}
