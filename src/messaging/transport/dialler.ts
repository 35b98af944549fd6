/**
 * Dials other nodes by address. Only the handshake tells which node answers: a node may have several addresses
 * (`localhost`, 127.0.0.1), and an address several nodes (the name of a service). So an address that led to this node, or
 * to one already connected, is dialled again, at growing intervals.
 */
import { Effect } from "effect"
import { TransportError } from "../../SwormError.ts"
import type { Peer, Transport } from "../../Transport.ts"

const MAX_TIMES = 32
const MAX_LEADS = 1000

/** Result of dialling an address that led to no new node. */
interface Lead {
  /** The connected node; `undefined` if it was this one. */
  readonly peer: string | undefined
  readonly restMs: number
  readonly untilMs: number
}

export class Dialler {
  readonly #transport: Transport
  readonly #now: () => number
  readonly #restMs: number
  readonly #leads = new Map<string, Lead>()

  /** `restMs`: first interval for an address that led to no new node. */
  constructor(transport: Transport, now: () => number, restMs: number) {
    this.#transport = transport
    this.#now = now
    this.#restMs = restMs
  }

  /** Done when a node at the address is connected, or at once if it is too early for a retry. */
  dial(address: string, limitMs: number): Effect.Effect<void, TransportError> {
    return Effect.suspend(() => {
      const connected = new Set(this.#transport.peers().map(({ id }) => id))
      const lead = this.#leads.get(address)
      // a node without peers retries sooner: a load balancer may lead to another node each time
      const isKnown = lead !== undefined && (lead.peer === undefined ? connected.size > 0 : connected.has(lead.peer))
      if (isKnown && this.#now() < lead.untilMs) return Effect.void
      const note = (peer: string | undefined): void => this.#note(address, peer, isKnown ? lead.restMs : 0)
      return Effect.matchEffect(this.#connect(address, limitMs), {
        onSuccess: ({ id }) =>
          Effect.sync(() => {
            if (connected.has(id)) note(id)
            else this.#leads.delete(address)
          }),
        onFailure: (error) => error.reason === "Self" ? Effect.sync(() => note(undefined)) : Effect.fail(error)
      })
    })
  }

  #note(address: string, peer: string | undefined, restedMs: number): void {
    if (this.#leads.size >= MAX_LEADS) this.#leads.clear()
    const restMs = Math.min(Math.max(2 * restedMs, this.#restMs), MAX_TIMES * this.#restMs)
    this.#leads.set(address, { peer, restMs, untilMs: this.#now() + restMs })
  }

  #connect(address: string, limitMs: number): Effect.Effect<Peer, TransportError> {
    return Effect.timeoutOrElse(this.#transport.connect(address), {
      duration: limitMs,
      orElse: () =>
        Effect.fail(new TransportError({ reason: "Timeout", address, detail: `no answer in ${limitMs} ms` }))
    })
  }
}
