/**
 * Locks names: one operation at a time (a start, a move, a merge) on each name of this node. The reconciler skips locked
 * names.
 */
import { Effect } from "effect"
import { attempted, isOver } from "../util/done.ts"
import { onExitOfBegun } from "../util/effectInternals.ts"
import { keyOf } from "../util/keyOf.ts"
import { NameWaiters } from "./directory/nameWaiters.ts"

export class Operations {
  readonly #underWay = new Set<string>()
  /**
   * The name whose operation runs synchronously right now. Most operations end at once, and so need no insert into the
   * set.
   */
  #nameAtHand: string | undefined
  #swormAtHand = ""
  readonly #waiters = new NameWaiters()
  readonly #ended: (sworm: string, name: string) => void

  /** `ended` is called whenever a name is unlocked. */
  constructor(ended: (sworm: string, name: string) => void) {
    this.#ended = ended
  }

  isUnderWay(sworm: string, name: string): boolean {
    return (this.#nameAtHand === name && this.#swormAtHand === sworm) ||
      (this.#underWay.size > 0 && this.#underWay.has(keyOf(sworm, name)))
  }

  /** Locks a name until `end`; `false` if it is locked. */
  begin(sworm: string, name: string): boolean {
    if (this.isUnderWay(sworm, name)) return false
    this.#underWay.add(keyOf(sworm, name))
    return true
  }

  end(sworm: string, name: string): void {
    if (this.#underWay.size > 0) this.#underWay.delete(keyOf(sworm, name))
    this.#ended(sworm, name)
    this.#waiters.wake(sworm, name)
  }

  /** Waits until a name is next unlocked. */
  unlocked(sworm: string, name: string): Effect.Effect<void> {
    return Effect.callback<void>((resume) => Effect.sync(this.#waiters.add(sworm, name, () => resume(Effect.void))))
  }

  /**
   * Runs an operation under the lock, the first part synchronously; `undefined` if the name is locked. The caller must
   * run the returned effect.
   */
  run<A, E>(sworm: string, name: string, begin: () => Effect.Effect<A, E>): Effect.Effect<A, E> | undefined {
    if (this.isUnderWay(sworm, name)) return undefined
    // an operation may start another, on another name
    const isNested = this.#nameAtHand !== undefined
    if (isNested) this.#underWay.add(keyOf(sworm, name))
    else {
      this.#nameAtHand = name
      this.#swormAtHand = sworm
    }
    const operation = attempted(begin)
    if (!isNested) this.#nameAtHand = undefined
    if (isOver(operation)) {
      this.end(sworm, name)
      return operation
    }
    this.#underWay.add(keyOf(sworm, name))
    return onExitOfBegun(operation, () => this.end(sworm, name))
  }
}
