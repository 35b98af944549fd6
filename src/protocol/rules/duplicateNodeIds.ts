/**
 * Resolves conflicts between two boots that use the same node id. Members are identified by their ids, so only one boot
 * of an id can take part in a cluster. A second boot stays out of the cluster for as long as the first is alive, and
 * then joins under a higher boot number, since members accept the highest number. This module is pure: it takes
 * observations about other boots, and returns actions.
 */
import { isGone, type MemberRecord } from "./members.ts"

/** One boot of a node, as another boot with the same node id sees it. */
export interface Run {
  readonly boot: number
  /** Whether this boot has joined a cluster, and is not still looking for peers. */
  readonly hasJoined: boolean
}

/** A member's report about another boot that uses this node's id. */
export type ReportedRun = Pick<MemberRecord, "address" | "boot" | "status">

/**
 * The result of probing the address of another boot with this node's id. `Itself` means that this program has responded
 * at that address.
 */
export type RunProbeResult = "Alive" | "Silent" | "Itself"

export type IdConflictOutput =
  /**
   * Another boot uses this node's id. This node must stop sending to members, and must check every second whether the
   * other boot is still alive.
   */
  | { readonly _tag: "StepOut" }
  /** This node must probe whether the other boot at this address is alive, and pass the result to `onProbeResult`. */
  | { readonly _tag: "Ask"; readonly address: string }
  /**
   * The other boot with this node's id is gone, so this node may join the cluster. If `above` is set, the node must use
   * a higher boot number than `above`.
   */
  | { readonly _tag: "ComeIn"; readonly above: number | undefined }

/** Whether the boot `self` must stay out of the cluster while `other`, another boot with the same node id, is alive. */
export const mustYield = (self: Run, other: Run): boolean => {
  if (self.hasJoined !== other.hasJoined) return other.hasJoined
  // If both boots have joined, the earlier boot yields, because members accept the later boot. If neither has joined,
  // the boot that started first continues.
  return self.hasJoined ? self.boot < other.boot : self.boot > other.boot
}

/**
 * Returns the reason why a node rejects a second program that uses a member's id. Released nodes compare and log this
 * string, so it must not change.
 */
export const sameIdReason = (id: string): string => `two nodes run as "${id}": give each an id of its own, or none`

const SAME_ID_PREFIX = 'two nodes run as "'

/**
 * Whether a peer has rejected this node because another running program uses the same node id. Long reasons arrive
 * truncated.
 */
export const isSameIdReason = (reason: string, id: string): boolean =>
  reason.startsWith(SAME_ID_PREFIX) && sameIdReason(id).startsWith(reason)

/** Another boot with this node's id counts as alive if it responds to a probe within this time. */
export const PROBE_TIMEOUT_MS = 2000

/**
 * If every node that a member reaches rejects the member for longer than this, another boot with the same node id has
 * taken the member's place.
 */
const MAX_REJECTED_MS = 1000

/**
 * After this many rounds of dialling all known addresses without a sign of another boot with this node's id, that boot
 * counts as gone.
 */
const MAX_QUIET_DIAL_ROUNDS = 2

/**
 * Decides whether this boot of a node takes part in the cluster, or stays out because another boot uses the same node
 * id.
 */
export class IdConflict {
  #boot: number
  #hasJoined = false
  #isOutOfCluster = false
  /**
   * Whether this boot was a member when it left the cluster, which means that another boot with the same node id has
   * taken its place.
   */
  #wasReplacedByOtherBoot = false
  /**
   * The highest boot number of any other program that is known to use this node's id, or 0 if there is no such program.
   */
  #highestOtherBoot = 0
  #quietDialRounds = 0
  /**
   * The time since which some members have rejected this boot and no member has accepted it, although it has joined the
   * cluster.
   */
  #rejectedSinceMs: number | undefined
  /** Whether this node is probing the address of another boot with the same node id. */
  #isProbing = false
  /** Whether there was a sign of another boot with this node's id since the current probe began. */
  #hasSeenOtherBoot = false

  constructor(boot: number) {
    this.#boot = boot
  }

  get boot(): number {
    return this.#boot
  }

