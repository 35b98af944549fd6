/**
 * Keeps the names of a sworm, or of one of its groups, sorted by their UTF-8 bytes, so that a page of a list needs no
 * scan. The first list request builds the sorted order, and the directory updates it until it is dropped. A program
 * that never lists names pays nothing.
 */
import { SortedKeys } from "../../model/rows/sortedKeys.ts"
import type { StoredQuery } from "../../Registry.ts"
import { getOrInsert } from "../../util/getOrInsert.ts"
import { SLICE_SIZE } from "../../util/slices.ts"

/**
 * Reads the names of a sworm or a group in any order. The reader may pause, and the names that are added to
 * `NameOrders` meanwhile may be omitted. The iterator yields `undefined` for a name of another sworm, so that skipping
 * names counts as work, too.
 */
export type ReadNames = (sworm: string, group: string | undefined) => Iterable<string | undefined>

interface NameOrder {
  readonly names: SortedKeys
  /** The names that have yet to be added; `undefined` once the order is complete. */
  unreadNames: Iterator<string | undefined> | undefined
  /** Whether a list has needed the order since the last `dropUnused`. */
  isUsed: boolean
}

export class NameOrders {
  readonly #readNames: ReadNames
  /** The orders by sworm and group. The group `undefined` has all names of its sworm. */
  readonly #sworms = new Map<string, Map<string | undefined, NameOrder>>()

  constructor(read: ReadNames) {
    this.#readNames = read
  }

  get isEmpty(): boolean {
    return this.#sworms.size === 0
  }

  /** Whether a sworm has a sorted order, in which case the directory must report changes of its names. */
  has(sworm: string): boolean {
    return this.#sworms.size > 0 && this.#sworms.has(sworm)
  }

  /**
   * Returns the next page of names, which may include deleted processes. While the order is incomplete, this method
   * adds one slice of names to it and returns `undefined`. The caller must then yield and call it again.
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
    // An order that is built in one slice isn't cached, so that listing many small groups doesn't use up memory.
    if (order.unreadNames === undefined) return order.names.page(query)
    getOrInsert(this.#sworms, sworm, () => new Map()).set(group, order)
    return undefined
  }

  add(sworm: string, name: string, group?: string): void {
    if (!this.isEmpty) this.#sworms.get(sworm)?.get(group)?.names.add(name)
  }

  delete(sworm: string, name: string, group?: string): void {
    if (!this.isEmpty) this.#sworms.get(sworm)?.get(group)?.names.delete(name)
  }

  /** Updates the orders after the groups of a name have changed. */
  regroup(sworm: string, name: string, before: ReadonlyArray<string>, after: ReadonlyArray<string>): void {
    if (!this.has(sworm)) return
    for (const group of before) this.delete(sworm, name, group)
    for (const group of after) this.add(sworm, name, group)
  }

  /** Drops the orders that no list has needed since the last call. */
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
