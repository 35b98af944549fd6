/**
 * Runs of one node id. Members are told apart by their ids, so only one run of an id can take part in a cluster. Another one
 * stays outside for as long as that run lives; then it comes in under a higher boot, since members believe the highest.
 * Pure: what was found out about other runs comes in, what to do goes out.
 */
import { isGone, type MemberRecord } from "./members.ts"

/** A run of a node, as another run with the same id sees it. */
export interface Run {
  readonly boot: number
  /** Whether it is in a cluster, not still looking for one. */
  readonly hasJoined: boolean
}

/** A member's report about another run of this node's id. */
export type ReportedRun = Pick<MemberRecord, "address" | "boot" | "status">

/** The result of asking whether a run is alive, at its address. `Itself`: this node has answered there. */
export type RunAnswer = "Alive" | "Silent" | "Itself"

export type ContestOutput =
  /** Send nothing to members any more, since another run has the id, and look for that run every second. */
  | { readonly _tag: "StepOut" }
  /** Ask the run at this address whether it is alive, and call `answered` with the result. */
  | { readonly _tag: "Ask"; readonly address: string }
  /** The other run is gone: join, under a boot above this one if it is given. */
  | { readonly _tag: "ComeIn"; readonly above: number | undefined }

/** Whether `self` stays outside while `other`, a run with the same id, is alive. */
export const yields = (self: Run, other: Run): boolean => {
  if (self.hasJoined !== other.hasJoined) return other.hasJoined
  // members believe the later boot; before there are any, the one that was started first goes on
  return self.hasJoined ? self.boot < other.boot : self.boot > other.boot
}

/** Why a node refuses another. Released nodes compare and log it. */
export const sameId = (id: string): string => `two nodes run as "${id}": give each an id of its own, or none`

const SAME_ID = 'two nodes run as "'

/** Whether a node has refused this one because another run has its id. Long reasons arrive truncated. */
export const isSameId = (reason: string, id: string): boolean =>
  reason.startsWith(SAME_ID) && sameId(id).startsWith(reason)

/** A run is alive if it answers within this time. */
export const ALIVE_MS = 2000

/** A member that is refused for longer than this by all that it reaches has lost its place. */
const REFUSED_MS = 1000

/** After this many rounds of dials without a sign of another run, there is none. */
const QUIET_ROUNDS = 2

/** Decides whether this run of a node takes part. */
export class Contest {
  #boot: number
  #hasJoined = false
  #isOutside = false
  /** Whether this run was a member when it stepped out: then another one has taken its place. */
  #isDisplaced = false
  /** The highest boot known of another run; 0: none. */
  #highest = 0
  #quietRounds = 0
  /** Since when this run, a member, has been refused by some members and accepted by none. */
  #refusedSinceMs: number | undefined
  /** Whether the other run is being asked if it is alive. */
  #isContacting = false
  /** Whether there was a sign of the other run since it was asked. */
  #isSeen = false

  constructor(boot: number) {
    this.#boot = boot
  }

  get boot(): number {
    return this.#boot
  }

  /** Whether this run sends nothing to members, because another one is there, or may be. */
  get isOutside(): boolean {
    return this.#isOutside
  }

  get isDisplaced(): boolean {
    return this.#isDisplaced
  }

  /** This run has joined or formed a cluster. */
  joined(): void {
    this.#hasJoined = true
    this.#isDisplaced = false
  }

  /** This run continues under another boot. */
  renewed(boot: number): void {
    this.#boot = boot
  }

  /** Handles a dial that another run of this id has answered. */
  met(other: Run): ReadonlyArray<ContestOutput> {
    if (!yields({ boot: this.#boot, hasJoined: this.#hasJoined }, other)) return []
    this.#highest = Math.max(this.#highest, other.boot)
    return this.#seen()
  }

  /**
   * A node refuses this one, since it is connected to another run. While members accept this one (`isHeard`), their
   * reports decide: a run that is outside also connects to members for a moment, to look for this one.
   */
  refused(isHeard: boolean, nowMs: number): ReadonlyArray<ContestOutput> {
    if (!this.#hasJoined) return this.#seen()
    this.#refusedSinceMs = isHeard ? undefined : this.#refusedSinceMs ?? nowMs
    return nowMs - (this.#refusedSinceMs ?? nowMs) < REFUSED_MS ? [] : this.#seen()
  }

  /** A member is connected. */
  connected(): void {
    this.#refusedSinceMs = undefined
  }

  /** A member reports another run. */
  reported({ address, boot, status }: ReportedRun): ReadonlyArray<ContestOutput> {
    if (boot <= this.#boot || boot < this.#highest) return []
    this.#highest = boot
    if (isGone(status)) return this.#comeIn()
    const out = this.#stepOut()
    if (this.#isContacting || address === "") return out
    this.#isContacting = true
    this.#isSeen = false
    return [...out, { _tag: "Ask", address }]
  }

  /** The other run was asked whether it is alive. */
  answered(answer: RunAnswer): ReadonlyArray<ContestOutput> {
    if (!this.#isContacting) return []
    this.#isContacting = false
    // if both runs advertise one address, a displaced one can't tell who has answered: it waits for members to report
    // the other one as gone
    const isAlive = this.#isSeen || answer === "Alive" || (answer === "Itself" && this.#isDisplaced)
    return isAlive ? [] : this.#comeIn()
  }

  /** Every known address was dialled. */
  looked(): ReadonlyArray<ContestOutput> {
    if (!this.#isOutside || this.#isContacting || ++this.#quietRounds < QUIET_ROUNDS) return []
    return this.#comeIn()
  }

  #seen(): ReadonlyArray<ContestOutput> {
    this.#isSeen = true
    const out = this.#stepOut()
    // the round of dials in which it was seen is about to end
    this.#quietRounds = -1
    return out
  }

  #stepOut(): ReadonlyArray<ContestOutput> {
    this.#quietRounds = 0
    this.#refusedSinceMs = undefined
    if (this.#isOutside) return []
    this.#isOutside = true
    this.#isDisplaced ||= this.#hasJoined
    this.#hasJoined = false
    return [{ _tag: "StepOut" }]
  }

  #comeIn(): ReadonlyArray<ContestOutput> {
    this.#isOutside = false
    this.#isContacting = false
    return [{ _tag: "ComeIn", above: this.#highest > this.#boot ? this.#highest : undefined }]
  }
}
