/**
 * The writes of one node to the registry, in the order of their versions. Overwritten writes are dropped. The log is
 * divided into blocks, so that neither adding nor dropping takes long.
 */
const BLOCK_SIZE = 1024

interface Block<A> {
  /** The versions of the writes, in ascending order. */
  versions: Array<number>
  /** The item of each write, or `undefined` if the write was dropped. */
  items: Array<A | undefined>
  dropped: number
}

/** A list of writes, sorted by version, from which single writes can be removed quickly. */
export class WriteLog<A extends object | number> {
  readonly #blocks: Array<Block<A>> = []

  /** Adds a write, whose version must be above all earlier versions. */
  push(version: number, item: A): void {
    let block = this.#blocks[this.#blocks.length - 1]
    if (block === undefined || block.versions.length >= BLOCK_SIZE) {
      if (block !== undefined) this.#trim(block)
      this.#blocks.push(block = { versions: [], items: [], dropped: 0 })
    }
    block.versions.push(version)
    block.items.push(item)
  }

  /** Replaces the item that was written at a version. */
  replace(version: number, item: A): void {
    const block = this.#blocks[this.#blockOf(version)]
    const at = block === undefined ? -1 : indexAfterVersion(block.versions, version - 1)
    if (block?.versions[at] === version) block.items[at] = item
  }

  drop(version: number): void {
    const blockIndex = this.#blockOf(version)
    const block = this.#blocks[blockIndex]
    const at = block === undefined ? -1 : indexAfterVersion(block.versions, version - 1)
    if (block === undefined || block.versions[at] !== version || block.items[at] === undefined) return
    block.items[at] = undefined
    block.dropped++
    if (block.dropped === block.items.length) this.#blocks.splice(blockIndex, 1)
    else if (2 * block.dropped > block.items.length && block.items.length > 32) this.#trim(block)
  }

  /** All writes after a version. If the log changes meanwhile, dropped items may still be included. */
  *since(version: number): Generator<A> {
    for (let after = version;;) {
      const block = this.#blocks[this.#blockOf(after + 1)]
      if (block === undefined || lastOf(block.versions) <= after) return
      const { items, versions } = block
      const from = indexAfterVersion(versions, after)
      after = lastOf(versions)
      for (let at = from; at < items.length; at++) {
        const item = items[at]
        if (item !== undefined) yield item
      }
    }
  }

  /** Removes the dropped writes of a block, and frees the spare capacity of its arrays. */
  #trim(block: Block<A>): void {
    const { items, versions } = block
    // `slice` returns an array without spare capacity.
    block.versions = (block.dropped === 0 ? versions : versions.filter((_, at) => items[at] !== undefined)).slice()
    block.items = (block.dropped === 0 ? items : items.filter((item) => item !== undefined)).slice()
    block.dropped = 0
  }

  /** Returns the index of the block that has a version, or would have it. */
  #blockOf(version: number): number {
    const blocks = this.#blocks
    let low = 0
    let high = blocks.length - 1
    while (low < high) {
      const middle = (low + high) >>> 1
      if (lastOf(blocks[middle]!.versions) < version) low = middle + 1
      else high = middle
    }
    return low
  }
}

const lastOf = (versions: ReadonlyArray<number>): number => versions[versions.length - 1]!

const indexAfterVersion = (versions: ReadonlyArray<number>, version: number): number => {
  let low = 0
  let high = versions.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if (versions[middle]! <= version) low = middle + 1
    else high = middle
  }
  return low
}
