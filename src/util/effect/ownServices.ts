/**
 * Runs code with its own services instead of those of its caller, except for the caller's span. `Effect.provideContext`
 * and `Stream.updateContext` would merge the two, so that a transaction or a token of one request could stay in a
 * process.
 */
import { Channel, Context, Effect, Scope, Stream, Tracer } from "effect"

type AnyContext = Context.Context<never>

const withSpanOf = (caller: AnyContext, ownServices: AnyContext): AnyContext => {
  const span = Context.getOrUndefined(caller, Tracer.ParentSpan)
  return span === undefined ? ownServices : Context.add(ownServices, Tracer.ParentSpan, span)
}

export const withOwnServices = <A, E>(code: Effect.Effect<A, E>, ownServices: AnyContext): Effect.Effect<A, E> =>
  Effect.updateContext(code, (caller: AnyContext) => withSpanOf(caller, ownServices))

/**
 * Runs a stream with its own services. The stream gets its own scope, since the reader's fiber would otherwise run the
 * stream's finalizers with the reader's services.
 */
export const streamWithOwnServices = <A, E>(
  stream: Stream.Stream<A, E>,
  ownServices: AnyContext
): Stream.Stream<A, E> =>
  Stream.fromChannel(Channel.fromTransform((upstream, outerScope) =>
    Effect.contextWith((reader: AnyContext) => {
      const services = withSpanOf(reader, ownServices)
      const replaceServices = (_: AnyContext): AnyContext => services
      const withServices = <B, F>(code: Effect.Effect<B, F>): Effect.Effect<B, F> =>
        Effect.updateContext(code, replaceServices)
      const scope = Scope.makeUnsafe()
      const start = Effect.suspend(() => Channel.toTransform(stream.channel)(upstream, scope))
      const addCloseFinalizer = Scope.addFinalizerExit(outerScope, (exit) => withServices(Scope.close(scope, exit)))
      return Effect.andThen(addCloseFinalizer, Effect.map(withServices(start), withServices))
    })
  ))
