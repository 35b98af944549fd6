import { MutableRef, Ref } from "effect"

type OnWrite = (value: unknown) => void

/** The `MutableRef` inside a `Ref`. Effect's functions write by assigning to its `current`. */
class WatchedCell {
  value: unknown
  readonly #onWrite: OnWrite

  constructor(value: unknown, onWrite: OnWrite) {
    this.value = value
    this.#onWrite = onWrite
  }

  get current(): unknown {
    return this.value
  }

  set current(value: unknown) {
    this.#onWrite(value)
  }
}
Object.setPrototypeOf(WatchedCell.prototype, MutableRef.make(undefined))

/** Returns a `Ref` that leaves each write to `onWrite`. */
export const watchedRef = (value: unknown, onWrite: OnWrite): Ref.Ref<unknown> =>
  Object.assign(Ref.makeUnsafe(value), { ref: new WatchedCell(value, onWrite) })

/** Sets any `Ref`, without calling its `onWrite`. */
export const setUnwatched = ({ ref }: Ref.Ref<unknown>, value: unknown): void =>
  void (ref instanceof WatchedCell ? ref.value = value : MutableRef.set(ref, value))
