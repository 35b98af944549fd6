/**
 * Keeps the names of a sworm, or of one of its groups, in the order of their UTF-8, so that a page of a list needs no scan. The first
 * list builds an order, and the directory updates it until it is dropped. A program that lists no names has no order.
 */
import { SortedKeys } from "../../model/rows/sortedKeys.ts"
import type { StoredQuery } from "../../Registry.ts"
import { getOrInsert } from "../../util/getOrInsert.ts"
import { SLICE_SIZE } from "../../util/slices.ts"

/**
 * Reads the names of a sworm or a group in any order, with breaks. It may omit the names that `NameOrders` is told of meanwhile.
 * `undefined` stands for a name of another sworm, whose reading has taken time, too.
 */
export type ReadNames = (sworm: string, group: string | undefined) => Iterable<string | undefined>

interface NameOrder {
  readonly names: SortedKeys
  /** The names that have yet to be added; `undefined` once the order is complete. */
  unread: Iterator<string | undefined> | undefined
  /** Whether a list has needed the order since the last `dropUnused`. */
  isUsed: boolean
}

export class NameOrders {
  readonly #read: ReadNames
  /** The orders by sworm and group. The group `undefined` has all names of its sworm. */
  readonly #sworms = new Map<string, Map<string | undefined, NameOrder>>()

  constructor(read: ReadNames) {
    this.#read = read
  }

  get isEmpty(): boolean {
    return this.#sworms.size === 0
  }

  /** Whether a sworm has an order, and so needs its changes to be reported. */
  has(sworm: string): boolean {
    return this.#sworms.size > 0 && this.#sworms.has(sworm)
  }

  /**
   * Returns the next names of a list, which include those that have ended. While the order is incomplete, this method adds one slice of
   * names to it and returns `undefined`, and the caller has to call it again after a break.
   */
  page(sworm: string, query: StoredQuery & { readonly limit: number }): ReadonlyArray<string> | undefined {
    const { group } = query
    const order = this.#sworms.get(sworm)?.get(group) ??
      { names: new SortedKeys(), unread: this.#read(sworm, group)[Symbol.iterator](), isUsed: true }
    order.isUsed = true
    for (let count = 0; count < SLICE_SIZE && order.unread !== undefined; count++) {
      const next = order.unread.next()
      if (next.done === true) order.unread = undefined
      else if (next.value !== undefined) order.names.add(next.value)
    }
    // An order that takes only one slice is not kept, so that lists of many small groups leave nothing behind.
    if (order.unread === undefined) return order.names.page(query)
    getOrInsert(this.#sworms, sworm, () => new Map()).set(group, order)
    return undefined
  }

  add(sworm: string, name: string, group?: string): void {
    if (!this.isEmpty) this.#sworms.get(sworm)?.get(group)?.names.add(name)
  }

  delete(sworm: string, name: string, group?: string): void {
    if (!this.isEmpty) this.#sworms.get(sworm)?.get(group)?.names.delete(name)
  }

  /** Follows a change of the groups of a name. */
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
