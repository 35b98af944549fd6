/**
 * Keeps the names of a sworm, or of one of its groups, sorted by their UTF-8 bytes, so that a page of a list needs no
 * scan. The first list request builds the sorted order, and the directory updates it until it is dropped. A program
 * that never lists names pays nothing.
 */
import { SortedKeys } from "../../model/rows/sortedKeys.ts"
import type { StoredQuery } from "../../Registry.ts"
import { SLICE_SIZE } from "../../util/pacing/timeSlicing.ts"
import { polling, type StartPolling } from "../../util/time/pollingLoops.ts"

/** A cached list is dropped after one or two such periods without a use. */
const IDLE_MS = 60_000

type Fork = Parameters<StartPolling>[0]

/**
 * Reads the names of a sworm or a group in any order. The reader may pause, and the names that are added to
 * `SortedNameCache` meanwhile may be omitted. The iterator yields `undefined` for a name of another sworm, so that skipping
 * names counts as work, too.
 */
export type ReadNames = (sworm: string, group: string | undefined) => Iterable<string | undefined>

interface SortedNameList {
  readonly names: SortedKeys
  /** The names that have yet to be inserted into `names`, or `undefined` once the sorted list is complete. */
  unreadNames: Iterator<string | undefined> | undefined
  /** Whether a `list` request has used these sorted names since the last `dropUnused`. */
  isUsed: boolean
}

/** Caches sorted lists of names, one for each sworm or group that has recently been listed. */
export class SortedNameCache {
  readonly #readNames: ReadNames
  /** The sorted name lists, by sworm and group. The list under the group `undefined` has all names of its sworm. */
  readonly #sworms = new Map<string, Map<string | undefined, SortedNameList>>()
  readonly #dropPeriodically = polling(IDLE_MS, () => !this.isEmpty, () => this.dropUnused())
  #fork: Fork | undefined

  constructor(read: ReadNames) {
    this.#readNames = read
  }

  /** From now on, unused lists are dropped by a fiber that `fork` starts. */
  dropUnusedWith(fork: Fork): void {
    this.#fork = fork
  }

  get isEmpty(): boolean {
    return this.#sworms.size === 0
  }

  /**
   * Whether a sorted name list is cached for the sworm, in which case the directory must report added and removed
   * names.
   */
  has(sworm: string): boolean {
    return this.#sworms.size > 0 && this.#sworms.has(sworm)
  }

  /**
   * Returns the next page of names, which may include deleted processes. While the sorted list is still being built,
   * this method inserts one batch of names and returns `undefined`. The caller must then yield and call it again.
   */
  page(sworm: string, query: StoredQuery & { readonly limit: number }): ReadonlyArray<string> | undefined {
    const { group } = query
    const order = this.#sworms.get(sworm)?.get(group) ??
      { names: new SortedKeys(), unreadNames: this.#readNames(sworm, group)[Symbol.iterator](), isUsed: true }
    order.isUsed = true
    for (let count = 0; count < SLICE_SIZE && order.unreadNames !== undefined; count++) {
      const next = order.unreadNames.next()
      if (next.done === true) order.unreadNames = undefined
      else if (next.value !== undefined) order.names.add(next.value)
    }
    // A sorted list that was built in a single batch isn't cached, so that listing many small groups doesn't use up
    // memory.
    if (order.unreadNames === undefined) return order.names.page(query)
    this.#sworms.getOrInsertComputed(sworm, () => new Map()).set(group, order)
    if (this.#fork !== undefined) this.#dropPeriodically(this.#fork)
    return undefined
  }

  add(sworm: string, name: string, group?: string): void {
    if (!this.isEmpty) this.#sworms.get(sworm)?.get(group)?.names.add(name)
  }

  delete(sworm: string, name: string, group?: string): void {
    if (!this.isEmpty) this.#sworms.get(sworm)?.get(group)?.names.delete(name)
  }

  /** Updates the sorted name lists after a process has joined or left groups. */
  regroup(sworm: string, name: string, before: ReadonlyArray<string>, after: ReadonlyArray<string>): void {
    if (!this.has(sworm)) return
    for (const group of before) this.delete(sworm, name, group)
    for (const group of after) this.add(sworm, name, group)
  }

  /** Drops the sorted name lists that no `list` request has used since the last call. */
  dropUnused(): void {
    for (const [sworm, orders] of this.#sworms) {
      for (const [group, order] of orders) {
        if (order.isUsed) order.isUsed = false
        else orders.delete(group)
      }
      if (orders.size === 0) this.#sworms.delete(sworm)
    }
  }
}
