/** Events that synchronous code publishes, and streams deliver. */
import { Effect, PubSub, Stream } from "effect"
import { publish } from "./publish.ts"

/** A slow subscriber misses the oldest events, and never delays the publisher. */
export class Topic<A> {
  /**
   * The first subscriber creates the hub, because a hub allocates its whole capacity and most topics have no
   * subscriber.
   */
  #hub: PubSub.PubSub<A> | undefined
  #subscribers = 0
  readonly stream: Stream.Stream<A>

  constructor(capacity: number) {
    const subscription = Effect.acquireRelease(
      Effect.sync(() => {
        this.#subscribers++
        return this.#hub ??= Effect.runSync(PubSub.sliding<A>(capacity))
      }),
      () => Effect.sync(() => void this.#subscribers--)
    )
    this.stream = Stream.unwrap(Effect.map(subscription, (hub) => Stream.fromPubSub(hub)))
  }

  static make<A>(capacity: number): Effect.Effect<Topic<A>> {
    return Effect.sync(() => new Topic(capacity))
  }

  /** Whether anybody listens. If not, an event need not even be created. */
  get hasSubscribers(): boolean {
    return this.#subscribers > 0
  }

  publish(event: A): void {
    if (this.#subscribers > 0) publish(this.#hub!, event)
  }
}
