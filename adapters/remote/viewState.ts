/** The contract of a view's store. It has no imports, so that the hooks add nothing else to a page. */

/** The state of a view in a page, at one moment. */
export interface ViewSnapshot<out A, out E> {
  /** The latest value, also while the connection is broken; `undefined` before the first one. */
  readonly value: A | undefined
  /** Why the view is not `"live"`, once that is known. */
  readonly error: E | undefined
  /**
   * - `"connecting"`: there is no value yet.
   * - `"live"`: the value follows the process's state.
   * - `"reconnecting"`: the value may be out of date, since the server or the process is unreachable. The store goes on by itself.
   * - `"ended"`: by an error that is no matter of time, or since the client was closed. `retry` begins again.
   */
  readonly connection: "connecting" | "live" | "reconnecting" | "ended"
}

/** A view that is followed while it has subscribers. Its functions may be passed on without it. */
export interface ViewStore<out A, out E> {
  /** Calls the listener at once, and after each change. Returns the function that unsubscribes. */
  readonly subscribe: (listener: (snapshot: ViewSnapshot<A, E>) => void) => () => void
  /** Returns the same object until something changes. */
  readonly getSnapshot: () => ViewSnapshot<A, E>
  /** Follows the view anew, with the present headers: after a login, for example. */
  readonly retry: () => void
}

/** The snapshot of a store that has received nothing. */
export const CONNECTING: ViewSnapshot<never, never> = { value: undefined, error: undefined, connection: "connecting" }
