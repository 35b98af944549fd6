import { Channel, Effect, Stream } from "effect"

type AnyStream = Stream.Stream<unknown, unknown>

/** Wraps the start of a stream and each pull. That costs far less than `Stream.catchCause` or `concat`, which fork scopes. */
export const wrapSteps = (
  stream: AnyStream,
  wrap: <A>(step: Effect.Effect<A, unknown>) => Effect.Effect<A, unknown>
): AnyStream => {
  const open = Channel.toTransform(stream.channel)
  return Stream.fromChannel(Channel.fromTransform((upstream, scope) => Effect.map(wrap(open(upstream, scope)), wrap)))
}
