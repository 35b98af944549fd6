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
import { PendingProbes, type Probe } from "./probes.ts"
import type { Roster } from "./roster.ts"
import { type MemberSuspicion, Suspicions } from "./suspicions.ts"
import type { ProbeOutcome, SwimConfig, SwimMessage } from "./messages.ts"

export interface DetectorParts {
  readonly roster: Roster
  readonly config: SwimConfig
  readonly random: () => number
  readonly send: (to: string, message: SwimMessage) => void
  /** Recent updates that a ping carries. */
  readonly gossipFor: (target: string) => ReadonlyArray<Update>
  /** Applies a change that this node detected, and sends it to all members. */
  readonly disseminate: (update: Update, now: number) => void
}

export class Detector {
  readonly #parts: DetectorParts
  readonly #roster: Roster
  readonly #config: SwimConfig
  readonly #health = new LocalHealth()
  readonly #probes: PendingProbes
  readonly #suspicions: Suspicions
  #nextProbe = 0

  constructor(parts: DetectorParts) {
    this.#parts = parts
    this.#roster = parts.roster
    this.#config = parts.config
    this.#probes = new PendingProbes(parts.random)
    this.#suspicions = new Suspicions(parts.config)
  }

  tick(now: number): void {
    this.#forgiveLag(now)
    for (const [seq, probe] of this.#probes) this.#advance(seq, probe, now)
    for (const [id, suspicion] of this.#suspicions.due(now)) this.#suspicionEnds(id, suspicion, now)
    if (now < this.#nextProbe) return
    this.#nextProbe = now + this.#config.probeIntervalMs * this.#health.factor
    const target = this.#probes.next(this.#roster.others(), this.#roster.members.size + 1)
    if (target !== undefined) this.#probe(target, now, undefined)
  }

  /** Restarts the ticks after a pause without members. Probes keep the schedule that they would have had without it. */
  resume(now: number): void {
    this.#health.resume()
    const intervalMs = this.#config.probeIntervalMs * this.#health.factor
    this.#nextProbe += Math.max(0, Math.ceil((now - this.#nextProbe) / intervalMs)) * intervalMs
  }

  /** Follows a change of a member's status. */
  changed({ id, status }: MemberRecord, now: number): void {
    if (status === "suspect") this.#suspicions.begin(id, now)
    else this.#suspicions.end(id)
    if (isGone(status)) this.#probes.drop(id)
  }

  /** This node was wrongly suspected: it may be slow itself, so its timeouts grow. */
  wronglySuspected(): void {
    this.#health.adjust(1)
  }

  /** Whether a dial from this node to the member was refused. */
  seesRefused(id: string): boolean {
    return this.#probes.seesRefused(id)
  }

  /** Members that got no answer from a suspected member. */
  observers(id: string): Iterable<string> {
    return this.#suspicions.observers(id)
  }

  /** Probes a member whose connection has closed. */
  linkDown(id: string, now: number): void {
    if (id !== this.#roster.self.id && this.#roster.living(id) !== undefined && !this.#probes.isProbed(id)) {
      this.#probe(id, now, undefined)
    } else {
      // the pending ping was lost with the connection: sending it again dials the member
      for (const [seq] of this.#probes.of(id)) this.#parts.send(id, { _tag: "Ping", seq, updates: [] })
    }
  }

  /** Handles a failed dial; `refused`: nothing listens at the address. */
  dialFailed(id: string, refused: boolean, now: number): void {
    if (refused) {
      for (const [seq, probe] of this.#probes.of(id)) {
        if (probe.refusedHere) continue
        probe.refusedHere = true
        const isSeenByTwo = probe.refusedThere || this.#suspicions.hasOtherObserver(id, this.#roster.self.id)
        if (probe.requestedBy !== undefined) this.#report(seq, probe, "refused")
        else if (isSeenByTwo || this.#roster.helpers(id).length === 0) this.declareDead(id, now)
        else this.#probeIndirectly(seq, probe, now)
      }
    } else {
      // a reset or a timeout may come from a listener that is closing or busy: the next dial shows which
      for (const [, probe] of this.#probes.of(id)) probe.resend = true
    }
  }

  // ---- probing

  /**
   * Extends all deadlines by the time that this node's event loop was stalled: the missed acks were not the members'
   * fault (Lifeguard's local health).
   */
  #forgiveLag(now: number): void {
    const lag = this.#health.lag(now, this.#config.probeTimeoutMs / 2)
    if (lag === 0) return
    this.#probes.delay(lag)
    this.#suspicions.delay(lag)
  }

  /** Handles a PingReq: pings `target` on behalf of `asker`. */
  probeFor(asker: string, seq: number, target: string, now: number): void {
    if (target === this.#roster.self.id) this.#parts.send(asker, { _tag: "Nack", seq, outcome: "answered" })
    else if (this.#probes.seesRefused(target)) this.#parts.send(asker, { _tag: "Nack", seq, outcome: "refused" })
    else if (this.#roster.living(target) !== undefined) this.#probe(target, now, { id: asker, seq })
  }

  #probe(target: string, now: number, requestedBy: Probe["requestedBy"]): readonly [seq: number, probe: Probe] {
    const intervalMs = this.#config.probeIntervalMs * this.#health.factor
    const timeoutMs = this.#config.probeTimeoutMs * this.#health.factor
    const limitMs = requestedBy === undefined ? Math.max(intervalMs, 2 * timeoutMs) : timeoutMs
    const [seq, probe] = this.#probes.begin(target, now, { requestedBy, limitMs, timeoutMs })
    this.#parts.send(target, { _tag: "Ping", seq, updates: this.#parts.gossipFor(target) })
    return [seq, probe]
  }

  #advance(seq: number, probe: Probe, now: number): void {
    if (probe.resend) {
      probe.resend = false
      this.#parts.send(probe.target, { _tag: "Ping", seq, updates: [] })
    }
    if (now >= probe.failAt) {
      if (probe.requestedBy !== undefined) {
        this.confirm(probe.target, this.#roster.self.id, now)
        return this.#report(seq, probe, "silent")
      }
      this.#probes.end(seq)
      // no helper replied at all: the fault may be this node's own network
      if (probe.isIndirect && probe.nacks === 0 && this.#roster.helpers(probe.target).length > 0) {
        this.#health.adjust(1)
      }
      this.#suspect(probe.target, now)
    } else if (!probe.isIndirect && now >= probe.indirectAt) {
      this.#probeIndirectly(seq, probe, now)
    }
  }

  #probeIndirectly(seq: number, probe: Probe, now: number): void {
    probe.isIndirect = true
    probe.failAt = Math.max(probe.failAt, now + this.#config.probeTimeoutMs)
    const helpers = this.#roster.helpers(probe.target)
    for (let i = 0; i < this.#config.indirectProbes && helpers.length > 0; i++) {
      const [helper] = helpers.splice(Math.floor(this.#parts.random() * helpers.length), 1)
      this.#parts.send(helper!.id, { _tag: "PingReq", seq, target: probe.target })
    }
  }

  /** Handles an ack. */
  acked(seq: number, from: string): void {
    const probe = this.#probes.get(seq)
    if (probe === undefined || probe.target !== from) return
    if (probe.requestedBy !== undefined) return this.#report(seq, probe, "answered")
    this.#probes.end(seq)
    this.#health.adjust(-1)
    this.#suspicions.retract(from, this.#roster.self.id)
  }

  #report(seq: number, probe: Probe, outcome: ProbeOutcome): void {
    this.#probes.end(seq)
    this.#parts.send(probe.requestedBy!.id, { _tag: "Nack", seq: probe.requestedBy!.seq, outcome })
  }

  /** Handles the result of an indirect probe. */
  indirect(from: string, seq: number, outcome: ProbeOutcome, now: number): void {
    const probe = this.#probes.get(seq)
    if (probe === undefined || probe.requestedBy !== undefined) return
    probe.nacks++
    if (outcome === "answered") {
      this.#probes.end(seq)
    } else if (outcome === "refused" && probe.refusedHere) {
      this.declareDead(probe.target, now)
    } else if (outcome === "refused" && !probe.refusedThere) {
      // the port may have closed after this ping was sent: a new dial confirms that here
      probe.refusedThere = true
      this.confirm(probe.target, from, now)
      this.#parts.send(probe.target, { _tag: "Ping", seq, updates: [] })
    } else {
      this.confirm(probe.target, from, now)
    }
  }

  // ---- suspicion

  /** Counts a reported death as one observation, and probes the member. */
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

  /** Records that an observer got no answer from a suspected member. */
  confirm(id: string, observer: string, now: number): void {
    this.#suspicions.confirm(id, observer, this.#roster.helpers(id).length, now)
  }

  #suspicionEnds(id: string, suspicion: MemberSuspicion, now: number): void {
    // this node's failed probe is one of the two observations; a later ack retracts it (H19)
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
