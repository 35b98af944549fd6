/** Suspected members, and who confirmed each suspicion. The timeout shrinks with each confirmation (Lifeguard). */
import type { SwimConfig } from "./messages.ts"

export interface MemberSuspicion {
  readonly since: number
  deadline: number
  readonly observers: Set<string>
}

const NOBODY: ReadonlySet<string> = new Set()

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

  /** Suspicions whose timeout has passed; they may be removed while iterating. */
  *due(now: number): Generator<readonly [id: string, suspicion: MemberSuspicion]> {
    for (const one of this.#suspicions) if (now >= one[1].deadline) yield one
  }

  /** Extends all deadlines. */
  delay(byMs: number): void {
    for (const suspicion of this.#suspicions.values()) suspicion.deadline += byMs
  }

  observers(id: string): ReadonlySet<string> {
    return this.#suspicions.get(id)?.observers ?? NOBODY
  }

  /** Whether a member other than `self` got no answer from this one. */
  hasOtherObserver(id: string, self: string): boolean {
    return [...this.observers(id)].some((observer) => observer !== self)
  }

  /** Records a confirmation by `observer`; `others`: how many members could have confirmed. */
  confirm(id: string, observer: string, others: number, now: number): void {
    const suspicion = this.#suspicions.get(id)
    if (suspicion === undefined) return
    suspicion.observers.add(observer)
    const { suspicionMaxMs: max, suspicionMinMs: min } = this.#config
    const expected = Math.min(3, others)
    const seen = suspicion.observers.size - 1
    const share = expected <= 0 ? 1 : Math.min(1, Math.log(seen + 1) / Math.log(expected + 1))
    suspicion.deadline = Math.max(now, suspicion.since + max - (max - min) * share)
  }

  /** Removes a confirmation. */
  retract(id: string, observer: string): void {
    this.#suspicions.get(id)?.observers.delete(observer)
  }
}
