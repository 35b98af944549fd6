/** A set of texts in the order of their UTF-8: a B-tree of two levels. */
import { compareUtf8 } from "../../util/compareUtf8.ts"

const LEAF_KEYS = 1024

/** Binary search: the number of leading elements that are before the one sought. */
const countBefore = <A>(all: ReadonlyArray<A>, isBefore: (one: A) => boolean): number => {
  let [low, high] = [0, all.length]
  while (low < high) {
    const middle = (low + high) >> 1
    if (isBefore(all[middle]!)) low = middle + 1
    else high = middle
  }
  return low
}

interface KeyPage {
  readonly after?: string | undefined
  readonly prefix?: string | undefined
  readonly limit: number
}

export class SortedKeys {
  /** No leaf is empty. */
  readonly #leaves: Array<Array<string>> = []

  /** The position of the first key that is not before this one; `undefined` stands after all keys. */
  #find(key: string | undefined): readonly [leaf: number, at: number] {
    const isBefore = (other: string): boolean => key === undefined || compareUtf8(other, key) < 0
    const leaf = Math.min(this.#leaves.length - 1, countBefore(this.#leaves, (keys) => isBefore(keys.at(-1)!)))
    return [leaf, countBefore(this.#leaves[leaf] ?? [], isBefore)]
  }

  add(key: string): void {
    const [leaf, at] = this.#find(key)
    const keys = this.#leaves[leaf]
    if (keys === undefined) return void this.#leaves.push([key])
    if (keys[at] !== key) keys.splice(at, 0, key)
    if (keys.length > LEAF_KEYS) this.#leaves.splice(leaf + 1, 0, keys.splice(LEAF_KEYS / 2))
  }

  delete(key: string): void {
    const [leaf, at] = this.#find(key)
    const keys = this.#leaves[leaf]
    if (keys?.[at] !== key) return
    if (keys.length === 1) this.#leaves.splice(leaf, 1)
    else keys.splice(at, 1)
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

  /** The keys from `from` on and before `to`. */
  *between(from: string, to: string | undefined, isReversed = false): Generator<string> {
    const [[first, start], [last, end]] = [this.#find(from), this.#find(to)]
    for (let step = 0; step <= last - first; step++) {
      const leaf = isReversed ? last - step : first + step
      const keys = this.#leaves[leaf]?.slice(leaf === first ? start : 0, leaf === last ? end : undefined) ?? []
      yield* isReversed ? keys.reverse() : keys
    }
  }
}
