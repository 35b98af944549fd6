/** The body of a `node:http` request. The body is read on demand, and is discarded if the response is sent first. */
import { Cause, Effect, Stream } from "effect"
import type { IncomingMessage } from "node:http"

/**
 * The unread remainder of a request body up to this size is discarded, so that the connection can serve the next
 * request.
 */
const MAX_DISCARDED_BYTES = 256 * 1024

/**
 * The time that a client gets to read the response, before the server closes a connection on which the client is still
 * sending.
 */
const LINGER_MS = 1000

const READ_EVENTS = ["readable", "end", "close"] as const

export class IncomingBody {
  readonly #incoming: IncomingMessage
  /** Sends `100 Continue`. Invariant: this field is defined exactly while the client is waiting for that response. */
  #sendContinue: (() => void) | undefined
  #bytesRead = 0

  constructor(incoming: IncomingMessage, sendContinue?: () => void) {
    this.#incoming = incoming
    this.#sendContinue = sendContinue
  }

  /** The size that the headers announce, or `undefined` for a chunked body. */
  get length(): number | undefined {
    const { headers } = this.#incoming
    return headers["transfer-encoding"] === undefined ? Number(headers["content-length"] ?? 0) : undefined
  }

  get #hasArrived(): boolean {
    return this.#incoming.complete || this.#incoming.readableEnded || this.length === this.#bytesRead
  }

  /**
   * Streams the body. A reader that stops early leaves the connection intact, since the response still needs the
   * connection.
   */
  get chunks(): Stream.Stream<Uint8Array, Error> {
    const incoming = this.#incoming
    const next = Effect.callback<ReadonlyArray<Uint8Array>, Error | Cause.Done>((resume) => {
      this.#sendContinue?.()
      this.#sendContinue = undefined
      const stop = (): void => READ_EVENTS.forEach((event) => incoming.off(event, read))
      const read = (): void => {
        const chunk = incoming.read() as Uint8Array | null
        if (chunk === null && !incoming.readableEnded && !incoming.destroyed) return
        stop()
        this.#bytesRead += chunk?.length ?? 0
        if (chunk !== null) resume(Effect.succeed([chunk]))
        else resume(incoming.readableEnded ? Cause.done() : Effect.fail(new Error("the client has disconnected")))
      }
      READ_EVENTS.forEach((event) => incoming.on(event, read))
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
    if (this.#sendContinue !== undefined) return true
    return !isStreamed && (this.length ?? Infinity) - this.#bytesRead > MAX_DISCARDED_BYTES
  }

  discard(): void {
    this.#incoming.resume()
  }

  /**
   * Discards the rest of the body for up to `LINGER_MS`. Closing a socket with unread data resets the connection, and
   * the client may then lose the response (RFC 9112, 9.6).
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
