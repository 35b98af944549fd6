/** Counts a streamed HTTP response towards the server's budget of unsent bytes. */
import { Cause, Context, Effect, Stream } from "effect"
import { HttpServerRequest } from "effect/http"
import type { IncomingMessage } from "node:http"
import { CurrentUnsentBudget } from "./unsentBudget.ts"
import { estimatedBytes, type OutputChannel, UnsentData } from "./unsentData.ts"

/** The queue from which the chunks of a body are made. */
export interface BodyQueue {
  readonly waitingEvents: () => Iterable<object>
  /** Ends the requests that fill the queue, and empties the queue. */
  readonly discard: () => void
}

/** The body of one response. A chunk counts as written when the server pulls the next chunk. */
export class BodyChannel implements OutputChannel {
  readonly unsent: UnsentData = new UnsentData(this)
  readonly #queue: BodyQueue
  /** The services of the routes and of the request. */
  readonly #services: Context.Context<never>
  /** The sizes are cached, because the events of a stalled client are measured at each check. */
  #bytesByEvent: WeakMap<object, number> | undefined
  #lastChunkBytes = 0
  #writtenBytes = 0
  #isDisconnected = false

  constructor(queue: BodyQueue, services: Context.Context<never>) {
    this.#queue = queue
    this.#services = services
  }

  get writtenBytes(): number {
    return this.#writtenBytes
  }

  get bufferedBytes(): number {
    let bytes = this.#lastChunkBytes
    for (const event of this.#queue.waitingEvents()) {
      const sizes = this.#bytesByEvent ??= new WeakMap()
      if (!sizes.has(event)) sizes.set(event, estimatedBytes(event))
      bytes += sizes.get(event)!
    }
    return bytes
  }

  disconnect(): void {
    this.#isDisconnected = true
    this.#queue.discard()
    // A fetch handler can't reach its connection, so there the body ends when the client reads again.
    const source: Partial<IncomingMessage> | undefined = Context.getOrUndefined(
      this.#services,
      HttpServerRequest.HttpServerRequest
    )?.source
    source?.socket?.destroy()
  }

  /** Returns the chunks of `pull` as a stream, which counts towards the budget while it runs. */
  stream(pull: Effect.Effect<readonly [Uint8Array], Cause.Done>): Stream.Stream<Uint8Array> {
    const budget = Context.get(this.#services, CurrentUnsentBudget)
    const countingPull = Effect.suspend(() => {
      this.#writtenBytes += this.#lastChunkBytes
      this.#lastChunkBytes = 0
      return this.#isDisconnected ? Cause.done() : Effect.map(pull, (chunks) => {
        this.#lastChunkBytes = chunks[0].length
        budget?.add(this.unsent)
        return chunks
      })
    })
    return Stream.ensuring(
      Stream.fromPull(Effect.succeed(countingPull)),
      Effect.sync(() => budget?.remove(this.unsent))
    )
  }
}
