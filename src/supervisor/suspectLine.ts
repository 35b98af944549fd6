/**
 * Decides which suspects of a node run together. Those with the most deaths go first, an eighth of them at a time, so each
 * further death narrows the search, and no suspect waits for more than eight trials of its own rank.
 */
import { OrderedMap } from "../protocol/table/orderedMap.ts"

const GROUPS = 8

export interface Suspect {
  /** Begins its trial; it calls `leave` afterwards. */
  readonly begin: (isApart: boolean) => void
}

interface Rank {
  readonly waiting: OrderedMap<Suspect, void>
  /** The most that have waited at a time. */
  peak: number
}

export class SuspectLine {
  readonly #ranks = new Map<number, Rank>()
  readonly #running = new Set<Suspect>()
  /** The rank of those that run; `undefined` for one that runs apart. */
  #runningRank: number | undefined

  /** `rank`: its number of deaths, or `Infinity` if it has to run apart. Returns whether it begins at once. */
  join(suspect: Suspect, rank: number): boolean {
    const peers = this.#ranks.get(rank) ?? { waiting: new OrderedMap<Suspect, void>(), peak: 0 }
    this.#ranks.set(rank, peers)
    peers.waiting.set(suspect)
    peers.peak = Math.max(peers.peak, peers.waiting.size)
    this.#advance()
    return this.#running.has(suspect)
  }

  leave(suspect: Suspect): void {
    this.#running.delete(suspect)
    for (const [rank, { waiting }] of this.#ranks) {
      if (waiting.delete(suspect) && waiting.size === 0) this.#ranks.delete(rank)
    }
    this.#advance()
  }

  #advance(): void {
    while (this.#ranks.size > 0) {
      const rank = Math.max(...this.#ranks.keys())
      const { peak, waiting } = this.#ranks.get(rank)!
      const places = rank === Infinity ? 1 : Math.ceil(peak / GROUPS)
      if (this.#running.size >= (rank === this.#runningRank ? places : 1)) return
      const [first] = waiting.shift()!
      if (waiting.size === 0) this.#ranks.delete(rank)
      this.#running.add(first)
      this.#runningRank = places === 1 ? undefined : rank
      first.begin(places === 1)
    }
  }
}
