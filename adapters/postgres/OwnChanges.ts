/**
 * Remembers the key changes that this node has just written, so that its watch does not have to read them back from the
 * server.
 */
import type { Keys, Step, WatchBatch, WatchEvent } from "../../src/membership/strict/sharedStore.ts"
import { compareUtf8 } from "../../src/util/compareUtf8.ts"
import { bytesOf } from "./encoding.ts"

/** How many revisions are remembered. A watch that is further behind reads the changes from the server. */
const REVISIONS_MAX = 16

const keyOf = (event: WatchEvent): string => event.type === "put" ? event.kv.key : event.key

/**
 * Returns the watch events that a transaction has caused, or `undefined` if they can't be derived from its steps alone.
 */
const eventsOf = (steps: ReadonlyArray<Step>, revision: number): ReadonlyArray<WatchEvent> | undefined => {
  const events: Array<WatchEvent> = []
  for (const step of steps) {
    if ("range" in step) continue
    if ("put" in step) {
      const kv = { key: step.put, value: bytesOf(step.value), createRevision: revision, modRevision: revision }
      events.push({ type: "put", kv })
    } else if ("key" in step.deleteRange) events.push({ type: "delete", key: step.deleteRange.key, revision })
    else return undefined
  }
  // The events are known only if the transaction has put a key. A transaction with only deletions may have changed
  // nothing, and `revision` then belongs to another transaction.
  return events.some(({ type }) => type === "put") ? events : undefined
}

/** A cache of the watch events that this node's latest transactions have caused. */
export class OwnChanges {
  #recentBatches: Array<WatchBatch> = []

  /** Records the steps that a successful transaction has executed. */
  add(steps: ReadonlyArray<Step>, revision: number): void {
    const events = eventsOf(steps, revision)
    if (events !== undefined && this.#recentBatches.push({ revision, events }) > REVISIONS_MAX) {
      this.#recentBatches.shift()
    }
  }

  /** Returns the changes of these keys in the revision that follows `after`, if this node has written that revision. */
  next({ from, to }: Keys, after: number): WatchBatch | undefined {
    const batch = this.#recentBatches.find(({ revision }) => revision === after + 1)
    this.#recentBatches = this.#recentBatches.filter(({ revision }) => revision > after + 1)
    const isWatched = (key: string): boolean => compareUtf8(key, from) >= 0 && compareUtf8(key, to) < 0
    return batch && { revision: batch.revision, events: batch.events.filter((event) => isWatched(keyOf(event))) }
  }

  clear(): void {
    this.#recentBatches = []
  }
}
