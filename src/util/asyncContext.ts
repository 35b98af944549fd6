/**
 * The context of `AsyncLocalStorage`. A fiber keeps the one in which it has started, and the engine often starts a process's code
 * on the stack of an unrelated request. So it enters the context of the process's layer first.
 */
import { type Context, Effect, Fiber } from "effect"

/** Runs a function in a captured context. */
export type EnterContext = <A>(run: () => A) => A

interface HookedProgram {
  readonly versions?: { readonly node?: string }
  readonly getBuiltinModule?: (id: string) => { AsyncResource: new (type: string) => { runInAsyncScope: EnterContext } }
}

/** Captures the present context; has no effect on a runtime without `process.getBuiltinModule`. */
export const captureContext = (): EnterContext => {
  const { process } = globalThis as { readonly process?: HookedProgram }
  const AsyncResource = process?.getBuiltinModule?.("node:async_hooks")?.AsyncResource
  if (AsyncResource === undefined) return (run) => run()
  const captured = new AsyncResource("sworm")
  // before Node 24, `run` and `enterWith` write into the current resource, so each function needs its own
  return parseInt(process?.versions?.node ?? "") < 24
    ? (run) => captured.runInAsyncScope(() => new AsyncResource("sworm")).runInAsyncScope(run)
    : (run) => captured.runInAsyncScope(run)
}

/** Runs an effect in a captured context, which takes a new fiber. */
export const inContext = <A, E>(enter: EnterContext, effect: Effect.Effect<A, E>): Effect.Effect<A, E> =>
  Effect.contextWith((services: Context.Context<never>) =>
    Effect.acquireUseRelease(
      Effect.sync(() => enter(() => Effect.runForkWith(services)(effect))),
      Fiber.join,
      Fiber.interrupt
    )
  )
