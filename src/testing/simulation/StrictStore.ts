/**
 * Holds the content of the simulated `SharedStore`: keys, leases and the history of changes. Operations take no time.
 */
import { Result } from "effect"
import type {
  Compare,
  Keys,
  KeyValue,
  Lease,
  RangeResult,
  Step,
  StepResult,
  StoreError,
  Transaction,
  TransactionResult,
  WatchBatch,
  WatchEvent
} from "../../membership/strict/sharedStore.ts"
import type { Timeline } from "./Timeline.ts"

const encoder = new TextEncoder()

/** Orders strings by their UTF-8 bytes. Only surrogates sort differently in UTF-16, so they are ranked last. */
const compareKeys = (a: string, b: string): number => {
  let index = 0
  while (index < a.length && a[index] === b[index]) index++
  const rank = (unit: number): number =>
    Number.isNaN(unit) ? -1 : unit >= 0xd800 && unit < 0xe000 ? unit + 0x10000 : unit
  return rank(a.charCodeAt(index)) - rank(b.charCodeAt(index))
}

const isWithin = (key: string, { from, to }: Keys): boolean => compareKeys(key, from) >= 0 && compareKeys(key, to) < 0

const leaseNotFound = (id: string): Result.Result<never, StoreError> =>
  Result.fail({ reason: "LeaseNotFound", message: `the lease ${id} has ended` })

/** An in-memory store with leases, transactions and a history of changes, for simulations of strict backends. */
export class StrictStore {
  readonly #timeline: Timeline
  readonly #keys = new Map<string, { readonly kv: KeyValue; readonly lease: string | undefined }>()
  readonly #leases = new Map<string, { readonly ttlSeconds: number; readonly cancelEnd: () => void }>()
  #compactedRevision = 0
  /** The events of each revision. Invariant: `#history[r - 1 - #compactedRevision]` has the events of revision `r`. */
  readonly #history: Array<ReadonlyArray<WatchEvent>> = [[]]
  readonly #waiters = new Set<{ readonly revision: number; readonly wake: () => void }>()
  #lastLeaseId = 0

  constructor(timeline: Timeline) {
    this.#timeline = timeline
  }

  get #revision(): number {
    return this.#compactedRevision + this.#history.length
  }

  // ---- leases

  grant(ttlSeconds: number): Lease {
    return this.#extend(`${++this.#lastLeaseId}`, ttlSeconds)
  }

  keepAlive(id: string): Result.Result<Lease, StoreError> {
    const lease = this.#leases.get(id)
    if (lease === undefined) return leaseNotFound(id)
    lease.cancelEnd()
    return Result.succeed(this.#extend(id, lease.ttlSeconds))
  }

  revoke(id: string): void {
    this.#leases.get(id)?.cancelEnd()
    this.#leases.delete(id)
    this.#commit([...this.#keys].filter(([, { lease }]) => lease === id).map(([key]) => this.#delete(key)))
  }

  #extend(id: string, ttlSeconds: number): Lease {
    const cancelEnd = this.#timeline.at(this.#timeline.nowMs + ttlSeconds * 1000, () => this.revoke(id))
    this.#leases.set(id, { ttlSeconds, cancelEnd })
    return { id, ttlSeconds }
  }

  // ---- keys

  txn({ otherwise = [], then, when = [] }: Transaction): Result.Result<TransactionResult, StoreError> {
    const succeeded = when.every((compare) => this.#isSatisfied(compare))
    const steps = succeeded ? then : otherwise
    for (const step of steps) {
      const lease = "put" in step ? step.options?.lease : undefined
      if (lease !== undefined && !this.#leases.has(lease)) return leaseNotFound(lease)
    }
    const events: Array<WatchEvent> = []
    const results = steps.map((step) => this.#execute(step, events))
    this.#commit(events)
    return Result.succeed({ succeeded, revision: this.#revision, results })
  }

  /** Returns all keys of the range in one page, so that no caller needs to read at an earlier revision. */
  range(keys: Keys): RangeResult {
    const kvs = [...this.#keys.values()].map(({ kv }) => kv).filter(({ key }) => isWithin(key, keys))
    return { revision: this.#revision, kvs: kvs.sort((a, b) => compareKeys(a.key, b.key)), count: kvs.length }
  }

  #isSatisfied(compare: Compare): boolean {
    const { createRevision = 0, modRevision = 0, value } = this.#keys.get(compare.key)?.kv ?? {}
    if ("createRevision" in compare) return createRevision === compare.createRevision
    if ("value" in compare) {
      return value?.length === compare.value.length && value.every((byte, index) => byte === compare.value[index])
    }
    return compare.is === "<" ? modRevision < compare.modRevision : modRevision === compare.modRevision
  }

  #execute(step: Step, events: Array<WatchEvent>): StepResult {
    const nextRevision = this.#revision + 1
    if ("put" in step) {
      const value = typeof step.value === "string" ? encoder.encode(step.value) : Uint8Array.from(step.value)
      const createRevision = this.#keys.get(step.put)?.kv.createRevision ?? nextRevision
      const kv = { key: step.put, value, createRevision, modRevision: nextRevision }
      this.#keys.set(step.put, { kv, lease: step.options?.lease })
      events.push({ type: "put", kv })
    } else if ("deleteRange" in step) {
      const range = step.deleteRange
      for (const key of this.#keys.keys()) {
        if ("key" in range ? key === range.key : key.startsWith(range.prefix)) events.push(this.#delete(key))
      }
    }
    const revision = events.length > 0 ? nextRevision : this.#revision
    if (!("range" in step)) return { revision }
    const entry = this.#keys.get(step.range.key)
    return { revision, kvs: entry === undefined ? [] : [entry.kv] }
  }

  #delete(key: string): WatchEvent {
    this.#keys.delete(key)
    return { type: "delete", key, revision: this.#revision + 1 }
  }

  #commit(events: ReadonlyArray<WatchEvent>): void {
    if (events.length === 0) return
    this.#history.push(events)
    for (const waiter of this.#waiters) {
      if (waiter.revision > this.#revision) continue
      this.#waiters.delete(waiter)
      waiter.wake()
    }
  }

  // ---- watches

  /** Calls `wake` once the store has reached this revision. Returns a function that cancels the wait. */
  onRevision(revision: number, wake: () => void): () => void {
    const waiter = { revision, wake }
    if (revision <= this.#revision) wake()
    else this.#waiters.add(waiter)
    return () => void this.#waiters.delete(waiter)
  }

  /** Frees the history, which all watches must already have read, and advances the revision by `skipped`. */
  compact(skipped: number): void {
    this.#compactedRevision += this.#history.splice(0).length + skipped
  }

  /** Returns the changes of these keys, starting at the revision `from`. */
  changes(keys: Keys, from: number): WatchBatch {
    const events = this.#history.slice(Math.max(0, from - 1 - this.#compactedRevision)).flat()
      .filter((event) => isWithin(event.type === "put" ? event.kv.key : event.key, keys))
    return { revision: this.#revision, events }
  }
}
