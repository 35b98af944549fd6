/** Views as stores, for `useSyncExternalStore`, Svelte, and pages without a framework. */
import { Cause, Effect, type Fiber } from "effect"
import type { ViewSource } from "./clients.ts"
import type { ClearStore } from "./logins.ts"
import { notify } from "./notify.ts"
import { CONNECTING, type ViewSnapshot, type ViewStore } from "./viewState.ts"
import { shareUnchanged } from "../../src/model/schemas/structuralSharing.ts"

type AnySnapshot = ViewSnapshot<unknown, unknown>

/** How long a call with `waitForViews` waits for its views. */
const REFRESH_TIMEOUT_MS = 5000

interface RefreshableStore extends ViewStore<unknown, unknown> {
  /**
   * Waits for a value that the server reads after this moment, or for an error. It reopens the stream, because every
   * server begins a new stream with the current value.
   */
  readonly refresh: Effect.Effect<void>
  /** Subscribes again on the same socket. */
  readonly restart: () => void
}

const makeStore = (
  { decode, follow, link: { logins, services } }: ViewSource,
  name: string,
  everyMs: number
): RefreshableStore => {
  /** Each subscription refers to the store, so that a store with subscribers is not garbage-collected. */
  const subscriptions = new Set<{ readonly listener: (snapshot: AnySnapshot) => void; readonly store: object }>()
  let snapshot: AnySnapshot = CONNECTING
  let fiber: Fiber.Fiber<never, unknown> | undefined
  /** The callers of `refresh` that wait for the first value of the view's stream that is being opened. */
  let refreshWaiters: Array<() => void> = []
  /**
   * The callers of `refresh` that arrived after the current stream was requested. Its first value may be too old for
   * them, so they wait for another stream.
   */
  let nextRefreshWaiters: Array<() => void> = []

  /**
   * Resumes the callers of `refresh` for which the current stream has delivered a fresh value, and reopens the stream
   * if other callers are waiting. If the view is no longer live, all callers are resumed.
   */
  const advanceRefreshes = (isLive: boolean): void => {
    const servedWaiters = isLive ? refreshWaiters : [...refreshWaiters, ...nextRefreshWaiters]
    refreshWaiters = isLive ? nextRefreshWaiters : []
    nextRefreshWaiters = []
    if (refreshWaiters.length > 0) {
      stop()
      start(snapshot.connection === "live")
    }
    for (const resume of servedWaiters) resume()
  }

  const publish = (value: unknown, error: unknown, connection: AnySnapshot["connection"]): void => {
    snapshot = { value, error, connection }
    for (const { listener } of subscriptions) notify(listener, snapshot)
    advanceRefreshes(connection === "live")
  }

  const start = (hadValue = false): void => {
    const startedFiber = fiber = Effect.runForkWith(services)(Effect.andThen(
      // Yielding ensures that a listener is not called a second time from within `subscribe`.
      Effect.yieldNow,
      follow(name, {
        everyMs,
        onValue: (encoded) =>
          Effect.map(decode(name, encoded), (value) => {
            hadValue = true
            publish(shareUnchanged(snapshot.value, value), undefined, "live")
          }),
        onBreak: (error, hasEnded) =>
          publish(snapshot.value, error, hasEnded ? "ended" : hadValue ? "reconnecting" : "connecting")
      })
    ))
    startedFiber.addObserver((exit) => {
      if (fiber !== startedFiber || exit._tag === "Success") return
      publish(snapshot.value, Cause.hasInterruptsOnly(exit.cause) ? undefined : Cause.squash(exit.cause), "ended")
    })
  }

  const stop = (): void => {
    const stoppedFiber = fiber
    fiber = undefined
    stoppedFiber?.interruptUnsafe()
  }

  const restart = (): void => {
    stop()
    start()
    publish(snapshot.value, undefined, snapshot.value === undefined ? "connecting" : "reconnecting")
  }

  const clear: ClearStore = () => {
    stop()
    snapshot = CONNECTING
    return restart
  }

  const store: RefreshableStore = {
    refresh: Effect.callback((resume) => {
      if (fiber === undefined || snapshot.error !== undefined || snapshot.connection === "ended") {
        return resume(Effect.void)
      }
      nextRefreshWaiters.push(() => resume(Effect.void))
      if (refreshWaiters.length === 0) advanceRefreshes(true)
    }),
    getSnapshot: () => snapshot,
    subscribe: (listener) => {
      const subscription = { listener, store }
      listener(snapshot)
      subscriptions.add(subscription)
      logins.stores.add(clear)
      if (fiber === undefined) start()
      return () => {
        subscriptions.delete(subscription)
        // The stream stops in a microtask, because frameworks often unsubscribe and resubscribe in the same tick.
        queueMicrotask(() => {
          if (subscriptions.size > 0) return
          logins.stores.delete(clear)
          clear()
          advanceRefreshes(false)
        })
      }
    },
    restart: () => void (fiber && restart()),
    retry: () => {
      logins.renew()
      store.restart()
    }
  }
  return store
}

/** The stores of one process type. Equal arguments give the same store for as long as anything refers to it. */
export class ViewStores {
  readonly #stores = new Map<string, readonly [name: string, WeakRef<RefreshableStore>]>()
  readonly #finalizers = new FinalizationRegistry<string>((key) => {
    if (this.#stores.get(key)?.[1].deref() === undefined) this.#stores.delete(key)
  })

  get(view: string, source: ViewSource, name: string, everyMs: number): ViewStore<unknown, unknown> {
    const key = JSON.stringify([view, name, everyMs])
    const existing = this.#stores.get(key)?.[1].deref()
    if (existing !== undefined) return existing
    const store = makeStore(source, name, everyMs)
    this.#stores.set(key, [name, new WeakRef(store)])
    this.#finalizers.register(store, key)
    return store
  }

  /** Resubscribes to the views of a process that has just been created, except for the views that are already live. */
  retry(name: string): void {
    for (const store of this.#storesOf(name)) if (store.getSnapshot().connection !== "live") store.restart()
  }

  /**
   * Waits until the followed views of a process reflect all earlier changes, or until `REFRESH_TIMEOUT_MS` has passed.
   */
  refresh(name: string): Effect.Effect<unknown> {
    const refreshAll = Effect.forEach(this.#storesOf(name), ({ refresh }) => refresh, { concurrency: "unbounded" })
    return Effect.timeoutOrElse(refreshAll, { duration: REFRESH_TIMEOUT_MS, orElse: () => Effect.void })
  }

  #storesOf(name: string): ReadonlyArray<RefreshableStore> {
    return [...this.#stores.values()].flatMap(([storeName, ref]) => storeName === name && ref.deref() || [])
  }
}
