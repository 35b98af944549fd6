/**
 * The nodes found in the local network. An address is accepted only if its announcement contains a recent nonce of this
 * node. So replayed datagrams are useless, and no clocks are compared.
 */
import { type LanAnnouncement, MAX_HEARD } from "./datagram.ts"

/** How long an address stays valid after the creation of the nonce that confirmed it. */
export const RETENTION_MS = 10_000
const MAX_ADDRESSES = 1000

export class Neighbours {
  readonly #now: () => number
  readonly #random: () => number
  /** This node's nonces, with their creation time. */
  readonly #own = new Map<string, number>()
  /** Nonces received since the last announcement. */
  readonly #heard: Array<string> = []
  readonly #addresses = new Map<string, number>()

  constructor(now: () => number, random: () => number) {
    this.#now = now
    this.#random = random
  }

  /** Starts an announcement with this nonce; returns the nonces received since the last one. */
  announce(nonce: string): ReadonlyArray<string> {
    const oldestMs = this.#now() - RETENTION_MS
    for (const [own, madeMs] of this.#own) if (madeMs <= oldestMs) this.#own.delete(own)
    this.#own.set(nonce, this.#now())
    return this.#heard.splice(0)
  }

  /** Whether an announcement is this node's own: multicast is looped back. */
  isOwn({ nonce }: LanAnnouncement): boolean {
    return this.#own.has(nonce)
  }

  /** Handles another node's announcement; returns whether its address is new. */
  receive({ address, heard, nonce }: LanAnnouncement): boolean {
    this.#note(nonce)
    const madeMs = Math.max(...heard.map((own) => this.#own.get(own) ?? -Infinity))
    const untilMs = madeMs + RETENTION_MS
    if (address === "" || untilMs <= this.#now()) return false
    const before = this.#addresses.get(address)
    const isNews = before === undefined || before <= this.#now()
    if (isNews && this.addresses().length >= MAX_ADDRESSES) return false
    this.#addresses.set(address, Math.max(before ?? 0, untilMs))
    return isNews
  }

  addresses(): ReadonlyArray<string> {
    for (const [address, untilMs] of this.#addresses) if (untilMs <= this.#now()) this.#addresses.delete(address)
    return [...this.#addresses.keys()]
  }

  /** Remembers a nonce. Above the limit it replaces a random one, so that each node is included sooner or later. */
  #note(nonce: string): void {
    if (this.#heard.includes(nonce)) return
    const at = this.#heard.length < MAX_HEARD ? this.#heard.length : Math.floor(this.#random() * MAX_HEARD)
    this.#heard[at] = nonce
  }
}
