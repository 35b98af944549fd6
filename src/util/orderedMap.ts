/** A `LargeMap` that keeps the order in which its entries were added, in a doubly linked list. */
import { LargeMap } from "../protocol/table/largeMap.ts"
import { HASH_SEED } from "./hashSeed.ts"

interface ListNode<A> {
  /** The key. */
  readonly name: string
  readonly value: A
  previous: ListNode<A> | undefined
  /** A deleted node keeps it, so that an iteration that stands there continues. */
  next: ListNode<A> | undefined
  isDeleted: boolean
}

export class OrderedMap<A> {
  #nodes = new LargeMap<ListNode<A>>(HASH_SEED)
  #first: ListNode<A> | undefined
  #last: ListNode<A> | undefined

  get size(): number {
    return this.#nodes.size
  }

  get(key: string): A | undefined {
    return this.#nodes.get(key)?.value
  }

  has(key: string): boolean {
    return this.#nodes.has(key)
  }

  /** Appends an entry. The key must be new. */
  add(key: string, value: A): void {
    const node: ListNode<A> = { name: key, value, previous: this.#last, next: undefined, isDeleted: false }
    this.#nodes.set(node)
    if (this.#last === undefined) this.#first = node
    else this.#last.next = node
    this.#last = node
  }

  delete(key: string): void {
    const node = this.#nodes.get(key)
    if (node === undefined) return
    this.#nodes.delete(key)
    const { next, previous } = node
    node.isDeleted = true
    if (previous === undefined) this.#first = next
    else previous.next = next
    if (next === undefined) this.#last = previous
    else next.previous = previous
  }

  clear(): void {
    for (let node = this.#first; node !== undefined; node = node.next) node.isDeleted = true
    this.#nodes = new LargeMap(HASH_SEED)
    this.#first = this.#last = undefined
  }

  /** All values, oldest first. Entries may change meanwhile: then new ones may be left out. */
  *values(): Generator<A> {
    for (let node = this.#first; node !== undefined; node = node.next) if (!node.isDeleted) yield node.value
  }
}
