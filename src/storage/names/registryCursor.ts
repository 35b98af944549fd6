/**
 * Reads the names of the registry in the order of a store. The registry has no order, so one pass over all its names selects
 * a window of the next ones, and only these are sorted. A pass has no breaks: during one, names could move to cold storage
 * and back, and be missed.
 */
import type { StoredQuery } from "../../Registry.ts"
import type { Directory } from "../../node/directory/directory.ts"
import { compareUtf8 } from "../../util/compareUtf8.ts"

/** Limit of a window. */
export const MAX_WINDOW = 16_384

export class RegistryCursor {
  readonly #directory: Directory
  readonly #sworm: string
  readonly #query: StoredQuery
  #size: number
  #window: ReadonlyArray<string> = []
  /** Position of the first name in the window that was not passed yet. */
  #at = 0
  /** Whether the last pass found no name behind the window. */
  #isLast = false

  /** `size` is that of the first window. */
  constructor(directory: Directory, sworm: string, query: StoredQuery, size: number) {
    this.#directory = directory
    this.#sworm = sworm
    this.#query = query
    this.#size = size
  }

  /** Returns the next names after `after`, which only rises; none after the last. They may have ended or changed. */
  next(after: string | undefined, limit: number): ReadonlyArray<string> {
    while (after !== undefined && this.#at < this.#window.length && compareUtf8(this.#window[this.#at]!, after) <= 0) {
      this.#at++
    }
    if (this.#at === this.#window.length && !this.#isLast) this.#select(after)
    return this.#window.slice(this.#at, this.#at + limit)
  }

  #select(after: string | undefined): void {
    const { group, prefix = "" } = this.#query
    const size = this.#size
    const all = group === undefined ? this.#directory.names(this.#sworm) : this.#directory.claimedIn(this.#sworm, group)
    const first: Array<string> = []
    /** Names above this one are not among the first. */
    let bound: string | undefined
    for (const name of all) {
      if (!name.startsWith(prefix) || (bound !== undefined && compareUtf8(name, bound) > 0)) continue
      if (after !== undefined && compareUtf8(name, after) <= 0) continue
      if (first.push(name) < 2 * size) continue
      first.sort(compareUtf8).length = size
      bound = first.at(-1)
    }
    this.#window = first.sort(compareUtf8)
    this.#at = 0
    this.#isLast = bound === undefined
    this.#size = MAX_WINDOW
  }
}
