/**
 * Schedules the redials of dead members. The interval is a fixed fraction of the time since the member's death. A short
 * network outage is therefore repaired almost immediately, while a member that has been gone for hours costs little.
 */

/** The redial interval, as a fraction of the time since the member's death. */
const INTERVAL_FRACTION = 1 / 20
/** With more dead members than this, intervals grow so that the total rate of dials stays the same. */
const MAX_DEAD_AT_FULL_RATE = 8
/**
 * A member that dies again within this time is redialled later, because a flapping member costs the cluster more than a
 * member that stays down.
 */
const FLAP_WINDOW_MS = 60_000
const FLAP_FACTOR = 4

export interface Redial {
  /** The delay before the dial. */
  readonly afterMs: number
  /** The timeout of the dial, which matters on links that drop packets silently. */
  readonly timeoutMs: number
}

export class Redials {
  readonly #minMs: number
  readonly #maxMs: number
  readonly #random: () => number
  readonly #recentDeaths = new Map<string, { readonly times: number; readonly lastMs: number }>()

  /** Redial intervals grow from `minMs` to `maxMs`. */
  constructor(minMs: number, maxMs: number, random: () => number) {
    this.#minMs = minMs
    this.#maxMs = maxMs
    this.#random = random
  }

  recordDeath(id: string, now: number): void {
    for (const [id, { lastMs }] of this.#recentDeaths) if (now - lastMs >= FLAP_WINDOW_MS) this.#recentDeaths.delete(id)
    this.#recentDeaths.set(id, { times: (this.#recentDeaths.get(id)?.times ?? 0) + 1, lastMs: now })
  }

  /**
   * Plans the next dial of a member that died `deadMs` ago, when `deadCount` members are dead in total. Returns
   * `undefined` if the periodic round of dials, every `maxMs`, is frequent enough.
   */
  next(id: string, deadMs: number, deadCount: number): Redial | undefined {
    const flaps = (this.#recentDeaths.get(id)?.times ?? 1) - 1
    const minIntervalMs = this.#minMs * FLAP_FACTOR ** flaps
    const baseIntervalMs = Math.max(minIntervalMs, deadMs * INTERVAL_FRACTION)
    const intervalMs = baseIntervalMs * Math.max(1, deadCount / MAX_DEAD_AT_FULL_RATE)
    if (intervalMs >= this.#maxMs) return undefined
    // Both sides redial, and only one of two simultaneous connections survives, so the delay has jitter.
    const afterMs = intervalMs * (0.75 + this.#random() / 2)
    return { afterMs, timeoutMs: Math.max(2 * this.#minMs, baseIntervalMs) }
  }
}
