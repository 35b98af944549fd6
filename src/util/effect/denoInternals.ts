/**
 * Repairs a memory leak of Deno, and leaves Deno's async context. This is the only file that relies on more
 * than Deno's public API.
 *
 * Effect creates an `AsyncResource` each time that a fiber waits, and resumes the fiber in the scope of that resource.
 * Deno adds the resource to the async context of its scope, and the next resource captures that context. So each
 * resource keeps the previous resource alive, and a fiber retains about 500 bytes for each of its waits, and for those
 * of the fibers that started it.
 *
 * The repair removes the resource from the context in which a fiber resumes. The other entries of that context, which
 * belong to `AsyncLocalStorage` and OpenTelemetry, stay. No public API can remove an entry, so the context is read from
 * `Deno.internal`.
 *
 * Delete the repair once the oldest supported Deno has no such leak.
 */
import { Effect } from "effect"
import { builtinModule } from "../runtime.ts"
import { Probe } from "./internalsProbe.ts"

type Callback = (this: unknown, ...args: Array<unknown>) => unknown

/** An async context has one entry for each async variable. Deno makes a new copy for each scope. */
type AsyncContext = Record<string, unknown>

type ReadContext = () => AsyncContext | undefined

interface Resource {
  readonly type?: string
  runInAsyncScope(callback: Callback, ...rest: Array<unknown>): unknown
}

interface AsyncHooks {
  readonly AsyncResource: { new (type: string): Resource; readonly prototype: Resource }
  readonly executionAsyncResource: () => Resource | undefined
}

interface DenoCore {
  readonly getAsyncContext?: ReadContext
  readonly setAsyncContext?: (context: AsyncContext | undefined) => void
}

interface Runtime {
  readonly Deno?: {
    readonly internal: symbol
    readonly [internal: symbol]: { readonly core?: DenoCore } | undefined
  }
}

/** Calls a function without Deno's async context. On other runtimes, the function keeps the current context. */
export const withoutDenoContext = <A>(run: () => A): A => {
  const { Deno } = globalThis as unknown as Runtime
  const { getAsyncContext, setAsyncContext } = Deno?.[Deno.internal]?.core ?? {}
  if (getAsyncContext === undefined || setAsyncContext === undefined) return run()
  const outer = getAsyncContext()
  setAsyncContext(undefined)
  try {
    return run()
  } finally {
    setAsyncContext(outer)
  }
}

/** Calls `read` in a new fiber that has just been resumed, and therefore runs in the scope of its own resource. */
const afterWait = <A>(read: () => A): A => Effect.runSync(Effect.map(Effect.yieldNow, read))

/**
 * Tries the repair on one fiber. Returns the key under which the async context holds the fiber's resource, if resuming
 * the fiber adds exactly that key, and deleting the key hides the resource.
 */
const findResourceKey = (hooks: AsyncHooks, readContext: ReadContext): string | undefined => {
  const outer = readContext()
  return afterWait(() => {
    const [inner, resource] = [readContext() ?? {}, hooks.executionAsyncResource()]
    const [key, ...others] = Object.keys(inner).filter((key) => inner[key] !== outer?.[key])
    if (key === undefined || others.length > 0) return undefined
    return Reflect.deleteProperty(inner, key) && hooks.executionAsyncResource() !== resource ? key : undefined
  })
}

/**
 * Stops the leak of async resources in all fibers of the program, including those that already run. Returns `false` if
 * fibers may still leak. Nothing changes on other runtimes, on a Deno without the leak, and after an earlier repair.
 */
const repairFiberResources = (): boolean => {
  const { Deno } = globalThis as unknown as Runtime
  if (Deno === undefined) return true
  const hooks = builtinModule<AsyncHooks>("node:async_hooks")
  const fiberResource = (): Resource | undefined => afterWait(() => hooks.executionAsyncResource())
  // Only a fiber that sees a new resource after each wait can retain its earlier resources.
  const hidesResources = (): boolean =>
    !(fiberResource() instanceof hooks.AsyncResource) || fiberResource() === fiberResource()
  if (hidesResources()) return true
  const readContext = Deno[Deno.internal]?.core?.getAsyncContext
  if (readContext === undefined) return false
  // A Deno that tracks the current resource outside the async context has no leak.
  if (afterWait(() => readContext()) === readContext()) return true
  const [key, type] = [findResourceKey(hooks, readContext), fiberResource()?.type]
  if (key === undefined || type === undefined) return false
  const { prototype } = hooks.AsyncResource
  const { runInAsyncScope } = prototype
  const withoutResource = (callback: Callback): Callback =>
    function (...args) {
      delete readContext()![key]
      return callback.apply(this, args)
    }
  // `Reflect.set` doesn't throw if the program has frozen the prototype.
  Reflect.set(prototype, "runInAsyncScope", function (this: Resource, callback: Callback, ...rest: Array<unknown>) {
    return runInAsyncScope.call(this, this.type === type ? withoutResource(callback) : callback, ...rest)
  })
  return hidesResources()
}

/** Applies the repair if it is needed, and tests that it has worked. */
export const asyncContextProbe: Probe = /* @__PURE__ */ new Probe(repairFiberResources)
