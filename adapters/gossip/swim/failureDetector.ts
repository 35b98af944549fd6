/**
 * Failure detection: the probes of SWIM (Das, Gupta, Motivala, 2002) with the suspicion and the local health of
 * Lifeguard (Dadgar et al., arXiv:1707.00788). `swim.ts` gives an overview.
 *
 * ping -> ack                                         the member is alive
 * ping -> timeout -> PingReq to others -> "answered"  the member is alive, the path to it is not
 *                                      -> no success  suspected; dead after the suspicion timeout, with two observers
 */
import { LocalHealth } from "./localHealth.ts"
import { isGone, type MemberRecord, type Update } from "../../../src/protocol/rules/members.ts"
import { type MemberProbe, PendingProbes } from "./probes.ts"
import type { Roster } from "./roster.ts"
import { type MemberSuspicion, Suspicions } from "./suspicions.ts"
import type { ProbeOutcome, SwimConfig, SwimMessage } from "./messages.ts"

export interface DetectorParts {
  readonly roster: Roster
  readonly config: SwimConfig
  readonly random: () => number
  readonly send: (to: string, message: SwimMessage) => void
  /** Returns the recent membership updates to piggyback on a ping to `target`. */
  readonly updatesToPiggyback: (target: string) => ReadonlyArray<Update>
  /** Applies a change of a member's status that this node detected, and sends the change to all members. */
  readonly disseminate: (update: Update, now: number) => void
}

export class FailureDetector {
  readonly #parts: DetectorParts
  readonly #roster: Roster
  readonly #config: SwimConfig
  readonly #health = new LocalHealth()
  readonly #probes: PendingProbes
  readonly #suspicions: Suspicions
  #nextProbeAtMs = 0

  constructor(parts: DetectorParts) {
    this.#parts = parts
    this.#roster = parts.roster
    this.#config = parts.config
    this.#probes = new PendingProbes(parts.random)
    this.#suspicions = new Suspicions(parts.config)
  }

