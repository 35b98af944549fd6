/**
 * Tracks the pending probes, and picks the members to probe in round-robin order. The order is shuffled after each
 * round.
 */
import type { MemberRecord } from "../../../src/protocol/rules/members.ts"

export interface MemberProbe {
  readonly target: string
  /** When this node asks other members to probe the target. */
  indirectAt: number
  /** When the probe fails if no ack has arrived. */
  failAt: number
  isIndirect: boolean
  /** Whether the target has refused a connection from this node. */
  isRefusedLocally: boolean
  /** Whether the target has refused a connection from another member that probes it for this node. */
  isRefusedByHelper: boolean
  /** The number of members that were asked to probe the target and have reported their result. */
  nackCount: number
  /** Whether the ping failed to reach the member, and must be sent again with the next tick. */
  needsResend: boolean
  /** The member that requested this probe with a `PingReq`, if any. */
  readonly requestedBy: { readonly id: string; readonly seq: number } | undefined
}

export class PendingProbes {
  readonly #random: () => number
  readonly #probesBySeq = new Map<number, MemberProbe>()
  #remainingInRound: Array<string> = []
  #lastSeq = 0

  constructor(random: () => number) {
    this.#random = random
  }

  /** Adds a probe that becomes indirect after `timeoutMs`, and fails after `failAfterMs`. */
  begin(
    target: string,
    now: number,
    { requestedBy, failAfterMs, timeoutMs }: Pick<MemberProbe, "requestedBy"> & {
      readonly failAfterMs: number
      readonly timeoutMs: number
    }
  ): readonly [seq: number, probe: MemberProbe] {
    const seq = ++this.#lastSeq
    const probe: MemberProbe = {
      target,
      indirectAt: now + timeoutMs,
      failAt: now + failAfterMs,
      isIndirect: requestedBy !== undefined,
      isRefusedLocally: false,
      isRefusedByHelper: false,
      nackCount: 0,
      needsResend: false,
      requestedBy
    }
    this.#probesBySeq.set(seq, probe)
    return [seq, probe]
  }

  get(seq: number): MemberProbe | undefined {
    return this.#probesBySeq.get(seq)
  }

  end(seq: number): void {
    this.#probesBySeq.delete(seq)
  }

  /** Iterates over the pending probes. Probes may be added and removed during the iteration. */
  [Symbol.iterator](): Iterator<readonly [seq: number, probe: MemberProbe]> {
    return this.#probesBySeq[Symbol.iterator]()
  }

  *of(target: string): Generator<readonly [seq: number, probe: MemberProbe]> {
    for (const entry of this.#probesBySeq) if (entry[1].target === target) yield entry
  }

  /** Whether this node is probing a member on its own behalf. */
  isProbed(id: string): boolean {
    for (const [, { requestedBy }] of this.of(id)) if (requestedBy === undefined) return true
    return false
  }

  hasSeenRefusal(target: string): boolean {
    for (const [, { isRefusedLocally }] of this.of(target)) if (isRefusedLocally) return true
    return false
  }

  /** Drops all probes of a member. */
  drop(target: string): void {
    for (const [seq] of this.of(target)) this.#probesBySeq.delete(seq)
  }

  /** Extends the deadlines of all pending probes. */
  delay(byMs: number): void {
    for (const probe of this.#probesBySeq.values()) {
      probe.indirectAt += byMs
      probe.failAt += byMs
    }
  }

  /** Picks the next member to probe, and skips members that have a pending probe. */
  next(others: ReadonlyArray<MemberRecord>, maxTries: number): string | undefined {
    const liveIds = new Set(others.map(({ id }) => id))
    for (let tries = maxTries; tries > 0; tries--) {
      if (this.#remainingInRound.length === 0) this.#remainingInRound = this.#shuffled(liveIds)
      const id = this.#remainingInRound.pop()
      if (id !== undefined && liveIds.has(id) && !this.isProbed(id)) return id
    }
    return undefined
  }

  #shuffled(liveIds: ReadonlySet<string>): Array<string> {
    const ids = [...liveIds]
    for (let i = ids.length - 1; i > 0; i--) {
      const j = Math.floor(this.#random() * (i + 1))
      const id = ids[i]!
      ids[i] = ids[j]!
      ids[j] = id
    }
    return ids
  }
}
