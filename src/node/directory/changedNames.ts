/**
 * A queue of changed names, oldest first. The queue consists of blocks of parallel arrays, so that it is never copied
 * as a whole and needs no object per name.
 */
import type { NameSlot } from "./nameSlot.ts"

const BLOCK_SIZE = 1024

interface NameBlock {
  readonly slots: Array<NameSlot>
  /** The value of `NameSlot.changes` when each slot was queued. */
  readonly changes: Array<number>
  readonly sinceMs: Array<number>
}

/**
 * Queues the names whose registry entries have changed, so that names that then stay unchanged can move to cold
 * storage.
 */
export class ChangedNames {
  readonly #blocks: Array<NameBlock> = []
  /** Index of the oldest name in the first block. */
  #headIndex = 0

  get size(): number {
    const blocks = this.#blocks
    const lastBlock = blocks[blocks.length - 1]
    return lastBlock === undefined ? 0 : BLOCK_SIZE * (blocks.length - 1) + lastBlock.slots.length - this.#headIndex
  }

  push(slot: NameSlot, nowMs: number): void {
    let block = this.#blocks[this.#blocks.length - 1]
    if (block === undefined || block.slots.length === BLOCK_SIZE) {
      this.#blocks.push(block = { slots: [], changes: [], sinceMs: [] })
    }
    block.slots.push(slot)
    block.changes.push(slot.changes)
    block.sinceMs.push(nowMs)
  }

  /** The time of the oldest queued change, or `Infinity` if the queue is empty. */
  get oldestMs(): number {
    return this.#blocks[0]?.sinceMs[this.#headIndex] ?? Infinity
  }

  /**
   * Removes the oldest queue entry, and returns the slot of its name. Returns `undefined` if the queue is empty, or if
   * the name has changed again since it was queued, which makes the queue entry obsolete.
   */
  take(): NameSlot | undefined {
    const block = this.#blocks[0]
    if (block === undefined) return undefined
    const slot = block.slots[this.#headIndex]!
    const isCurrent = slot.changes === block.changes[this.#headIndex]
    if (++this.#headIndex === block.slots.length) {
      this.#blocks.shift()
      this.#headIndex = 0
    }
    return isCurrent ? slot : undefined
  }
}
