/**
 * Decides which processes that are suspected of killing nodes run their trials concurrently. A suspect's rank is the
 * number of node deaths blamed on it. The highest rank goes first, an eighth of its suspects at a time. So each further
 * death narrows the search, and no suspect waits for more than eight trials of its own rank.
 */
import { OrderedMap } from "../protocol/table/orderedMap.ts"

const GROUPS_PER_RANK = 8

export interface Suspect {
  /**
   * Begins the suspect's trial, after which the suspect must call `leave`. `isApart` says that no other suspect runs
   * meanwhile.
   */
  readonly begin: (isApart: boolean) => void
}

interface Rank {
  readonly waiting: OrderedMap<Suspect, void>
  /** The largest number of suspects that have waited at the same time. */
  peak: number
}

/** Queues the processes that are suspected of killing nodes, so that only a few try their work at the same time. */
export class SuspectQueue {
  readonly #ranks = new Map<number, Rank>()
  readonly #running = new Set<Suspect>()
  /**
   * The number of node deaths that are blamed on each of the running suspects, or `undefined` if a suspect runs in
   * isolation.
   */
  #runningRank: number | undefined

  /**
   * Queues a suspected process, and returns whether its trial begins immediately. `rank` is the number of node deaths
   * that are blamed on the process, or `Infinity` if it must run in isolation.
   */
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
      const groupSize = rank === Infinity ? 1 : Math.ceil(peak / GROUPS_PER_RANK)
      if (this.#running.size >= (rank === this.#runningRank ? groupSize : 1)) return
      const [first] = waiting.shift()!
      if (waiting.size === 0) this.#ranks.delete(rank)
      this.#running.add(first)
      this.#runningRank = groupSize === 1 ? undefined : rank
      first.begin(groupSize === 1)
    }
  }
}