  tick(now: number): void {
    this.#compensateForStall(now)
    for (const [seq, probe] of this.#probes) this.#advanceProbe(seq, probe, now)
    for (const [id, suspicion] of this.#suspicions.due(now)) this.#onSuspicionTimeout(id, suspicion, now)
    if (now < this.#nextProbeAtMs) return
    this.#nextProbeAtMs = now + this.#config.probeIntervalMs * this.#health.factor
    const target = this.#probes.next(this.#roster.others(), this.#roster.members.size + 1)
    if (target !== undefined) this.#probe(target, now, undefined)
  }

  /**
   * Resumes failure detection, which pauses while this node is alone. The probes continue on the schedule that they had
   * before the pause.
   */
  resume(now: number): void {
    this.#health.resume()
    const intervalMs = this.#config.probeIntervalMs * this.#health.factor
    this.#nextProbeAtMs += Math.max(0, Math.ceil((now - this.#nextProbeAtMs) / intervalMs)) * intervalMs
  }

  /** Updates the suspicions and probes after a member's status has changed. */
  onMemberChanged({ id, status }: MemberRecord, now: number): void {
    if (status === "suspect") this.#suspicions.begin(id, now)
    else this.#suspicions.end(id)
    if (isGone(status)) this.#probes.drop(id)
  }

  /** Lengthens this node's timeouts after it was wrongly suspected, because the node itself may be slow. */
  onWronglySuspected(): void {
    this.#health.adjust(1)
  }

  /** Whether a dial from this node to the member was refused. */
  hasSeenRefusal(id: string): boolean {
    return this.#probes.hasSeenRefusal(id)
  }

  /** Returns the ids of the members that got no response from a suspected member. */
  observers(id: string): Iterable<string> {
    return this.#suspicions.observers(id)
  }

  /** Probes a member whose connection has closed. */
  linkDown(id: string, now: number): void {
    if (id !== this.#roster.self.id && this.#roster.living(id) !== undefined && !this.#probes.isProbed(id)) {
      this.#probe(id, now, undefined)
    } else {
      // Any pending ping was lost with the connection. Sending the ping again makes the transport dial the member.
      for (const [seq] of this.#probes.of(id)) this.#parts.send(id, { _tag: "Ping", seq, updates: [] })
    }
  }

  /** Handles a failed dial. `refused` means that nothing listens at the member's address. */
  dialFailed(id: string, refused: boolean, now: number): void {
    if (refused) {
      for (const [seq, probe] of this.#probes.of(id)) {
        if (probe.isRefusedLocally) continue
        probe.isRefusedLocally = true
        const hasSecondObserver = probe.isRefusedByHelper || this.#suspicions.hasOtherObserver(id, this.#roster.self.id)
        if (probe.requestedBy !== undefined) this.#reportToRequester(seq, probe, "refused")
        else if (hasSecondObserver || this.#roster.helpers(id).length === 0) this.declareDead(id, now)
        else this.#probeIndirectly(seq, probe, now)
      }
    } else {
      // The ping is sent again with the next tick, which causes another dial. A reset or a timeout may come from a
      // server that is closing or from a server that is only busy, and the next dial shows which is the case.
      for (const [, probe] of this.#probes.of(id)) probe.needsResend = true
    }
  }

  // ---- probing

  /**
   * Extends all deadlines by the time for which this node's event loop was stalled, because the members are not to
   * blame for the missed acks. Lifeguard calls this local health awareness.
   */
  #compensateForStall(now: number): void {
    const lagMs = this.#health.lag(now, this.#config.probeTimeoutMs / 2)
    if (lagMs === 0) return
    this.#probes.delay(lagMs)
    this.#suspicions.delay(lagMs)
  }

  /** Handles a `PingReq` by pinging `target` on behalf of `requester`. */
  probeForRequester(requester: string, seq: number, target: string, now: number): void {
    if (target === this.#roster.self.id) this.#parts.send(requester, { _tag: "Nack", seq, outcome: "answered" })
    else if (this.#probes.hasSeenRefusal(target)) this.#parts.send(requester, { _tag: "Nack", seq, outcome: "refused" })
    else if (this.#roster.living(target) !== undefined) this.#probe(target, now, { id: requester, seq })
  }

  #probe(
    target: string,
    now: number,
    requestedBy: MemberProbe["requestedBy"]
  ): readonly [seq: number, probe: MemberProbe] {
    const intervalMs = this.#config.probeIntervalMs * this.#health.factor
    const timeoutMs = this.#config.probeTimeoutMs * this.#health.factor
    const failAfterMs = requestedBy === undefined ? Math.max(intervalMs, 2 * timeoutMs) : timeoutMs
    const [seq, probe] = this.#probes.begin(target, now, { requestedBy, failAfterMs, timeoutMs })
    this.#parts.send(target, { _tag: "Ping", seq, updates: this.#parts.updatesToPiggyback(target) })
    return [seq, probe]
  }

  #advanceProbe(seq: number, probe: MemberProbe, now: number): void {
    if (probe.needsResend) {
      probe.needsResend = false
      this.#parts.send(probe.target, { _tag: "Ping", seq, updates: [] })
    }
    if (now >= probe.failAt) {
      if (probe.requestedBy !== undefined) {
        this.confirm(probe.target, this.#roster.self.id, now)
        return this.#reportToRequester(seq, probe, "silent")
      }
      this.#probes.end(seq)
      // This node lengthens its own timeouts if none of the members that it asked to probe the target has responded,
      // because the problem may be this node's own network.
      if (probe.isIndirect && probe.nackCount === 0 && this.#roster.helpers(probe.target).length > 0) {
        this.#health.adjust(1)
      }
      this.#suspect(probe.target, now)
    } else if (!probe.isIndirect && now >= probe.indirectAt) {
      this.#probeIndirectly(seq, probe, now)
    }
  }

  #probeIndirectly(seq: number, probe: MemberProbe, now: number): void {
    probe.isIndirect = true
    probe.failAt = Math.max(probe.failAt, now + this.#config.probeTimeoutMs)
    const helpers = this.#roster.helpers(probe.target)
    for (let i = 0; i < this.#config.indirectProbes && helpers.length > 0; i++) {
      const [helper] = helpers.splice(Math.floor(this.#parts.random() * helpers.length), 1)
      this.#parts.send(helper!.id, { _tag: "PingReq", seq, target: probe.target })
    }
  }

  onAck(seq: number, from: string): void {
    const probe = this.#probes.get(seq)
    if (probe === undefined || probe.target !== from) return
    if (probe.requestedBy !== undefined) return this.#reportToRequester(seq, probe, "answered")
    this.#probes.end(seq)
    this.#health.adjust(-1)
    this.#suspicions.retract(from, this.#roster.self.id)
  }

  #reportToRequester(seq: number, probe: MemberProbe, outcome: ProbeOutcome): void {
    this.#probes.end(seq)
    this.#parts.send(probe.requestedBy!.id, { _tag: "Nack", seq: probe.requestedBy!.seq, outcome })
  }

  /** Handles the result of an indirect probe. */
  onIndirectResult(from: string, seq: number, outcome: ProbeOutcome, now: number): void {
    const probe = this.#probes.get(seq)
    if (probe === undefined || probe.requestedBy !== undefined) return
    probe.nackCount++
    if (outcome === "answered") {
      this.#probes.end(seq)
    } else if (outcome === "refused" && probe.isRefusedLocally) {
      this.declareDead(probe.target, now)
    } else if (outcome === "refused" && !probe.isRefusedByHelper) {
      // The ping is sent again, so that a new dial shows whether the target refuses this node too. The target's port
      // may have closed after the first ping was sent.
      probe.isRefusedByHelper = true
      this.confirm(probe.target, from, now)
      this.#parts.send(probe.target, { _tag: "Ping", seq, updates: [] })
    } else {
      this.confirm(probe.target, from, now)
    }
  }

  // ---- suspicion

  /**
   * Handles a report by `observer` that a member is dead. The report counts as one confirmation of the suspicion, and
   * this node probes the member itself.
   */
  investigate(id: string, observer: string, now: number): void {
    this.confirm(id, observer, now)
    if (!this.#probes.isProbed(id)) this.#probe(id, now, undefined)
  }

  #suspect(id: string, now: number): void {
    const member = this.#roster.living(id)
    if (member === undefined) return
    if (member.status === "suspect") return this.confirm(id, this.#roster.self.id, now)
    this.#parts.disseminate({ ...member, status: "suspect" }, now)
    this.confirm(id, this.#roster.self.id, now)
  }

  /** Records that an observer got no response from a suspected member. */
  confirm(id: string, observer: string, now: number): void {
    this.#suspicions.confirm(id, observer, this.#roster.helpers(id).length, now)
  }

  #onSuspicionTimeout(id: string, suspicion: MemberSuspicion, now: number): void {
    // The member is declared dead if two nodes got no response from it, or if no other node could probe it. This node's
    // own failed probe counts as one of the two, unless the member has responded since. With a single observer, one
    // broken connection would cause repeated failovers (failure history H19 in protocol.md).
    if (suspicion.observers.size >= 2 || this.#roster.helpers(id).length === 0) return this.declareDead(id, now)
    suspicion.deadline = now + this.#config.suspicionMaxMs
    if (!this.#probes.isProbed(id)) {
      const [seq, probe] = this.#probe(id, now, undefined)
      this.#probeIndirectly(seq, probe, now)
    }
  }

  declareDead(id: string, now: number): void {
    const member = this.#roster.living(id)
    if (member !== undefined) this.#parts.disseminate({ ...member, status: "dead" }, now)
  }
}
