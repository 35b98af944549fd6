/**
 * The context of `AsyncLocalStorage`. A fiber inherits the context in which it starts, and the engine often starts a
 * process's code on the stack of an unrelated request. So the engine first enters the context of the process's layer.
 * The shared work of a web server enters an empty context, since a request may have built its layer.
 */
import { type Context, Effect, Fiber } from "effect"
import { builtinModule, checkRuntime, currentProcess, hasBuiltinModules, runtimeErrorOf } from "../runtime.ts"
import { withoutDenoContext } from "./denoInternals.ts"

/** Runs a function in a captured context of `AsyncLocalStorage`. */
export type EnterContext = <A>(run: () => A) => A

interface AsyncResourceModule {
  readonly AsyncResource: new (type: string) => { runInAsyncScope: EnterContext }
}

/**
 * Stands for a context that can't be captured. Only entering it fails, because browsers import this module and the
 * declarations of sworms, and both capture a context.
 */
const failToEnter: EnterContext = () => {
  throw runtimeErrorOf(currentProcess())
}

/** Captures the current context of `AsyncLocalStorage`. */
export const captureContext = (): EnterContext => {
  if (!hasBuiltinModules()) return failToEnter
  const { AsyncResource } = builtinModule<AsyncResourceModule>("node:async_hooks")
  const capturedResource = new AsyncResource("sworm")
  return (run) => capturedResource.runInAsyncScope(run)
}

/** The properties in which Node's resources hold their stores. The second is used with `--no-async-context-frame`. */
const NODE_STORE_KEYS: ReadonlyArray<string | undefined> = ["context_frame", "kResourceStore"]

/** Returns the current context without its stores, which Node and Deno allow only through their internals. */
const captureWithoutStores = (): EnterContext => {
  if (!hasBuiltinModules()) return failToEnter
  const { AsyncResource } = builtinModule<AsyncResourceModule>("node:async_hooks")
  const resource = withoutDenoContext(() => new AsyncResource("sworm"))
  for (const key of Object.getOwnPropertySymbols(resource)) {
    if (NODE_STORE_KEYS.includes(key.description)) Reflect.deleteProperty(resource, key)
  }
  return resource.runInAsyncScope(captureContext)
}

/** A WebAssembly module whose start function is its import `a.b`. */
const CALLING_MODULE = [0, 97, 115, 109, 1, 0, 0, 0, 1, 4, 1, 96, 0, 0, 2, 7, 1, 1, 97, 1, 98, 0, 0, 8, 1, 0]

interface WithWebAssembly {
  readonly WebAssembly?: { instantiate(bytes: Uint8Array, imports: object): Promise<unknown> }
}

/**
 * A context without any store, for which no runtime has a public API. Bun's stores can't be erased. Bun evaluates an imported
 * module without them, but not a required or bundled one. So on Bun, a callback of WebAssembly's compiler, which gets no
 * context, captures the context again a few milliseconds later.
 */
class EmptyContext {
  enter: EnterContext = captureWithoutStores()
  pendingCapture: Promise<unknown> | undefined

  constructor() {
    const { WebAssembly } = globalThis as WithWebAssembly
    if (currentProcess()?.versions?.bun === undefined || WebAssembly === undefined) return
    const imports = { a: { b: () => void (this.enter = captureContext()) } }
    const finish = (): void => this.pendingCapture = undefined
    this.pendingCapture = WebAssembly.instantiate(Uint8Array.from(CALLING_MODULE), imports).then(finish, finish)
  }
}

const emptyContext = /* @__PURE__ */ new EmptyContext()

/** Runs a function in a context that belongs to no request, even if a request has started the node. */
export const outsideRequests: EnterContext = (run) => emptyContext.enter(run)

/**
 * Waits, in real time, until `outsideRequests` also holds if a request has just loaded Sworm. Dies on an unsupported
 * runtime, since a web server can serve live queries without a node that would have rejected the runtime.
 */
export const awaitEmptyContext = (): Effect.Effect<unknown> => {
  const { pendingCapture } = emptyContext
  const awaitCapture = pendingCapture === undefined ? Effect.void : Effect.promise(() => pendingCapture)
  return Effect.andThen(Effect.orDie(checkRuntime), awaitCapture)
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
