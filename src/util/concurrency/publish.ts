/** Publishes events from synchronous code. */
import { Effect, PubSub } from "effect"

/** Publishes to a sliding `PubSub`: a slow subscriber misses the oldest events, and never delays the publisher. */
export const publish = <A>(hub: PubSub.PubSub<A>, event: A): void => {
  if (!PubSub.publishUnsafe(hub, event)) Effect.runFork(PubSub.publish(hub, event))
}
