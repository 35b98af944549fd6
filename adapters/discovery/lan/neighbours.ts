/**
 * Tracks the nodes that were found in the local network. An address is accepted only if its announcement contains a
 * recent nonce of this node. An attacker therefore gains nothing by replaying old datagrams, and no clocks have to be
 * compared.
 */
import { type LanAnnouncement, MAX_NONCES } from "./datagram.ts"

/** How long an address stays valid after the creation of the nonce that confirmed it. */
export const RETENTION_MS = 10_000
const MAX_ADDRESSES = 1000

export class Neighbours {
  readonly #now: () => number
  readonly #random: () => number
  /** This node's nonces, with their creation time. */
  readonly #ownNonces = new Map<string, number>()
  /** The nonces that were received since this node's last announcement. */
  readonly #receivedNonces: Array<string> = []
  readonly #expiryByAddress = new Map<string, number>()

  constructor(now: () => number, random: () => number) {
    this.#now = now
    this.#random = random
  }

  /**
   * Records the nonce of a new announcement, and returns the nonces that were received since the previous announcement.
   */
  announce(nonce: string): ReadonlyArray<string> {
    const oldestMs = this.#now() - RETENTION_MS
    for (const [ownNonce, createdAtMs] of this.#ownNonces) if (createdAtMs <= oldestMs) this.#ownNonces.delete(ownNonce)
    this.#ownNonces.set(nonce, this.#now())
    return this.#receivedNonces.splice(0)
  }

  /** Whether this node has sent the announcement itself, which happens because multicast is looped back. */
  isOwn({ nonce }: LanAnnouncement): boolean {
    return this.#ownNonces.has(nonce)
  }

  /** Handles another node's announcement, and returns whether its address is new. */
  receive({ address, receivedNonces, nonce }: LanAnnouncement): boolean {
    this.#rememberNonce(nonce)
    const createdAtMs = Math.max(...receivedNonces.map((ownNonce) => this.#ownNonces.get(ownNonce) ?? -Infinity))
    const expiresAtMs = createdAtMs + RETENTION_MS
    if (address === "" || expiresAtMs <= this.#now()) return false
    const previousExpiryMs = this.#expiryByAddress.get(address)
    const isNew = previousExpiryMs === undefined || previousExpiryMs <= this.#now()
    if (isNew && this.addresses().length >= MAX_ADDRESSES) return false
    this.#expiryByAddress.set(address, Math.max(previousExpiryMs ?? 0, expiresAtMs))
    return isNew
  }

  addresses(): ReadonlyArray<string> {
    for (const [address, expiresAtMs] of this.#expiryByAddress) {
      if (expiresAtMs <= this.#now()) this.#expiryByAddress.delete(address)
    }
    return [...this.#expiryByAddress.keys()]
  }

  /**
   * Remembers a received nonce, to repeat it in this node's next announcement. If the list is full, the nonce replaces
   * a random entry, so that every node gets its nonce back sooner or later.
   */
  #rememberNonce(nonce: string): void {
    if (this.#receivedNonces.includes(nonce)) return
    const index = this.#receivedNonces.length < MAX_NONCES
      ? this.#receivedNonces.length
      : Math.floor(this.#random() * MAX_NONCES)
    this.#receivedNonces[index] = nonce
  }
}
