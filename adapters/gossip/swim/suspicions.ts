/**
 * Tracks the suspected members, and who has confirmed each suspicion. As in Lifeguard, each confirmation shortens the
 * timeout.
 */
import type { SwimConfig } from "./messages.ts"

export interface MemberSuspicion {
  /** When the suspicion began, plus the time for which this node has been stalled since. */
  since: number
  deadline: number
  readonly observers: Set<string>
}

const NO_OBSERVERS: ReadonlySet<string> = new Set()

export class Suspicions {
  readonly #config: SwimConfig
  readonly #suspicions = new Map<string, MemberSuspicion>()

  constructor(config: SwimConfig) {
    this.#config = config
  }

  begin(id: string, now: number): void {
    this.#suspicions.set(id, { since: now, deadline: now + this.#config.suspicionMaxMs, observers: new Set() })
  }

  end(id: string): void {
    this.#suspicions.delete(id)
  }

  /** Yields the suspicions whose timeout has passed. Suspicions may be removed during the iteration. */
  *due(now: number): Generator<readonly [id: string, suspicion: MemberSuspicion]> {
    for (const entry of this.#suspicions) if (now >= entry[1].deadline) yield entry
  }

  /** Extends the deadlines of all suspicions. */
  delay(byMs: number): void {
    for (const suspicion of this.#suspicions.values()) {
      suspicion.since += byMs
      suspicion.deadline += byMs
    }
  }

  observers(id: string): ReadonlySet<string> {
    return this.#suspicions.get(id)?.observers ?? NO_OBSERVERS
  }

  /** Whether a member other than `self` got no response from the suspected member `id`. */
  hasOtherObserver(id: string, self: string): boolean {
    return [...this.observers(id)].some((observer) => observer !== self)
  }

  /**
   * Records that `observer` got no response from the suspected member `id`, which shortens the suspicion's timeout.
   * `helperCount` is the number of members that could have confirmed the suspicion.
   */
  confirm(id: string, observer: string, helperCount: number, now: number): void {
    const suspicion = this.#suspicions.get(id)
    if (suspicion === undefined) return
    suspicion.observers.add(observer)
    const { suspicionMaxMs: max, suspicionMinMs: min } = this.#config
    const expectedConfirmations = Math.min(3, helperCount)
    const confirmations = suspicion.observers.size - 1
    const confirmedFraction = expectedConfirmations <= 0
      ? 1
      : Math.min(1, Math.log(confirmations + 1) / Math.log(expectedConfirmations + 1))
    suspicion.deadline = Math.max(now, suspicion.since + max - (max - min) * confirmedFraction)
  }

  /** Removes `observer` from the members that have confirmed the suspicion of the member `id`. */
  retract(id: string, observer: string): void {
    this.#suspicions.get(id)?.observers.delete(observer)
  }
}
