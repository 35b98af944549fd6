/**
 * Dials other nodes by address. Only the handshake reveals which node is at an address: a node may have several
 * addresses (`localhost`, 127.0.0.1), and an address may lead to several nodes (the name of a service). So an address
 * that led to this node, or to a connected node, is dialled again, at growing intervals.
 */
import { Effect } from "effect"
import { TransportError } from "../../SwormError.ts"
import type { Peer, Transport } from "../../Transport.ts"

const MAX_BACKOFF_FACTOR = 32
const MAX_ADDRESSES = 1000

/** The result of dialling an address that led to no new node. */
interface DialResult {
  /** The node that was reached, or `undefined` if the address led to this node. */
  readonly peer: string | undefined
  readonly restMs: number
  readonly untilMs: number
}

/**
 * Connects to addresses, and backs off from those that lead only to this node or to nodes that are already connected.
 */
export class Dialler {
  readonly #transport: Transport
  readonly #now: () => number
  readonly #firstBackoffMs: number
  readonly #results = new Map<string, DialResult>()

  /** `restMs` is the first backoff for an address that led to no new node. */
  constructor(transport: Transport, now: () => number, restMs: number) {
    this.#transport = transport
    this.#now = now
    this.#firstBackoffMs = restMs
  }

  /** Completes when a node at the address is connected, or immediately if it is too early for a retry. */
  dial(address: string, limitMs: number): Effect.Effect<void, TransportError> {
    return Effect.suspend(() => {
      const connected = new Set(this.#transport.peers().map(({ id }) => id))
      const lastResult = this.#results.get(address)
      // A node without peers retries its own address without a backoff, because a load balancer may lead to another
      // node each time.
      const leadsToKnownNode = lastResult !== undefined &&
        (lastResult.peer === undefined ? connected.size > 0 : connected.has(lastResult.peer))
      if (leadsToKnownNode && this.#now() < lastResult.untilMs) return Effect.void
      const record = (peer: string | undefined): void =>
        this.#recordResult(address, peer, leadsToKnownNode ? lastResult.restMs : 0)
      return Effect.matchEffect(this.#connect(address, limitMs), {
        onSuccess: ({ id }) =>
          Effect.sync(() => {
            if (connected.has(id)) record(id)
            else this.#results.delete(address)
          }),
        onFailure: (error) => error.reason === "Self" ? Effect.sync(() => record(undefined)) : Effect.fail(error)
      })
    })
  }

  #recordResult(address: string, peer: string | undefined, previousBackoffMs: number): void {
    if (this.#results.size >= MAX_ADDRESSES) this.#results.clear()
    const restMs = Math.min(
      Math.max(2 * previousBackoffMs, this.#firstBackoffMs),
      MAX_BACKOFF_FACTOR * this.#firstBackoffMs
    )
    this.#results.set(address, { peer, restMs, untilMs: this.#now() + restMs })
  }

  #connect(address: string, limitMs: number): Effect.Effect<Peer, TransportError> {
    return Effect.timeoutOrElse(this.#transport.connect(address), {
      duration: limitMs,
      orElse: () =>
        Effect.fail(new TransportError({ reason: "Timeout", address, detail: `no answer in ${limitMs} ms` }))
    })
  }
}
