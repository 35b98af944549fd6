import { Effect, MutableRef, Ref } from "effect"
import { Probe } from "./internalsProbe.ts"

/** Receives the writes to a `Ref`. The watcher is an object, because a callback would cost each process a closure. */
interface RefWatcher {
  onWrite(ref: Ref.Ref<unknown>, value: unknown): void
}

/** The `MutableRef` inside a `Ref`. Effect's functions write by assigning to its `current`. */
class WatchedCell {
  value: unknown
  readonly #ref: Ref.Ref<unknown>
  readonly #watcher: RefWatcher

  constructor(ref: Ref.Ref<unknown>, watcher: RefWatcher) {
    this.value = Ref.getUnsafe(ref)
    this.#ref = ref
    this.#watcher = watcher
  }

  get current(): unknown {
    return this.value
  }

  set current(value: unknown) {
    this.#watcher.onWrite(this.#ref, value)
  }
}
Object.setPrototypeOf(WatchedCell.prototype, MutableRef.make(undefined))

/** Redirects each write of a `Ref` to the watcher, unless the `Ref` already has a watcher. */
export const watchRef = (ref: Ref.Ref<unknown>, watcher: RefWatcher): void => {
  if (!(ref.ref instanceof WatchedCell)) Object.assign(ref, { ref: new WatchedCell(ref, watcher) })
}

/** Returns a new `Ref` that has a watcher. */
export const watchedRef = (value: unknown, watcher: RefWatcher): Ref.Ref<unknown> => {
  const ref = Ref.makeUnsafe(value)
  watchRef(ref, watcher)
  return ref
}

/** Sets any `Ref`, without calling its watcher. */
export const setUnwatched = ({ ref }: Ref.Ref<unknown>, value: unknown): void =>
  void (ref instanceof WatchedCell ? ref.value = value : MutableRef.set(ref, value))

/** Tests that Effect's functions read a watched `Ref` through its cell, and that each write reaches the watcher. */
export const refWritesProbe: Probe = /* @__PURE__ */ new Probe(() => {
  const written: Array<unknown> = []
  const ref = watchedRef("first", { onWrite: (_, value) => void written.push(value) })
  setUnwatched(ref, "unwatched")
  Effect.runSync(Effect.all([Ref.set(ref, 1), Ref.update(ref, () => 2), Ref.modify(ref, () => [undefined, 3])]))
  return written.join() === "1,2,3" && Effect.runSync(Ref.get(ref)) === "unwatched"
})
