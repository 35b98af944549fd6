/**
 * The listeners of a client's session. A listener receives events and signals only after a snapshot. While it runs, it may
 * add or remove listeners, or clear the store.
 */
import { notify } from "../remote/notify.ts"

/** Receives the snapshots, events and signals of a room. */
export interface RoomListener<in State, in Event, in E = unknown, in Signal = unknown> {
  /** Receives a snapshot before the first event, and another one after each gap that the room can't replay. */
  readonly snapshot?: ((state: State) => void) | undefined
  /** Receives each event that follows the latest snapshot, once and in order. */
  readonly event?: ((event: Event) => void) | undefined
  /**
   * Receives the signals that arrive while the client is online, each at most once.
   *
   * A `"live"` client also misses signals while it reopens its stream: after a token has expired, and over HTTP
   * whenever the page adds or removes a view or a room.
   */
  readonly signal?: ((signal: Signal) => void) | undefined
  /**
   * Runs when the store has ended, with its error, or with `undefined` if the client was closed. The listener stays
   * registered, and continues if the store becomes live again.
   */
  readonly ended?: ((error: E | undefined) => void) | undefined
  /** Runs when a change of the user clears the store. Discard everything that the listener has received so far. */
  readonly reset?: (() => void) | undefined
}

type AnyRoomListener = RoomListener<unknown, unknown>

/** One call of `listen`. The same listener may be registered twice. */
interface ListenerEntry {
  readonly listener: AnyRoomListener
  /** Whether the listener has had a snapshot, or needs none. */
  hasSnapshot: boolean
}

/** Calls one method of a listener, if the listener has that method. */
export const callListener = (listener: AnyRoomListener, method: keyof AnyRoomListener, value?: unknown): void =>
  notify(() => listener[method]?.(value), undefined)

export class RoomListeners {
  readonly #entries = new Set<ListenerEntry>()

  get size(): number {
    return this.#entries.size
  }

  /** Whether a listener still waits for its first snapshot. */
  get needSnapshot(): boolean {
    return [...this.#entries].some(({ hasSnapshot }) => !hasSnapshot)
  }

  /** Adds a listener, and returns the function that removes it. */
  add(listener: AnyRoomListener, hasSnapshot: boolean): () => void {
    const entry = { listener, hasSnapshot }
    this.#entries.add(entry)
    return () => void this.#entries.delete(entry)
  }

  /** Passes a snapshot to the listeners, until one of them clears the store. */
  passSnapshot(state: unknown, isCleared: () => boolean): void {
    this.#forEach((entry) => {
      if (isCleared()) return
      entry.hasSnapshot = true
      callListener(entry.listener, "snapshot", state)
    })
  }

  pass(method: "event" | "signal", value: unknown): void {
    this.#forEach(({ hasSnapshot, listener }) => {
      if (hasSnapshot) callListener(listener, method, value)
    })
  }

  passEnd(error: unknown): void {
    this.#forEach(({ listener }) => callListener(listener, "ended", error))
  }

  /** Makes the current listeners wait for a new snapshot, and returns the function that calls their `reset`. */
  clear(): () => void {
    const entries = [...this.#entries]
    for (const entry of entries) entry.hasSnapshot = false
    return () => this.#forEach(({ listener }) => callListener(listener, "reset"), entries)
  }

  /** Visits the listeners, except for those that are added or removed meanwhile. */
  #forEach(visit: (entry: ListenerEntry) => void, entries: ReadonlyArray<ListenerEntry> = [...this.#entries]): void {
    for (const entry of entries) if (this.#entries.has(entry)) visit(entry)
  }
}
