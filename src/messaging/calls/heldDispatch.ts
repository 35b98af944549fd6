/** Holds the messages of a starting node that waits for silent peers, so that their timeouts begin afterwards. */
import { Effect, Stream } from "effect"
import type { Dispatch } from "../../Dispatch.ts"

/** `hold` returns the wait that must precede a message, or `undefined` if the node holds no messages. */
export const withHold = <D extends Dispatch>(dispatch: D, hold: () => Effect.Effect<void> | undefined): D => {
  const afterHold = <A, E>(wait: Effect.Effect<void> | undefined, effect: Effect.Effect<A, E>): Effect.Effect<A, E> =>
    wait === undefined ? effect : Effect.andThen(wait, effect)
  const streamAfterHold = <A, E>(wait: Effect.Effect<void> | undefined, stream: Stream.Stream<A, E>) =>
    wait === undefined ? stream : Stream.unwrap(Effect.as(wait, stream))
  const held: Pick<Dispatch, "call" | "cast" | "ensure" | "follow" | "stream"> = {
    call: (callee, message, input) => afterHold(hold(), dispatch.call(callee, message, input)),
    ensure: (callee, message, input) => afterHold(hold(), dispatch.ensure(callee, message, input)),
    cast: (sworm, name, message, input, publication) =>
      afterHold(hold(), dispatch.cast(sworm, name, message, input, publication)),
    stream: (callee, message, input, begin) => streamAfterHold(hold(), dispatch.stream(callee, message, input, begin)),
    follow: (callee, view, everyMs) => {
      const [following, wait] = [dispatch.follow(callee, view, everyMs), hold()]
      return wait === undefined ? following : {
        values: streamAfterHold(wait, following.values),
        frames: streamAfterHold(wait, following.frames),
        framesWhileReachable: following.framesWhileReachable && streamAfterHold(wait, following.framesWhileReachable)
      }
    }
  }
  return { ...dispatch, ...held }
}
