/**
 * The context of `AsyncLocalStorage`. A fiber inherits the context in which it starts, and the engine often starts a
 * process's code on the stack of an unrelated request. So the engine first enters the context of the process's layer.
 * Work that a web server shares among requests enters an empty context, since a request may have built the routes.
 */
import { type Context, Effect, Fiber } from "effect"
import { withoutDenoContext } from "./denoInternals.ts"

/** Runs a function in a captured context of `AsyncLocalStorage`. */
export type EnterContext = <A>(run: () => A) => A

interface ProcessWithBuiltins {
  readonly versions?: { readonly node?: string }
  readonly getBuiltinModule?: (id: string) => { AsyncResource: new (type: string) => { runInAsyncScope: EnterContext } }
}

const currentProcess = () => (globalThis as { readonly process?: ProcessWithBuiltins }).process
const asyncResourceClass = () => currentProcess()?.getBuiltinModule?.("node:async_hooks")?.AsyncResource

/**
 * Captures the current context of `AsyncLocalStorage`. Has no effect on a runtime without `process.getBuiltinModule`.
 */
export const captureContext = (): EnterContext => {
  const AsyncResource = asyncResourceClass()
  if (AsyncResource === undefined) return (run) => run()
  const capturedResource = new AsyncResource("sworm")
  // Before Node 24, `run` and `enterWith` write into the current resource, so each function needs its own resource.
  return parseInt(currentProcess()?.versions?.node ?? "") < 24
    ? (run) => capturedResource.runInAsyncScope(() => new AsyncResource("sworm")).runInAsyncScope(run)
    : (run) => capturedResource.runInAsyncScope(run)
}

/** The properties in which Node's resources hold their stores: one frame since Node 24, and one for each store before. */
const NODE_STORE_KEYS: ReadonlyArray<string | undefined> = ["context_frame", "kResourceStore"]

/**
 * Returns a context without any store. No runtime has a public API for that. Bun evaluates imported modules in such a
 * context, so this must run during an import. Node and Deno keep the context of the `import()`, which is therefore erased.
 */
const captureEmptyContext = (): EnterContext => {
  const AsyncResource = asyncResourceClass()
  if (AsyncResource === undefined) return captureContext()
  const resource = withoutDenoContext(() => new AsyncResource("sworm"))
  for (const key of Object.getOwnPropertySymbols(resource)) {
    if (NODE_STORE_KEYS.includes(key.description)) Reflect.deleteProperty(resource, key)
  }
  return resource.runInAsyncScope(captureContext)
}

/** Runs a function in a context that belongs to no request, even if a request has started the node. */
export const outsideRequests: EnterContext = /* @__PURE__ */ captureEmptyContext()

/** Runs an effect in a captured context of `AsyncLocalStorage`, which requires a new fiber. */
export const inContext = <A, E>(enter: EnterContext, effect: Effect.Effect<A, E>): Effect.Effect<A, E> =>
  Effect.contextWith((services: Context.Context<never>) =>
    Effect.acquireUseRelease(
      Effect.sync(() => enter(() => Effect.runForkWith(services)(effect))),
      Fiber.join,
      Fiber.interrupt
    )
  )
