/**
 * The context of `AsyncLocalStorage`. A fiber inherits the context in which it starts, and the engine often starts a
 * process's code on the stack of an unrelated request. So the engine first enters the context of the process's layer.
 */
import { type Context, Effect, Fiber } from "effect"

/** Runs a function in a captured context of `AsyncLocalStorage`. */
export type EnterContext = <A>(run: () => A) => A

interface ProcessWithBuiltins {
  readonly versions?: { readonly node?: string }
  readonly getBuiltinModule?: (id: string) => { AsyncResource: new (type: string) => { runInAsyncScope: EnterContext } }
}

/**
 * Captures the current context of `AsyncLocalStorage`. Has no effect on a runtime without `process.getBuiltinModule`.
 */
export const captureContext = (): EnterContext => {
  const { process } = globalThis as { readonly process?: ProcessWithBuiltins }
  const AsyncResource = process?.getBuiltinModule?.("node:async_hooks")?.AsyncResource
  if (AsyncResource === undefined) return (run) => run()
  const capturedResource = new AsyncResource("sworm")
  // Before Node 24, `run` and `enterWith` write into the current resource, so each function needs its own resource.
  return parseInt(process?.versions?.node ?? "") < 24
    ? (run) => capturedResource.runInAsyncScope(() => new AsyncResource("sworm")).runInAsyncScope(run)
    : (run) => capturedResource.runInAsyncScope(run)
}

/** Runs an effect in a captured context of `AsyncLocalStorage`, which requires a new fiber. */
export const inContext = <A, E>(enter: EnterContext, effect: Effect.Effect<A, E>): Effect.Effect<A, E> =>
  Effect.contextWith((services: Context.Context<never>) =>
    Effect.acquireUseRelease(
      Effect.sync(() => enter(() => Effect.runForkWith(services)(effect))),
      Fiber.join,
      Fiber.interrupt
    )
  )
