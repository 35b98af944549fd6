/**
 * Batched lookups of keys in the store. Keys that are requested while a request is under way go together into the next one,
 * each key once. Otherwise many lookups at once would delay the renewal of this node's lease.
 */
import { Cause, Effect, Exit } from "effect"
import type { KeyValue, SharedStore, StoreError } from "./sharedStore.ts"
import { getOrInsert } from "../../util/getOrInsert.ts"

type Resume = (answer: Exit.Exit<KeyValue | undefined, StoreError>) => void

/** Below the limit of a transaction. */
const MAX_KEYS = 120

/** Lookups fail, and are not interrupted, when this node shuts down. */
const ended: Exit.Exit<never, StoreError> = Exit.fail({ reason: "Unreachable", message: "this node is shutting down" })

export class KeyLookups {
  readonly #store: SharedStore
  readonly #fork: (effect: Effect.Effect<unknown>) => void
  readonly #waiting = new Map<string, Set<Resume>>()
  #isLooking = false

  /** `fork` runs an effect for as long as the node runs. */
  constructor(store: SharedStore, fork: (effect: Effect.Effect<unknown>) => void) {
    this.#store = store
    this.#fork = fork
  }

  /** Reads a key. The value is current: a request that was sent before this call doesn't answer it. */
  look(key: string): Effect.Effect<KeyValue | undefined, StoreError> {
    return Effect.callback((resume) => {
      const asking = getOrInsert(this.#waiting, key, () => new Set()).add(resume)
      if (!this.#isLooking) {
        this.#isLooking = true
        this.#fork(Effect.onInterrupt(this.#all, () => Effect.sync(() => this.#end())))
      }
      return Effect.sync(() => {
        asking.delete(resume)
        if (asking.size === 0 && this.#waiting.get(key) === asking) this.#waiting.delete(key)
      })
    })
  }

  #end(): void {
    this.#isLooking = false
    for (const asking of this.#waiting.values()) for (const resume of asking) resume(ended)
    this.#waiting.clear()
  }

  readonly #all: Effect.Effect<void> = Effect.suspend(() => {
    if (this.#waiting.size === 0) {
      this.#isLooking = false
      return Effect.void
    }
    const batch = [...this.#waiting].slice(0, MAX_KEYS)
    for (const [key] of batch) this.#waiting.delete(key)
    const response = this.#store.txn({ then: batch.map(([key]) => ({ range: { key } })) })
    const values = Effect.map(response, ({ results }) => results.map(({ kvs }) => kvs?.[0]))
    return Effect.onExit(values, (exit) =>
      Effect.sync(() => {
        const isEnded = Exit.isFailure(exit) && Cause.hasInterruptsOnly(exit.cause)
        batch.forEach(([, asking], at) => {
          for (const resume of asking) resume(isEnded ? ended : Exit.map(exit, (all) => all[at]))
        })
      })).pipe(Effect.ignore, Effect.andThen(this.#all))
  })
}
