/** Views as stores, for `useSyncExternalStore`, Svelte, and pages without a framework. */
import { Cause, Effect, type Fiber } from "effect"
import type { ViewSource } from "./clients.ts"
import { CONNECTING, type ViewSnapshot, type ViewStore } from "./viewState.ts"
import { shareUnchanged } from "../../src/model/schemas/structuralSharing.ts"

type AnySnapshot = ViewSnapshot<unknown, unknown>

/** How long a call waits for its views. */
const REFRESH_MS = 5000

interface RefreshableStore extends ViewStore<unknown, unknown> {
  /** Waits for a value that is read after this moment, or for an error. A new stream begins with one, on every server. */
  readonly refresh: Effect.Effect<void>
}

const makeStore = ({ decode, follow }: ViewSource, name: string, everyMs: number): RefreshableStore => {
  /** Each refers to the store, so that one that is followed is not collected. */
  const subscriptions = new Set<{ readonly listener: (snapshot: AnySnapshot) => void; readonly store: object }>()
  let snapshot: AnySnapshot = CONNECTING
  let fiber: Fiber.Fiber<never, unknown> | undefined
  /** Callers that wait for the stream that is being opened, and for the one after it. */
  let refreshing: Array<() => void> = []
  let refreshingNext: Array<() => void> = []

  const refreshed = (goesOn: boolean): void => {
    const served = goesOn ? refreshing : [...refreshing, ...refreshingNext]
    refreshing = goesOn ? refreshingNext : []
    refreshingNext = []
    if (refreshing.length > 0) {
      stop()
      start(snapshot.connection === "live")
    }
    for (const resume of served) resume()
  }

  const show = (value: unknown, error: unknown, connection: AnySnapshot["connection"]): void => {
    snapshot = { value, error, connection }
    for (const { listener } of subscriptions) {
      try {
        listener(snapshot)
      } catch (thrown) {
        // reported as uncaught, like the error of an event listener: the view and its other listeners go on
        queueMicrotask(() => {
          throw thrown
        })
      }
    }
    refreshed(connection === "live")
  }

  const start = (hadValue = false): void => {
    const own = fiber = Effect.runFork(Effect.andThen(
      // listeners are not called from within `subscribe` a second time
      Effect.yieldNow,
      follow(name, {
        everyMs,
        onValue: (encoded) =>
          Effect.map(decode(name, encoded), (value) => {
            hadValue = true
            show(shareUnchanged(snapshot.value, value), undefined, "live")
          }),
        onBreak: (error) => show(snapshot.value, error, hadValue ? "reconnecting" : "connecting")
      })
    ))
    own.addObserver((exit) => {
      if (fiber !== own || exit._tag === "Success") return
      show(snapshot.value, Cause.hasInterruptsOnly(exit.cause) ? undefined : Cause.squash(exit.cause), "ended")
    })
  }

  const stop = (): void => {
    const stopped = fiber
    fiber = undefined
    stopped?.interruptUnsafe()
  }

  const store: RefreshableStore = {
    refresh: Effect.callback((resume) => {
      if (fiber === undefined || snapshot.error !== undefined || snapshot.connection === "ended") {
        return resume(Effect.void)
      }
      refreshingNext.push(() => resume(Effect.void))
      if (refreshing.length === 0) refreshed(true)
    }),
    getSnapshot: () => snapshot,
    subscribe: (listener) => {
      const subscription = { listener, store }
      listener(snapshot)
      subscriptions.add(subscription)
      if (fiber === undefined) start()
      return () => {
        subscriptions.delete(subscription)
        // later, since frameworks unsubscribe and subscribe again in one step
        queueMicrotask(() => {
          if (subscriptions.size > 0) return
          stop()
          snapshot = CONNECTING
          refreshed(false)
        })
      }
    },
    retry: () => {
      if (fiber === undefined) return
      stop()
      start()
      show(snapshot.value, undefined, snapshot.value === undefined ? "connecting" : "reconnecting")
    }
  }
  return store
}

/** The stores of one process type. Equal arguments give the same store for as long as anything refers to it. */
export class ViewStores {
  readonly #stores = new Map<string, readonly [name: string, WeakRef<RefreshableStore>]>()
  readonly #collected = new FinalizationRegistry<string>((key) => {
    if (this.#stores.get(key)?.[1].deref() === undefined) this.#stores.delete(key)
  })

  get(view: string, source: ViewSource, name: string, everyMs: number): ViewStore<unknown, unknown> {
    const key = JSON.stringify([view, name, everyMs])
    const known = this.#stores.get(key)?.[1].deref()
    if (known !== undefined) return known
    const store = makeStore(source, name, everyMs)
    this.#stores.set(key, [name, new WeakRef(store)])
    this.#collected.register(store, key)
    return store
  }

  /** Follows the views of a name again, unless they have its value: it has just been created. */
  retry(created: string): void {
    for (const store of this.#of(created)) if (store.getSnapshot().connection !== "live") store.retry()
  }

  /** Waits, for a limited time, until the followed views of a name have all that was changed before. */
  refresh(name: string): Effect.Effect<unknown> {
    const all = Effect.forEach(this.#of(name), ({ refresh }) => refresh, { concurrency: "unbounded" })
    return Effect.timeoutOrElse(all, { duration: REFRESH_MS, orElse: () => Effect.void })
  }

  #of(name: string): ReadonlyArray<RefreshableStore> {
    return [...this.#stores.values()].flatMap(([its, known]) => its === name && known.deref() || [])
  }
}
