/**
 * Counts dropped datagrams, and warns once about a node with a different secret, however many datagrams that node
 * sends.
 */
import { Effect, Metric } from "effect"
import { warn } from "../../../src/util/log.ts"
import type { DropReason } from "./datagram.ts"

const droppedCounter = Metric.counter("sworm_multicast_dropped", {
  description: "Ignored datagrams: malformed, of another version or cluster, or signed with another secret"
})

/**
 * The maximum number of datagrams that are checked between two reports. Verifying a signature takes time, and a real
 * cluster never sends this many.
 */
const MAX_DATAGRAMS_PER_REPORT = 2500

export class DroppedDatagrams {
  readonly #sourceName: string
  #receivedSinceReport = 0
  readonly #counts = new Map<DropReason, number>()
  #wrongSecretAddress: string | undefined
  #isLogged = false

  constructor(sourceName: string) {
    this.#sourceName = sourceName
  }

  /** Counts a datagram before it is decoded, and returns whether the datagram exceeds the limit. */
  isFlooded(from: string): boolean {
    const isFlooded = ++this.#receivedSinceReport > MAX_DATAGRAMS_PER_REPORT
    if (isFlooded) this.record("flood", from)
    return isFlooded
  }

  record(kind: DropReason, from: string): void {
    this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + 1)
    if (kind === "secret") this.#wrongSecretAddress ??= from
  }

  /**
   * Publishes the counters. A node with a different secret is logged once, because it may be misconfigured or belong to
   * another cluster.
   */
  readonly report: Effect.Effect<void> = Effect.suspend(() => {
    const counts = [...this.#counts]
    this.#counts.clear()
    this.#receivedSinceReport = 0
    const publishCounts = Effect.forEach(
      counts,
      ([kind, count]) => Metric.update(Metric.withAttributes(droppedCounter, { kind }), count),
      { discard: true }
    )
    if (this.#wrongSecretAddress === undefined || this.#isLogged) return publishCounts
    this.#isLogged = true
    const advice = "set the same secret on both, or give each cluster a name of its own"
    const warning =
      `${this.#sourceName}: a node at ${this.#wrongSecretAddress} has the same cluster and another secret; ${advice}`
    return Effect.andThen(publishCounts, warn(warning))
  })
}
