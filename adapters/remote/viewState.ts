/**
 * The interface of a view's store. This file has no imports, so that the React and Preact hooks add nothing else to a
 * bundle.
 */

/** The state of a view in a page, at one moment. */
export interface ViewSnapshot<out A, out E> {
  /**
   * The latest value, which stays available while the connection is broken. It is `undefined` before the first value.
   *
   * Unchanged parts of a value keep their object identity, so React's `memo` can skip them.
   */
  readonly value: A | undefined
  /**
   * Why the view is not `"live"`, once that is known.
   *
   * In an ended store, this is `NotAllowed`, a middleware's error or a `CallError`. After the client's `close()`, it is
   * `undefined`.
   */
  readonly error: E | undefined
  /**
   * The status of the subscription.
   *
   * - `"connecting"`: no value has arrived yet.
   * - `"live"`: the value follows the process's state.
   * - `"reconnecting"`: the server or the process is unreachable, so the value may be stale. The store reconnects
   *   automatically.
   * - `"ended"`: the server has rejected the subscription, or the client was closed. Call `retry` to subscribe again. If
   *   the server's check of the login has failed, rather than denied access, the store also keeps asking by itself.
   *
   * A store that is `"reconnecting"` keeps retrying indefinitely. With the default timings, it notices within 15
   * seconds that the server can't reach the process.
   */
  readonly connection: "connecting" | "live" | "reconnecting" | "ended"
}

/**
 * A store that follows a view while it has subscribers. Its functions don't use `this`, so you can pass them as
 * callbacks.
 */
export interface ViewStore<out A, out E> {
  /** Calls the listener immediately, and after each change. Returns a function that unsubscribes. */
  readonly subscribe: (listener: (snapshot: ViewSnapshot<A, E>) => void) => () => void
  /** Returns the same object until something changes. */
  readonly getSnapshot: () => ViewSnapshot<A, E>
  /** Subscribes again with the current headers and cookies, and keeps the value. If the user changes, use `Remote.setUser`. */
  readonly retry: () => void
}

/** The snapshot of a store that has received nothing. */
export const CONNECTING: ViewSnapshot<never, never> = { value: undefined, error: undefined, connection: "connecting" }
