/** Decides which of a node's queued changes share a transaction. */
import type { NameRequest } from "./nameRules.ts"
import type { Compare, Step } from "./sharedStore.ts"
import { keyOf } from "./transactionSteps.ts"

/** The number of steps, and of conditions, that every store accepts in a transaction. By default, etcd accepts 128. */
export const STANDARD_STEPS = 120
/** The maximum size of the keys and values in a batch, unless the batch is a single change. */
const MAX_BYTES = 512 * 1024
/**
 * A batch exceeds `STANDARD_STEPS` only up to this size. PostgreSQL receives twice as many bytes, as hex digits. On a
 * congested link, a larger batch would delay the renewals of leases, or never arrive within its timeout.
 */
const MAX_EXTENDED_BYTES = 64 * 1024
/** The maximum number of steps for each kind of name request. */
const STEPS_PER_REQUEST: Readonly<Record<NameRequest["_tag"], number>> = {
  Hold: 2,
  Pass: 1,
  Announce: 1,
  Free: 4,
  Alias: 1,
  Unalias: 2
}

/** The parts of a change that determine its place in a batch. */
export interface BatchedChange {
  /** The change's requests for names. Nothing is written unless all requests are granted. */
  readonly requests: ReadonlyArray<readonly [name: string, request: NameRequest]>
  /** Additional steps of the transaction. */
  readonly writes: ReadonlyArray<Step>
  /** Additional conditions of the transaction. */
  readonly when?: ReadonlyArray<Compare> | undefined
  /** Called just before the change is sent. Returning `false` drops the change. */
  readonly isWanted?: (() => boolean) | undefined
}

export interface BatchRules<Change> {
  readonly maxSteps: number
  /** The key that holds the version of this node's registry section. Only its last write in a batch counts. */
  readonly versionKey: string
  readonly bytesOf: (change: Change) => number
}

/**
 * Removes as many changes from the front of the queue as fit into one transaction, and returns those that are still
 * wanted. Each name and each key appears at most once in the batch, except for `versionKey`.
 */
export const takeBatch = <Change extends BatchedChange>(
  queue: Array<Change>,
  { bytesOf, maxSteps, versionKey }: BatchRules<Change>
): ReadonlyArray<Change> => {
  const batch: Array<Change> = []
  const touchedKeys = new Set<string>()
  // Every transaction has the two conditions of `LossCheck`.
  let conditions = 2
  let steps = 0
  let bytes = 0
  let index = 0
  for (; index < queue.length; index++) {
    const change = queue[index]!
    if (change.isWanted?.() === false) continue
    const keys = change.requests.map((request) => request[0])
    for (const write of change.writes) if (keyOf(write) !== versionKey) keys.push(keyOf(write))
    conditions += 2 * change.requests.length + (change.when?.length ?? 0)
    steps += change.writes.length
    for (const request of change.requests) steps += STEPS_PER_REQUEST[request[1]._tag]
    bytes += bytesOf(change)
    const length = Math.max(conditions, steps)
    const isFull = length > maxSteps || bytes > (length > STANDARD_STEPS ? MAX_EXTENDED_BYTES : MAX_BYTES)
    if (batch.length > 0 && (isFull || keys.some((key) => touchedKeys.has(key)))) break
    for (const key of keys) touchedKeys.add(key)
    batch.push(change)
  }
  queue.splice(0, index)
  return batch
}
