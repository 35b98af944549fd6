/**
 * A map that keeps its entries in a doubly linked list, from the least to the most recently set. It serves as a queue
 * or an LRU cache.
 *
 * A `Map` has an order, too, but V8 keeps deleted entries until it rebuilds the table. Moving a key to the end of a
 * `Map`, and finding the first entry after deletions, therefore take time in proportion to the size. Here both take
 * constant time.
 */
import { LargeMap } from "./largeMap.ts"

interface ListNode<K, V> {
  /** The key of the entry. The field is called `name`, because `LargeMap` requires that. */
  readonly name: K
  value: V
  /** The previous node in the list. A deleted node points to itself. */
  previous: ListNode<K, V> | undefined
  /**
   * The next node in the list. A deleted node keeps this pointer, so that an iteration that is paused at the node can
   * continue.
   */
  next: ListNode<K, V> | undefined
}

interface NodeIndex<K, V> {
  readonly size: number
  get(key: K): ListNode<K, V> | undefined
  set(key: K, node: ListNode<K, V>): void
  delete(key: K): void
}

/** A map that orders its entries from the least to the most recently set, and finds the oldest in constant time. */
export class OrderedMap<K, V> {
  readonly #maxSize: number
  #nodes: NodeIndex<K, V> = new Map()
  #first: ListNode<K, V> | undefined
  #last: ListNode<K, V> | undefined

  constructor(maxSize: number = Infinity) {
    this.#maxSize = maxSize
  }

  /** Returns a map for millions of strings, which grows without long pauses. `seed` is the secret hash seed. */
  static large<V>(seed: number): OrderedMap<string, V> {
    const nodes = new LargeMap<ListNode<string, V>>(seed)
    const map = new OrderedMap<string, V>()
    map.#nodes = {
      get size() {
        return nodes.size
      },
      get: (key) => nodes.get(key),
      set: (_, node) => nodes.set(node),
      delete: (key) => nodes.delete(key)
    }
    return map
  }

  get size(): number {
    return this.#nodes.size
  }

  get oldest(): readonly [K, V] | undefined {
    return this.#first && [this.#first.name, this.#first.value]
  }

  get(key: K): V | undefined {
    return this.#nodes.get(key)?.value
  }

  has(key: K): boolean {
    return this.#nodes.get(key) !== undefined
  }

  /**
   * Makes an entry the most recent one, and evicts the oldest entry beyond `maxSize`. Returns whether the key is new.
   */
  set(key: K, value: V): boolean {
    const existing = this.#nodes.get(key)
    if (existing !== undefined) {
      existing.value = value
      if (existing === this.#last) return false
      this.#unlink(existing)
      this.#append(existing)
      return false
    }
    const node: ListNode<K, V> = { name: key, value, previous: undefined, next: undefined }
    this.#nodes.set(key, node)
    this.#append(node)
    if (this.size > this.#maxSize) this.shift()
    return true
  }

  delete(key: K): boolean {
    const node = this.#nodes.get(key)
    if (node === undefined) return false
    this.#nodes.delete(key)
    this.#unlink(node)
    node.previous = node
    return true
  }

  /** Removes and returns the oldest entry. */
  shift(): readonly [K, V] | undefined {
    const { oldest } = this
    if (oldest !== undefined) this.delete(oldest[0])
    return oldest
  }

  clear(): void {
    while (this.#first !== undefined) this.delete(this.#first.name)
  }

  /**
   * Yields all entries, oldest first. During the iteration, keys may be deleted or added, but not set again. New keys
   * may be left out.
   */
  *[Symbol.iterator](): Generator<readonly [K, V], undefined> {
    for (let node = this.#first; node !== undefined; node = node.next) {
      if (node.previous !== node) yield [node.name, node.value]
    }
  }

  *values(): Generator<V> {
    for (const [, value] of this) yield value
  }

  #append(node: ListNode<K, V>): void {
    node.previous = this.#last
    node.next = undefined
    if (this.#last === undefined) this.#first = node
    else this.#last.next = node
    this.#last = node
  }

  #unlink({ next, previous }: ListNode<K, V>): void {
    if (previous === undefined) this.#first = next
    else previous.next = next
    if (next === undefined) this.#last = previous
    else next.previous = previous
  }
}
