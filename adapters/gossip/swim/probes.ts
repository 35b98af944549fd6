/** Pending probes, and the order in which members are probed: round robin, shuffled after each round. */
import type { MemberRecord } from "../../../src/protocol/rules/members.ts"

export interface Probe {
  readonly target: string
  /** When other members are asked for indirect probes, and when the probe fails. */
  indirectAt: number
  failAt: number
  isIndirect: boolean
  refusedHere: boolean
  refusedThere: boolean
  /** Number of helpers that have replied. */
  nacks: number
  /** The ping did not reach the member: it is sent again with the next tick. */
  resend: boolean
  /** The member that requested this probe by a PingReq, if any. */
  readonly requestedBy: { readonly id: string; readonly seq: number } | undefined
}

export class PendingProbes {
  readonly #random: () => number
  readonly #underWay = new Map<number, Probe>()
  #order: Array<string> = []
  #lastSeq = 0

  constructor(random: () => number) {
    this.#random = random
  }

  /** Adds a probe that becomes indirect after `timeoutMs`, and fails after `limitMs`. */
  begin(
    target: string,
    now: number,
    { requestedBy, limitMs, timeoutMs }: Pick<Probe, "requestedBy"> & {
      readonly limitMs: number
      readonly timeoutMs: number
    }
  ): readonly [seq: number, probe: Probe] {
    const seq = ++this.#lastSeq
    const probe: Probe = {
      target,
      indirectAt: now + timeoutMs,
      failAt: now + limitMs,
      isIndirect: requestedBy !== undefined,
      refusedHere: false,
      refusedThere: false,
      nacks: 0,
      resend: false,
      requestedBy
    }
    this.#underWay.set(seq, probe)
    return [seq, probe]
  }

  get(seq: number): Probe | undefined {
    return this.#underWay.get(seq)
  }

  end(seq: number): void {
    this.#underWay.delete(seq)
  }

  /** Iterates over pending probes; probes may be added and removed meanwhile. */
  [Symbol.iterator](): Iterator<readonly [seq: number, probe: Probe]> {
    return this.#underWay[Symbol.iterator]()
  }

  *of(target: string): Generator<readonly [seq: number, probe: Probe]> {
    for (const one of this.#underWay) if (one[1].target === target) yield one
  }

  /** Whether this node is probing a member on its own behalf. */
  isProbed(id: string): boolean {
    for (const [, { requestedBy }] of this.of(id)) if (requestedBy === undefined) return true
    return false
  }

  seesRefused(target: string): boolean {
    for (const [, { refusedHere }] of this.of(target)) if (refusedHere) return true
    return false
  }

  /** Drops all probes of a member. */
  drop(target: string): void {
    for (const [seq] of this.of(target)) this.#underWay.delete(seq)
  }

  /** Extends all deadlines. */
  delay(byMs: number): void {
    for (const probe of this.#underWay.values()) {
      probe.indirectAt += byMs
      probe.failAt += byMs
    }
  }

  /** Picks the next member to probe, skipping those with a pending probe. `atMost` limits the tries. */
  next(others: ReadonlyArray<MemberRecord>, atMost: number): string | undefined {
    const there = new Set(others.map(({ id }) => id))
    for (let tries = atMost; tries > 0; tries--) {
      if (this.#order.length === 0) this.#order = this.#shuffled(there)
      const id = this.#order.pop()
      if (id !== undefined && there.has(id) && !this.isProbed(id)) return id
    }
    return undefined
  }

  #shuffled(there: ReadonlySet<string>): Array<string> {
    const ids = [...there]
    for (let i = ids.length - 1; i > 0; i--) {
      const j = Math.floor(this.#random() * (i + 1))
      const id = ids[i]!
      ids[i] = ids[j]!
      ids[j] = id
    }
    return ids
  }
}
