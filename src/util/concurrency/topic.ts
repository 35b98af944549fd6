/** Events that synchronous code publishes, and streams deliver. */
import { Effect, PubSub, Stream } from "effect"
import { publish } from "./publish.ts"

/**
 * Broadcasts events to the readers of `stream`. A slow reader misses the oldest events, and never delays the publisher.
 */
export class Topic<A> {
  /**
   * The first subscriber creates the `PubSub`, because a `PubSub` allocates its whole capacity and most topics have no
   * subscriber.
   */
  #pubSub: PubSub.PubSub<A> | undefined
  #subscriberCount = 0
  readonly stream: Stream.Stream<A>

  constructor(capacity: number) {
    const subscription = Effect.acquireRelease(
      Effect.sync(() => {
        this.#subscriberCount++
        return this.#pubSub ??= Effect.runSync(PubSub.sliding<A>(capacity))
      }),
      () => Effect.sync(() => void this.#subscriberCount--)
    )
    this.stream = Stream.unwrap(Effect.map(subscription, (hub) => Stream.fromPubSub(hub)))
  }

  static make<A>(capacity: number): Effect.Effect<Topic<A>> {
    return Effect.sync(() => new Topic(capacity))
  }

  /** Whether anybody listens. If not, an event need not even be created. */
  get hasSubscribers(): boolean {
    return this.#subscriberCount > 0
  }

  publish(event: A): void {
    if (this.#subscriberCount > 0) publish(this.#pubSub!, event)
  }
}
