/**
 * A queue of names that have changed, oldest first. It is divided into blocks, so that it is never copied as a whole, and
 * has no object for each name.
 */
import type { Slot } from "./nameEntries.ts"

const BLOCK = 1024

interface NameBlock {
  readonly slots: Array<Slot>
  /** `Slot.changes` at the time. */
  readonly changes: Array<number>
  readonly sinceMs: Array<number>
}

export class ChangedNames {
  readonly #blocks: Array<NameBlock> = []
  /** Index of the oldest name in the first block. */
  #next = 0

  get size(): number {
    const blocks = this.#blocks
    const last = blocks[blocks.length - 1]
    return last === undefined ? 0 : BLOCK * (blocks.length - 1) + last.slots.length - this.#next
  }

  push(slot: Slot, nowMs: number): void {
    let block = this.#blocks[this.#blocks.length - 1]
    if (block === undefined || block.slots.length === BLOCK) {
      this.#blocks.push(block = { slots: [], changes: [], sinceMs: [] })
    }
    block.slots.push(slot)
    block.changes.push(slot.changes)
    block.sinceMs.push(nowMs)
  }

  /** When the oldest name has changed; `Infinity` if there is none. */
  get oldestMs(): number {
    return this.#blocks[0]?.sinceMs[this.#next] ?? Infinity
  }

  /** Removes the oldest name. Returns its slot, or `undefined` if it has changed again, and waits by that change. */
  take(): Slot | undefined {
    const block = this.#blocks[0]
    if (block === undefined) return undefined
    const slot = block.slots[this.#next]!
    const isLast = slot.changes === block.changes[this.#next]
    if (++this.#next === block.slots.length) {
      this.#blocks.shift()
      this.#next = 0
    }
    return isLast ? slot : undefined
  }
}
