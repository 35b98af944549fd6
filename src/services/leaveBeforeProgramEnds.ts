/**
 * Makes a node leave its cluster before a signal ends a program that closes no layer, as with `Effect.runPromise`. A
 * layer can't close the layers above it, so the node leaves while those are still open, as with `Membership.leave`.
 */
import { Deferred, Effect, Exit, Scope } from "effect"
import type { Engine } from "../Engine.ts"
import { ProgramEnd } from "../util/programEnd.ts"

/** Creates the engine with `make`, and closes it when either the scope closes or the program is about to end. */
export const leaveBeforeProgramEnds = Effect.fnUntraced(function* <E, R>(
  make: Effect.Effect<Engine, E, R>
): Effect.fn.Return<Engine, E, R | Scope.Scope> {
  const delayProgramEnd = yield* ProgramEnd
  if (delayProgramEnd === undefined) return yield* make
  const runPromise = Effect.runPromiseWith(yield* Effect.context<never>())
  const closed = Deferred.makeUnsafe<void>()
  let unregister = (): void => {}
  let closer: "scope" | "program" | undefined
  yield* Effect.addFinalizer(() => Effect.andThen(Deferred.succeed(closed, undefined), Effect.sync(() => unregister())))
  const engineScope = yield* Scope.fork(yield* Effect.scope)
  const engine = yield* Scope.provide(make, engineScope)
  // The program may fail because its node leaves. Its layers then close, and must not cut the handoff short.
  yield* Effect.addFinalizer(() => (closer ??= "scope") === "program" ? Deferred.await(closed) : Effect.void)
  const leave = engine.membership.leave.pipe(
    Effect.ensuring(Effect.suspend(() => Scope.close(engineScope, Exit.void))),
    Deferred.into(closed)
  )
  unregister = delayProgramEnd(async () => {
    if (closer === undefined) {
      closer = "program"
      await runPromise(leave)
    }
    await runPromise(Deferred.await(closed))
  })
  return engine
})