  /**
   * Whether this boot stays out of the cluster and sends nothing to members, because another boot uses or may use the
   * same node id.
   */
  get isWithdrawn(): boolean {
    return this.#isOutOfCluster
  }

  get isDisplaced(): boolean {
    return this.#wasReplacedByOtherBoot
  }

  /** Records that this boot of the node has joined or formed a cluster. */
  onJoined(): void {
    this.#hasJoined = true
    this.#wasReplacedByOtherBoot = false
  }

  /** Records that this program continues under a new boot number. */
  onRenewed(boot: number): void {
    this.#boot = boot
  }

  /** Handles a dial that has reached another boot with this node's id. */
  onRunFound(other: Run): ReadonlyArray<IdConflictOutput> {
    if (!mustYield({ boot: this.#boot, hasJoined: this.#hasJoined }, other)) return []
    this.#highestOtherBoot = Math.max(this.#highestOtherBoot, other.boot)
    return this.#noteOtherBoot()
  }

  /**
   * Handles a rejection by a peer that is connected to another boot with this node's id. While some members still
   * accept this boot (`isAccepted`), the rejection is ignored, and the members' reports decide instead. The reason is
   * that a boot that stays out of the cluster also connects to members briefly, to look for this boot.
   */
  onRejected(isAccepted: boolean, nowMs: number): ReadonlyArray<IdConflictOutput> {
    if (!this.#hasJoined) return this.#noteOtherBoot()
    this.#rejectedSinceMs = isAccepted ? undefined : this.#rejectedSinceMs ?? nowMs
    return nowMs - (this.#rejectedSinceMs ?? nowMs) < MAX_REJECTED_MS ? [] : this.#noteOtherBoot()
  }

  /** Records that a member has accepted a connection. */
  onConnected(): void {
    this.#rejectedSinceMs = undefined
  }

  /** Handles a member's report about another boot with this node's id. */
  onReport({ address, boot, status }: ReportedRun): ReadonlyArray<IdConflictOutput> {
    if (boot <= this.#boot || boot < this.#highestOtherBoot) return []
    this.#highestOtherBoot = boot
    if (isGone(status)) return this.#enterCluster()
    const outputs = this.#leaveCluster()
    if (this.#isProbing || address === "") return outputs
    this.#isProbing = true
    this.#hasSeenOtherBoot = false
    return [...outputs, { _tag: "Ask", address }]
  }

  /** Handles the result of probing another boot with this node's id. */
  onProbeResult(result: RunProbeResult): ReadonlyArray<IdConflictOutput> {
    if (!this.#isProbing) return []
    this.#isProbing = false
    // If both boots advertise the same address, a boot that has lost its place can't tell which boot has responded.
    // That boot assumes that the other is alive, and waits until members report the other as gone.
    const isAlive = this.#hasSeenOtherBoot || result === "Alive" ||
      (result === "Itself" && this.#wasReplacedByOtherBoot)
    return isAlive ? [] : this.#enterCluster()
  }

  /** Handles the end of a round in which every known address was dialled. */
  onDialRoundEnded(): ReadonlyArray<IdConflictOutput> {
    if (!this.#isOutOfCluster || this.#isProbing || ++this.#quietDialRounds < MAX_QUIET_DIAL_ROUNDS) return []
    return this.#enterCluster()
  }

  #noteOtherBoot(): ReadonlyArray<IdConflictOutput> {
    this.#hasSeenOtherBoot = true
    const outputs = this.#leaveCluster()
    // The count restarts at -1, because the current round of dials has found the other boot, and must not count as a
    // quiet round.
    this.#quietDialRounds = -1
    return outputs
  }

  #leaveCluster(): ReadonlyArray<IdConflictOutput> {
    this.#quietDialRounds = 0
    this.#rejectedSinceMs = undefined
    if (this.#isOutOfCluster) return []
    this.#isOutOfCluster = true
    this.#wasReplacedByOtherBoot ||= this.#hasJoined
    this.#hasJoined = false
    return [{ _tag: "StepOut" }]
  }

  #enterCluster(): ReadonlyArray<IdConflictOutput> {
    this.#isOutOfCluster = false
    this.#isProbing = false
    return [{ _tag: "ComeIn", above: this.#highestOtherBoot > this.#boot ? this.#highestOtherBoot : undefined }]
  }
}
