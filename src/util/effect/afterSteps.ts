import { type Cause, Channel, Effect, Exit, Pull, Scope, Stream } from "effect"

type AnyStream = Stream.Stream<unknown, unknown>

/**
 * Passes the outcome of a stream's start, and of each pull, through `after`. The stream's finalizers run before its end
 * or failure reaches `after`. All of that costs no more than one `Stream.catchCause`.
 */
export const afterSteps = (
  stream: AnyStream,
  after: <A>(exit: Exit.Exit<A, unknown>) => Effect.Effect<A, unknown>
): AnyStream =>
  Stream.fromChannel(Channel.fromTransform((upstream, outerScope) => {
    const scope = Scope.forkUnsafe(outerScope)
    const onFailure = (cause: Cause.Cause<unknown>): Effect.Effect<never, unknown> =>
      Effect.flatMap(
        Effect.exit(Effect.uninterruptible(Scope.close(scope, Pull.doneExitFromCause(cause)))),
        (closeExit) => after<never>(Exit.failCause(closeExit._tag === "Failure" ? closeExit.cause : cause))
      )
    const wrap = <A>(step: Effect.Effect<A, unknown>): Effect.Effect<A, unknown> =>
      Effect.matchCauseEffect(step, { onFailure, onSuccess: (value) => after(Exit.succeed(value)) })
    return Effect.map(wrap(Channel.toTransform(stream.channel)(upstream, scope)), wrap)
  }))
