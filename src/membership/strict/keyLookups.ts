/**
 * Batches lookups of keys in the store. Keys that are requested while a request is in flight share the next request,
 * without duplicates. Otherwise, many concurrent lookups would delay the renewal of this node's lease.
 */
import { Cause, Effect, Exit } from "effect"
import { readKeys } from "./readKeys.ts"
import type { KeyValue, SharedStore, StoreError } from "./sharedStore.ts"

type Resume = (result: Exit.Exit<KeyValue | undefined, StoreError>) => void

/** The maximum number of keys in a batch, which must fit into one transaction. */
const MAX_KEYS = 120

/** When this node shuts down, lookups fail with this error instead of being interrupted. */
const shutdownFailure: Exit.Exit<never, StoreError> = Exit.fail({
  reason: "Unreachable",
  message: "this node is shutting down"
})

/** Reads single keys from the store, and combines concurrent reads into one request. */
export class KeyLookups {
  readonly #store: SharedStore
  readonly #fork: (effect: Effect.Effect<unknown>) => void
  readonly #onRevision: (revision: number) => void
  readonly #callersByKey = new Map<string, Set<Resume>>()
  #isReading = false

  /** `fork` runs an effect for as long as the node runs. `onRevision` gets the revision of each read before its callers do. */
  constructor(
    store: SharedStore,
    fork: (effect: Effect.Effect<unknown>) => void,
    onRevision: (revision: number) => void
  ) {
    this.#onRevision = onRevision
    this.#store = store
    this.#fork = fork
  }

  /** Reads the current value of a key. The result never comes from a request that was sent before this call. */
  read(key: string): Effect.Effect<KeyValue | undefined, StoreError> {
    return Effect.callback((resume) => {
      const callers = this.#callersByKey.getOrInsertComputed(key, () => new Set()).add(resume)
      if (!this.#isReading) {
        this.#isReading = true
        this.#fork(Effect.onInterrupt(this.#readBatches, () => Effect.sync(() => this.#failAll())))
      }
      return Effect.sync(() => {
        callers.delete(resume)
        if (callers.size === 0 && this.#callersByKey.get(key) === callers) this.#callersByKey.delete(key)
      })
    })
  }

  #failAll(): void {
    this.#isReading = false
    for (const callers of this.#callersByKey.values()) for (const resume of callers) resume(shutdownFailure)
    this.#callersByKey.clear()
  }

  readonly #readBatches: Effect.Effect<void> = Effect.suspend(() => {
    if (this.#callersByKey.size === 0) {
      this.#isReading = false
      return Effect.void
    }
    const batch = [...this.#callersByKey].slice(0, MAX_KEYS)
    for (const [key] of batch) this.#callersByKey.delete(key)
    const response = readKeys(this.#store, batch.map(([key]) => key))
    const values = Effect.map(response, (results) =>
      results.map(({ kvs, revision }) => {
        this.#onRevision(revision)
        return kvs[0]
      }))
    return Effect.onExit(values, (exit) =>
      Effect.sync(() => {
        const isShutdown = Exit.isFailure(exit) && Cause.hasInterruptsOnly(exit.cause)
        batch.forEach(([, callers], index) => {
          for (const resume of callers) resume(isShutdown ? shutdownFailure : Exit.map(exit, (all) => all[index]))
        })
      })).pipe(Effect.ignore, Effect.andThen(this.#readBatches))
  })
}
