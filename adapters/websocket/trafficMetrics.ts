/**
 * The metrics of a node's traffic. Bytes are counted in plain numbers and published periodically, because updating a
 * metric for each frame would be too slow.
 */
import { type Context, Metric } from "effect"
import type { Lane, Peer } from "../../src/Transport.ts"

const sentCounter = Metric.counter("sworm_sent_bytes", {
  description: "Bytes sent to other nodes, for the protocol and for users' messages",
  incremental: true
})
const receivedCounter = Metric.counter("sworm_received_bytes", {
  description: "Bytes received from other nodes",
  incremental: true
})
const unsentGauge = Metric.gauge("sworm_unsent_bytes", { description: "Bytes queued for other nodes, by node" })

interface PeerBacklog {
  readonly peer: Peer
  /** The number of bytes that have not been passed to the network yet. */
  readonly waitingBytes: number
}

export class Traffic {
  readonly #context: Context.Context<never>
  readonly #sentBytes = { protocol: 0, user: 0 }
  #receivedBytes = 0
  /** The nodes that had unsent bytes at the last update. */
  #backloggedNodes = new Set<string>()

  constructor(context: Context.Context<never>) {
    this.#context = context
  }

  countSent(lane: Lane, bytes: number): void {
    this.#sentBytes[lane] += bytes
  }

  countReceived(bytes: number): void {
    this.#receivedBytes += bytes
  }

  /** Publishes the byte counts that have changed since the last update. */
  publish(connections: Iterable<PeerBacklog>): void {
    for (const lane of ["protocol", "user"] as const) {
      const bytes = this.#sentBytes[lane]
      if (bytes > 0) Metric.withAttributes(sentCounter, { lane }).updateUnsafe(bytes, this.#context)
      this.#sentBytes[lane] = 0
    }
    if (this.#receivedBytes > 0) receivedCounter.updateUnsafe(this.#receivedBytes, this.#context)
    this.#receivedBytes = 0
    const backloggedNodes = new Set<string>()
    for (const { peer: { id, visitor }, waitingBytes } of connections) {
      // Visitors are left out because each has a new id, so the number of time series would grow without limit.
      if (waitingBytes === 0 || visitor !== undefined) continue
      backloggedNodes.add(id)
      Metric.withAttributes(unsentGauge, { node: id }).updateUnsafe(waitingBytes, this.#context)
    }
    for (const node of this.#backloggedNodes) {
      if (!backloggedNodes.has(node)) Metric.withAttributes(unsentGauge, { node }).updateUnsafe(0, this.#context)
    }
    this.#backloggedNodes = backloggedNodes
  }
}
