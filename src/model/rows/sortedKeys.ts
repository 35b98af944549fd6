/** A set of strings, sorted by their UTF-8 bytes. The structure is a B-tree with two levels. */
import { compareUtf8 } from "../../util/compareUtf8.ts"

const MAX_LEAF_KEYS = 1024

/** Counts the leading elements that satisfy `isBefore`, by binary search. */
const countBefore = <A>(elements: ReadonlyArray<A>, isBefore: (element: A) => boolean): number => {
  let [low, high] = [0, elements.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (isBefore(elements[middle]!)) low = middle + 1
    else high = middle
  }
  return low
}

interface KeyPage {
  readonly after?: string | undefined
  readonly prefix?: string | undefined
  readonly limit: number
}

/** A set of strings that is sorted by their UTF-8 bytes. */
export class SortedKeys {
  /** The keys, in sorted arrays of at most `MAX_LEAF_KEYS` keys. Invariant: no array is empty. */
  readonly #leaves: Array<Array<string>> = []

  /** Returns the position of the first key that is at least `key`. `undefined` sorts after all keys. */
  #find(key: string | undefined): readonly [leaf: number, at: number] {
    const isBefore = (other: string): boolean => key === undefined || compareUtf8(other, key) < 0
    const leaf = Math.min(this.#leaves.length - 1, countBefore(this.#leaves, (keys) => isBefore(keys.at(-1)!)))
    return [leaf, countBefore(this.#leaves[leaf] ?? [], isBefore)]
  }

  add(key: string): void {
    const [leaf, index] = this.#find(key)
    const keys = this.#leaves[leaf]
    if (keys === undefined) return void this.#leaves.push([key])
    if (keys[index] !== key) keys.splice(index, 0, key)
    if (keys.length > MAX_LEAF_KEYS) this.#leaves.splice(leaf + 1, 0, keys.splice(MAX_LEAF_KEYS / 2))
  }

  delete(key: string): void {
    const [leaf, index] = this.#find(key)
    const keys = this.#leaves[leaf]
    if (keys?.[index] !== key) return
    if (keys.length === 1) this.#leaves.splice(leaf, 1)
    else keys.splice(index, 1)
  }

  get isEmpty(): boolean {
    return this.#leaves.length === 0
  }

  /** Returns the first keys that follow `after` and begin with `prefix`. */
  page({ after, limit, prefix = "" }: KeyPage): Array<string> {
    const keys: Array<string> = []
    for (const key of this.between(after !== undefined && compareUtf8(after, prefix) > 0 ? after : prefix, undefined)) {
      if (keys.length >= limit || !key.startsWith(prefix)) break
      if (key !== after) keys.push(key)
    }
    return keys
  }

  /** Yields the keys from `from` (inclusive) to `to` (exclusive). */
  *between(from: string, to: string | undefined, isReversed = false): Generator<string> {
    const [[firstLeaf, start], [lastLeaf, end]] = [this.#find(from), this.#find(to)]
    for (let step = 0; step <= lastLeaf - firstLeaf; step++) {
      const leaf = isReversed ? lastLeaf - step : firstLeaf + step
      const keys = this.#leaves[leaf]?.slice(leaf === firstLeaf ? start : 0, leaf === lastLeaf ? end : undefined) ?? []
      yield* isReversed ? keys.reverse() : keys
    }
  }
}
