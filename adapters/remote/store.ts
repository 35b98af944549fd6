/** Views as stores, for `useSyncExternalStore`, Svelte, and pages without a framework. */
import { Cause, Effect, type Fiber } from "effect"
import type { ViewSource } from "./clients.ts"
import { CONNECTING, type ViewSnapshot, type ViewStore } from "./snapshot.ts"

type AnySnapshot = ViewSnapshot<unknown, unknown>

const makeStore = ({ decode, follow }: ViewSource, name: string, everyMs: number): ViewStore<unknown, unknown> => {
  /** Each refers to the store, so that one that is followed is not collected. */
  const subscriptions = new Set<{ readonly listener: (snapshot: AnySnapshot) => void; readonly store: object }>()
  let snapshot: AnySnapshot = CONNECTING
  let fiber: Fiber.Fiber<never, unknown> | undefined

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
  }

  const start = (): void => {
    let hadValue = false
    const own = fiber = Effect.runFork(Effect.andThen(
      // listeners are not called from within `subscribe` a second time
      Effect.yieldNow,
      follow(name, {
        everyMs,
        onValue: (encoded) =>
          Effect.map(decode(name, encoded), (value) => {
            hadValue = true
            show(value, undefined, "live")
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

  const store: ViewStore<unknown, unknown> = {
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
  readonly #stores = new Map<string, readonly [name: string, WeakRef<ViewStore<unknown, unknown>>]>()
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
    for (const [name, known] of this.#stores.values()) {
      const store = name === created ? known.deref() : undefined
      if (store?.getSnapshot().connection !== "live") store?.retry()
    }
  }
}
