/**
 * Resolves conflicts between runs of one node id. Members are identified by their ids, so only one run of an id can
 * take part in a cluster. A second run stays outside for as long as the first run lives, and then joins under a higher
 * boot, since members accept the highest boot. This module is pure: it takes observations about other runs, and returns
 * actions.
 */
import { isGone, type MemberRecord } from "./members.ts"

/** A run of a node, as another run with the same id sees it. */
export interface Run {
  readonly boot: number
  /** Whether the run has joined a cluster, and is not still looking for peers. */
  readonly hasJoined: boolean
}

/** A member's report about another run of this node's id. */
export type ReportedRun = Pick<MemberRecord, "address" | "boot" | "status">

/** The result of probing a run at its address. `Itself` means that this node has responded at that address. */
export type RunProbeResult = "Alive" | "Silent" | "Itself"

export type ContestOutput =
  /** Send nothing to members any more, since another run has the id, and look for that run every second. */
  | { readonly _tag: "StepOut" }
  /** Probe whether the run at this address is alive, and pass the result to `onProbeResult`. */
  | { readonly _tag: "Ask"; readonly address: string }
  /** The other run is gone, so join the cluster. If `above` is set, use a higher boot than that. */
  | { readonly _tag: "ComeIn"; readonly above: number | undefined }

/** Whether `self` stays outside while `other`, a run with the same id, is alive. */
export const mustYield = (self: Run, other: Run): boolean => {
  if (self.hasJoined !== other.hasJoined) return other.hasJoined
  // Members accept the later boot. If neither run has joined, the run that started first continues.
  return self.hasJoined ? self.boot < other.boot : self.boot > other.boot
}

/**
 * Returns the reason why a node rejects a second run of an id. Released nodes compare and log this string, so it must
 * not change.
 */
export const sameIdReason = (id: string): string => `two nodes run as "${id}": give each an id of its own, or none`

const SAME_ID_PREFIX = 'two nodes run as "'

/** Whether a peer has rejected this node because another run has its id. Long reasons arrive truncated. */
export const isSameIdReason = (reason: string, id: string): boolean =>
  reason.startsWith(SAME_ID_PREFIX) && sameIdReason(id).startsWith(reason)

/** A run is alive if it responds within this time. */
export const ALIVE_MS = 2000

/** A member has been displaced if every node that it reaches rejects it for longer than this. */
const MAX_REJECTED_MS = 1000

/** After this many rounds of dials without a sign of another run, that run counts as gone. */
const QUIET_ROUNDS = 2

/** Decides whether this run of a node takes part in the cluster. */
export class Contest {
  #boot: number
  #hasJoined = false
  #isOutside = false
  /** Whether this run was a member when it stepped out, which means that another run has taken its place. */
  #isDisplaced = false
  /** The highest known boot of another run, or 0 if no other run is known. */
  #highestOtherBoot = 0
  #quietRounds = 0
  /**
   * The time since which some members have rejected this run, and no member has accepted it, although it has joined.
   */
  #rejectedSinceMs: number | undefined
  /** Whether a probe of the other run is in progress. */
  #isContacting = false
  /** Whether there was a sign of the other run since the probe began. */
  #hasSeenOtherRun = false

  constructor(boot: number) {
    this.#boot = boot
  }

  get boot(): number {
    return this.#boot
  }

  /** Whether this run sends nothing to members, because another run has or may have its id. */
  get isOutside(): boolean {
    return this.#isOutside
  }

  get isDisplaced(): boolean {
    return this.#isDisplaced
  }

  /** Records that this run has joined or formed a cluster. */
  onJoined(): void {
    this.#hasJoined = true
    this.#isDisplaced = false
  }

  /** Records that this run continues under another boot. */
  onRenewed(boot: number): void {
    this.#boot = boot
  }

  /** Handles a dial that has reached another run of this id. */
  onRunFound(other: Run): ReadonlyArray<ContestOutput> {
    if (!mustYield({ boot: this.#boot, hasJoined: this.#hasJoined }, other)) return []
    this.#highestOtherBoot = Math.max(this.#highestOtherBoot, other.boot)
    return this.#noteOtherRun()
  }

  /**
   * Handles a rejection by a peer that is connected to another run. While some members accept this run (`isAccepted`),
   * their reports decide instead, because a run that is outside also connects to members briefly, to look for this run.
   */
  onRejected(isAccepted: boolean, nowMs: number): ReadonlyArray<ContestOutput> {
    if (!this.#hasJoined) return this.#noteOtherRun()
    this.#rejectedSinceMs = isAccepted ? undefined : this.#rejectedSinceMs ?? nowMs
    return nowMs - (this.#rejectedSinceMs ?? nowMs) < MAX_REJECTED_MS ? [] : this.#noteOtherRun()
  }

  /** Records that a member has accepted a connection. */
  onConnected(): void {
    this.#rejectedSinceMs = undefined
  }

  /** Handles a member's report about another run. */
  onReport({ address, boot, status }: ReportedRun): ReadonlyArray<ContestOutput> {
    if (boot <= this.#boot || boot < this.#highestOtherBoot) return []
    this.#highestOtherBoot = boot
    if (isGone(status)) return this.#comeIn()
    const outputs = this.#stepOut()
    if (this.#isContacting || address === "") return outputs
    this.#isContacting = true
    this.#hasSeenOtherRun = false
    return [...outputs, { _tag: "Ask", address }]
  }

  /** Handles the result of probing the other run. */
  onProbeResult(result: RunProbeResult): ReadonlyArray<ContestOutput> {
    if (!this.#isContacting) return []
    this.#isContacting = false
    // If both runs advertise the same address, a displaced run can't tell which run has responded. It then waits until
    // members report the other run as gone.
    const isAlive = this.#hasSeenOtherRun || result === "Alive" || (result === "Itself" && this.#isDisplaced)
    return isAlive ? [] : this.#comeIn()
  }

  /** Handles the end of a round in which every known address was dialled. */
  onDialRoundEnded(): ReadonlyArray<ContestOutput> {
    if (!this.#isOutside || this.#isContacting || ++this.#quietRounds < QUIET_ROUNDS) return []
    return this.#comeIn()
  }

  #noteOtherRun(): ReadonlyArray<ContestOutput> {
    this.#hasSeenOtherRun = true
    const outputs = this.#stepOut()
    // The current round of dials has seen the other run, so its end must not count as a quiet round.
    this.#quietRounds = -1
    return outputs
  }

  #stepOut(): ReadonlyArray<ContestOutput> {
    this.#quietRounds = 0
    this.#rejectedSinceMs = undefined
    if (this.#isOutside) return []
    this.#isOutside = true
    this.#isDisplaced ||= this.#hasJoined
    this.#hasJoined = false
    return [{ _tag: "StepOut" }]
  }

  #comeIn(): ReadonlyArray<ContestOutput> {
    this.#isOutside = false
    this.#isContacting = false
    return [{ _tag: "ComeIn", above: this.#highestOtherBoot > this.#boot ? this.#highestOtherBoot : undefined }]
  }
}
