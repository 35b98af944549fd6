/**
 * Locks names, so that only one operation, such as a start, a move or a merge, runs on each name of this node at a
 * time. The reconciler skips locked names.
 */
import { Effect } from "effect"
import { keyOf } from "../protocol/table/keyOf.ts"
import { onExitOfBegun } from "../util/effect/effectInternals.ts"
import { catchAsDefect, isCompleted } from "../util/effect/exits.ts"
import { NameWaiters } from "./directory/nameWaiters.ts"

export class NameLocks {
  readonly #lockedKeys = new Set<string>()
  /**
   * The name whose operation is running synchronously right now. Most operations finish synchronously, so this field
   * saves an insertion into the set.
   */
  #currentName: string | undefined
  #currentSworm = ""
  readonly #waiters = new NameWaiters()
  readonly #onUnlock: (sworm: string, name: string) => void

  /** `onUnlock` is called whenever a name is unlocked. */
  constructor(onUnlock: (sworm: string, name: string) => void) {
    this.#onUnlock = onUnlock
  }

  isLocked(sworm: string, name: string): boolean {
    return (this.#currentName === name && this.#currentSworm === sworm) ||
      (this.#lockedKeys.size > 0 && this.#lockedKeys.has(keyOf(sworm, name)))
  }

  /** Locks a name until `end` is called. Returns `false` if the name is already locked. */
  begin(sworm: string, name: string): boolean {
    if (this.isLocked(sworm, name)) return false
    this.#lockedKeys.add(keyOf(sworm, name))
    return true
  }

  end(sworm: string, name: string): void {
    if (this.#lockedKeys.size > 0) this.#lockedKeys.delete(keyOf(sworm, name))
    this.#onUnlock(sworm, name)
    this.#waiters.wake(sworm, name)
  }

  /** Waits until a name is next unlocked. */
  unlocked(sworm: string, name: string): Effect.Effect<void> {
    return Effect.callback<void>((resume) => Effect.sync(this.#waiters.add(sworm, name, () => resume(Effect.void))))
  }

  /**
   * Locks a name, and runs the synchronous part of an operation. The caller must run the returned effect to finish the
   * operation. Returns `undefined` if the name is already locked.
   */
  run<A, E>(sworm: string, name: string, begin: () => Effect.Effect<A, E>): Effect.Effect<A, E> | undefined {
    if (this.isLocked(sworm, name)) return undefined
    // An operation may synchronously start an operation on another name. `#currentName` is then occupied, so the nested
    // operation is recorded in `#lockedKeys`.
    const isNested = this.#currentName !== undefined
    if (isNested) this.#lockedKeys.add(keyOf(sworm, name))
    else {
      this.#currentName = name
      this.#currentSworm = sworm
    }
    const operation = catchAsDefect(begin)
    if (!isNested) this.#currentName = undefined
    if (isCompleted(operation)) {
      this.end(sworm, name)
      return operation
    }
    this.#lockedKeys.add(keyOf(sworm, name))
    return onExitOfBegun(operation, () => this.end(sworm, name))
  }
}
