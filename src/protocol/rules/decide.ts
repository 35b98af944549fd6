/**
 * Reconciliation of one name. `decide` compares the claims and tombstones that all nodes have written for the name with
 * the process on this node, and returns this node's next step, such as a failover or a merge (rules R3 to R8 in
 * protocol.md). It runs whenever an entry or a member changes. All nodes order claims alike, so they converge without a
 * leader. This module is pure, and `supervisor/reconciler.ts` carries the decisions out.
 *
 * In the normal case a name has one claim, its node is alive and runs the process, and nothing is to be done.
 * Otherwise:
 *
 * | what has happened                                 | decisions                                                        |
 * | ------------------------------------------------- | ---------------------------------------------------------------- |
 * | another node has ended the registration           | `Stop`; `Reregister` if a lease expired but was renewed here     |
 * | the first claim's node has died (failover)        | a survivor: `Renew`; else the home: `TakeOver` or `DeleteOrphan` |
 * | the source of a handoff has released the name     | the target: `GoLive`                                             |
 * | the source of a handoff is lost before that       | the target: `TakeOver`, with its prepared state as a candidate   |
 * | a handoff was aborted                             | the source: `Resume`; the target: `Close`                        |
 * | two instances are live, as after a partition      | the second in order: `Settle`, then `Close`                      |
 * | an adopted name meets a process                   | the adopter: `Stop`                                              |
 * | a name was released to a node without an instance | that node: `Decline`                                             |
 * | another claim has replaced a released one         | `Erase`                                                          |
 */
import { ADOPTION_ENDED_MARKER, claimId, epochOfClaim, type SectionId, sectionOfClaim } from "./ids.ts"
import {
  type Claim,
  endedByOrigin,
  type Held,
  includesAll,
  type NameEntry,
  type NameView,
  registrationsOf,
  supersedes
} from "./claims.ts"

/** What this node knows about itself and its members, which `decide` needs besides the registry entries of the name. */
export interface LocalState {
  readonly self: SectionId
  /** True if the node with this section id is dead, has left, or has started again under a later boot. */
  readonly isGone: (section: SectionId) => boolean
  /** Whether this node is synced and placement selects it, so that it may start the process if no other node does. */
  readonly isHome: () => boolean
  /**
   * Whether this node has the last writes of the name's dead nodes, and of the source of a handoff, so that it may
   * conclude that the source has not released the name. The default is `true`.
   */
  readonly hasLastWrites?: () => boolean
  /** Whether a strict backend lets only one instance serve, so that no conflict can merge a second instance. */
  readonly isStrict?: boolean
  /** The state of the process on this node. */
  readonly running: "no" | "live" | "frozen" | "prepared"
  /**
   * If this node has an instance that is prepared as the target of a handoff, the section id of the handoff's source
   * node.
   */
  readonly handoffSourceSection: SectionId | undefined
  /**
   * If this node has an instance that is prepared as the target of a handoff, the epoch of the claim that the source
   * node offered.
   */
  readonly handoffSourceEpoch?: number | undefined
  /**
   * Whether the process's lease is still valid on this node, so that it may continue although another instance's lease
   * has expired.
   */
  readonly isRenewed?: () => boolean
  /** Whether this node has registered the name by calling `adopt` with the option `replace`. */
  readonly replaces?: boolean | undefined
}

/** The next step of this node for a name. `decide` returns `undefined` if nothing is to be done. */
export type Decision =
  /**
   * Another node has deleted the process. This node stops its instance immediately, and writes a tombstone (rule R3 in
   * protocol.md).
   */
  | { readonly _tag: "Stop" }
  /**
   * These registrations descend from the same `register` call as a registration that a caller has ended. This node
   * writes a tombstone for them, too (rule R3 in protocol.md).
   */
  | { readonly _tag: "EndDescendants"; readonly registrations: ReadonlyArray<string> }
  /**
   * The registration has ended only for another instance, which failed or whose lease expired. This node's instance
   * continues at `epoch`, under a new registration id that is derived from the old id (rule R3 in protocol.md).
   */
  | { readonly _tag: "Reregister"; readonly epoch: number }
  /**
   * Failover: no living node runs the process. This node starts the process from the claim `from`, at `epoch` or higher
   * (rule R4 in protocol.md). If this node has a prepared instance, its state is one of the candidates.
   */
  | {
    readonly _tag: "TakeOver"
    readonly epoch: number
    readonly registrations: ReadonlyArray<string>
    readonly from: Claim
    /** Whether the source has withdrawn its offer, so that the prepared state may lack calls that were handled since. */
    readonly isWithdrawn?: boolean
  }
  /**
   * The process was released to this node, which has no instance and is not the name's home. This node rejects the
   * process, so that its home starts it (rule R8 in protocol.md).
   */
  | {
    readonly _tag: "Decline"
    readonly epoch: number
    readonly registrations: ReadonlyArray<string>
    readonly from: Claim
  }
  /**
   * An adopted process has died with the node that adopted it. This node writes a tombstone for the name (rule R4 in
   * protocol.md).
   */
  | { readonly _tag: "DeleteOrphan"; readonly epoch: number; readonly registrations: ReadonlyArray<string> }
  /**
   * This node's instance keeps running, and its claim gets this epoch and these registrations (rules R4 and R5 in
   * protocol.md).
   */
  | { readonly _tag: "Renew"; readonly epoch: number; readonly registrations: ReadonlyArray<string> }
  /**
   * The prepared instance on this node begins to serve, because the source node of the handoff has released the name to
   * it (rule R6 in protocol.md), or in order to lose a conflict and have its state merged (rule R7).
   */
  | { readonly _tag: "GoLive" }
  /**
   * The process is frozen although no handoff is under way, or an aborted handoff has left its target's claim behind
   * with a higher epoch. This node's instance serves again, at `epoch` (rule R6 in protocol.md).
   */
  | { readonly _tag: "Resume"; readonly epoch: number }
  /**
   * Another running instance has priority. This node freezes its instance, sends the state to the survivor, and closes
   * the instance once the survivor has merged the state (rule R7 in protocol.md).
   */
  | { readonly _tag: "Settle"; readonly survivor: Held }
  /**
   * The surviving instance has merged this instance's state. This node closes its instance, and marks its claim as
   * released (rule R7 in protocol.md).
   */
  | {
    readonly _tag: "Close"
    /**
     * This flag is set if this node doesn't have the claim of the handoff's source node, and presumes that the claim
     * was erased. The claim may still be in flight instead (rule R6 in protocol.md).
     */
    readonly isPresumed?: boolean
  }
  /**
   * The claim `by` supersedes this node's claim, whose instance no longer serves. This node erases its claim once every
   * node has received `by` (rule R8 in protocol.md).
   */
  | { readonly _tag: "Erase"; readonly by: Held }

const isServing = ({ claim }: Held): boolean => claim.mode === "live" || claim.mode === "adopted"

/**
 * Returns this node's next step for a name. `ownEntry` is the registry entry that this node has written for the name.
 */
export const decide = (view: NameView, ownEntry: NameEntry | undefined, local: LocalState): Decision | undefined => {
  const { self, running } = local
  const ownClaim = ownEntry?.claim
  const descendants = endedByOrigin(view)
  if (descendants.length > 0) return { _tag: "EndDescendants", registrations: descendants }
  if (ownClaim !== undefined && view.deletedIds.length > 0 && includesAll(view.deletedIds, ownClaim.registrations)) {
    return decideForEndedRegistration(view, ownClaim, local)
  }
  if (ownClaim?.mode === "adopted" && conflictsWithProcess(view, ownClaim)) return { _tag: "Stop" }
  const topClaim = view.claims[0]
  if (topClaim === undefined) return undefined
  if (running === "prepared" && ownClaim !== undefined) return decideAsTarget(view, topClaim, ownClaim, local)
  if (topClaim.section === self) {
    return running === "no" ? decideWithoutInstance(view, topClaim, local) : decideAsHolder(view, topClaim, local)
  }
  if (isHolderLost(topClaim, local, ownClaim)) return decideForLostHolder(view, topClaim, local)
  return ownClaim === undefined ? undefined : decideWhenOutranked(view, topClaim, ownClaim, local)
}

/**
 * Decides what to do when tombstones list all registrations of this node's claim. A running instance continues if the
 * tombstones only record a failure or an expired lease on another node.
 */
const decideForEndedRegistration = (view: NameView, ownClaim: Claim, local: LocalState): Decision | undefined => {
  const mayContinue = ownClaim.registrations.some((id) => view.lapsed.includes(id)) &&
    (hasLapsedByFailure(view, ownClaim) || local.isRenewed?.() === true)
  if (!mayContinue || local.running === "no" || ownClaim.mode === "released") return { _tag: "Stop" }
  if (local.running === "prepared") {
    // The process is in the middle of a move to this node. This node waits while the source node still runs the
    // process, and continues the process only if the source has released it to this node.
    const source = view.suspended?.find(({ section }) => section === local.handoffSourceSection)
    if (source?.claim.mode === "live" && !local.isGone(source.section)) return undefined
    if (source?.claim.successor !== local.self) return { _tag: "Stop" }
  }
  return { _tag: "Reregister", epoch: view.highestEpoch + 1 }
}

/**
 * Whether a registration has lapsed because another instance failed, and not because its lease expired. Only the latest
 * tombstone has a reason, and that reason may belong to a later adoption or lease of the name.
 */
const hasLapsedByFailure = ({ endReason, deletedIds }: NameView, ownClaim: Claim): boolean => {
  if (endReason === "GivenUp" || endReason === "Crashed") return true
  const isRequestedEnd = endReason === "Ended" ||
    (endReason === "Unregistered" && !deletedIds.includes(ADOPTION_ENDED_MARKER))
  return !isRequestedEnd && ownClaim.extras?.leaseMs === undefined
}

/**
 * True if a supervised process has the same name as an adopted process. The two must not be merged, or the supervised
 * process would be deleted when the adopter's scope closes.
 */
const conflictsWithProcess = ({ claims }: NameView, adopted: Claim): boolean =>
  claims.some(({ claim }) => claim.mode !== "adopted" && !includesAll(adopted.registrations, claim.registrations))

/**
 * Whether no node will resume a process that its node has released: the claim names no successor, the successor is
 * dead, or the successor is this node and has no instance. Otherwise this node waits for the successor's claim, even if
 * the releasing node is dead.
 */
const hasNoSuccessor = (
  { claim: { mode, successor } }: Held,
  { isGone, self }: LocalState,
  ownClaim: Claim | undefined
): boolean =>
  mode === "released" &&
  (successor === undefined || isGone(successor) || (successor === self && ownClaim === undefined))

/** Whether the node of this claim is dead, or has released the name without a successor that resumes the process. */
const isHolderLost = (held: Held, local: LocalState, ownClaim: Claim | undefined): boolean =>
  held.claim.mode === "released" ? hasNoSuccessor(held, local, ownClaim) : local.isGone(held.section)

const handoffSourceClaim = ({ claims }: NameView, { handoffSourceSection }: LocalState): Claim | undefined =>
  claims.find(({ section }) => section === handoffSourceSection)?.claim

/**
 * Whether the instance that this node has prepared for a handoff is obsolete. That is so if the source node has resumed
 * the process or has handed it to another node, or if another instance has resumed from the state that the source
 * retained.
 */
const isHandoffWithdrawn = (view: NameView, local: LocalState, prepared: Claim): boolean => {
  const { isGone, self } = local
  const source = handoffSourceClaim(view, local)
  if (source !== undefined && source.successor !== self && source.continuity <= prepared.continuity) {
    if (source.epoch > prepared.epoch || isReleasedElsewhere(source, local)) return true
  }
  return view.claims.some((held) =>
    isServing(held) && !isGone(held.section) && includesPreparedState(held, local, prepared)
  )
}

/**
 * Whether the source node of a handoff has released the process to another node since it offered the process to this
 * node. The source's epoch then need not be above the prepared instance's epoch: see `resume` in `handoff/source.ts`.
 */
const isReleasedElsewhere = (
  { epoch, mode, successor }: Claim,
  { handoffSourceEpoch = Infinity }: LocalState
): boolean => mode === "released" && successor !== undefined && epoch >= handoffSourceEpoch

/**
 * Whether another instance has resumed from the state that the handoff's source node retained when it made this offer
 * or a later offer. That state includes everything in the instance that this node has prepared.
 */
const includesPreparedState = ({ claim }: Held, { handoffSourceSection }: LocalState, prepared: Claim): boolean =>
  claim.merged.some((id) => sectionOfClaim(id) === handoffSourceSection && epochOfClaim(id) >= prepared.epoch)

/**
 * Decides what to do with an instance that this node has prepared for a handoff. The instance serves only if its source
 * has released the name to this node. Otherwise the source may have resumed the process, and the prepared state may be
 * old. If that source is lost, this node therefore fails the process over, while all other nodes wait for it.
 */
const decideAsTarget = (view: NameView, topClaim: Held, prepared: Claim, local: LocalState): Decision | undefined => {
  const { handoffSourceSection, isGone, self } = local
  const source = handoffSourceClaim(view, local)
  const isSourceGone = handoffSourceSection === undefined || isGone(handoffSourceSection)
  const isWithdrawn = isHandoffWithdrawn(view, local, prepared)
  // A living source serves again, or has retained the state that it handed off to another node. No node may wait for
  // the prepared instance then, even if other nodes have died.
  if (isWithdrawn && !isSourceGone) return { _tag: "Close" }
  const isTopLost = isHolderLost(topClaim, local, prepared)
  const living = view.claims.filter(({ claim, section }) => claim.mode !== "released" && !isGone(section))
  // The name of a lost holder goes to a surviving instance, or else to the first of the prepared instances.
  if (isTopLost && (living.find(isServing) ?? living[0])?.section !== self) return undefined
  const servesElsewhere = !isTopLost && isServing(topClaim)
  const next = { epoch: view.highestEpoch + 1, registrations: registrationsOf(view.claims) }
  if (!isWithdrawn && source?.mode === "released" && source.successor === self) {
    return topClaim.section === self || servesElsewhere ? { _tag: "GoLive" } : { _tag: "Renew", ...next }
  }
  const isAbandoned = isSourceGone || (source?.mode === "released" && source.successor === undefined)
  if (isAbandoned && local.hasLastWrites?.() === false) return undefined
  if (servesElsewhere && isWithdrawn) return { _tag: "Close" }
  if (servesElsewhere) return decideBesideServingInstance(topClaim, prepared, source, isAbandoned, local)
  // Waiting for a living source is safe, because it eventually releases the name, takes a higher epoch, or dies.
  if (!isAbandoned) return undefined
  // A single instance that serves below this claim raises its own claim, but two such instances wait for this one.
  const [serving, ...othersServing] = living.filter(isServing)
  if (serving !== undefined) {
    return othersServing.length === 0 ? undefined : decideBesideServingInstance(serving, prepared, source, true, local)
  }
  // If the top holder is lost, the check above has already chosen this node among the prepared instances.
  const hasPrecedence = ({ section }: Held): boolean =>
    section !== self && (section === topClaim.section || section === source?.successor)
  if (!isTopLost && living.some(hasPrecedence)) return undefined
  return { _tag: "TakeOver", ...next, from: prepared, isWithdrawn }
}

/**
 * Decides what to do with a prepared instance that the source has not released the name to, while another instance
 * serves. That instance descends from the prepared state, unless it has begun another lineage because it
 * took the state for lost. In that case the prepared instance may have the only state, and enters a conflict with it.
 */
const decideBesideServingInstance = (
  serving: Held,
  prepared: Claim,
  source: Claim | undefined,
  isAbandoned: boolean,
  { handoffSourceSection, isStrict, self }: LocalState
): Decision | undefined => {
  const isSuperseded = supersedes(serving, { section: self, claim: prepared })
  const { continuity } = serving.claim
  const conflict = { _tag: isStrict === true ? "Close" : "GoLive" } as const
  if (isAbandoned) return isSuperseded && continuity === prepared.continuity ? { _tag: "Close" } : conflict
  if (source !== undefined) {
    // The source's release of the name may still be in flight, unless the source has started the process again.
    const hasRestarted = isServing({ section: handoffSourceSection!, claim: source }) && source.epoch > prepared.epoch
    return hasRestarted ? conflict : undefined
  }
  if (!isSuperseded) return undefined
  return continuity > prepared.continuity ? conflict : { _tag: "Close", isPresumed: true }
}

/**
 * Decides what to do when the node with the highest-ranking claim is dead, or has released the name without a successor
 * that resumes the process.
 */
const decideForLostHolder = (view: NameView, topClaim: Held, local: LocalState): Decision | undefined => {
  const { isGone, isHome, running, self } = local
  const registrations = registrationsOf(view.claims)
  const epoch = view.highestEpoch + 1
  const isReleasedHere = topClaim.claim.mode === "released" && topClaim.claim.successor === self
  const declineDecision = isReleasedHere
    ? { _tag: "Decline", epoch, registrations, from: topClaim.claim } as const
    : undefined
  const survivor = view.claims.find((held) => isServing(held) && !isGone(held.section))
  if (survivor !== undefined) {
    // If the surviving instance is on another node, this node declines a name that was released to it. The other node's
    // claim ranks lower, so that node waits for the decline.
    if (survivor.section !== self) return declineDecision
    return running !== "no" ? { _tag: "Renew", epoch, registrations } : undefined
  }
  // A node with a prepared instance fails the process over itself, since that instance may have the only state.
  const isPreparedElsewhere = ({ claim, section }: Held): boolean =>
    claim.mode === "prepared" && section !== self && !isGone(section)
  if (view.claims.some(isPreparedElsewhere)) return undefined
  if (!isHome()) return declineDecision
  const from = view.claims.find(({ claim }) => claim.spec !== undefined)
  if (from === undefined || topClaim.claim.mode === "adopted") {
    return { _tag: "DeleteOrphan", epoch: view.highestEpoch, registrations }
  }
  return { _tag: "TakeOver", epoch, registrations, from: from.claim }
}

/** Decides what to do when this node has the highest-ranking claim for the name, and has an instance of the process. */
const decideAsHolder = (view: NameView, topClaim: Held, local: LocalState): Decision | undefined => {
  const { isGone, running, self } = local
  const epoch = view.highestEpoch + 1
  if (running === "frozen") return { _tag: "Resume", epoch }
  const deadClaims = view.claims.filter(({ section }) => section !== self && isGone(section))
  // This check runs for thousands of names when a node dies, and dead instances rarely add registrations, so the union
  // is built only if needed.
  const hasMoreRegistrations = deadClaims.some(({ claim }) =>
    !includesAll(topClaim.claim.registrations, claim.registrations)
  )
  const registrations = hasMoreRegistrations ? registrationsOf([topClaim, ...deadClaims]) : topClaim.claim.registrations
  const hasTiedEpoch = deadClaims.some(({ claim }) => claim.epoch === topClaim.claim.epoch)
  if (hasTiedEpoch || view.deletedEpoch >= topClaim.claim.epoch) return { _tag: "Renew", epoch, registrations }
  if (registrations.length > topClaim.claim.registrations.length) {
    return { _tag: "Renew", epoch: topClaim.claim.epoch, registrations }
  }
  return undefined
}

/** Decides what to do when this node has the highest-ranking claim for the name, but has no instance of the process. */
const decideWithoutInstance = (view: NameView, topClaim: Held, local: LocalState): Decision | undefined => {
  const { isGone, isHome, self } = local
  // This node waits for the successor of a released process, unless no successor will resume the process. The successor
  // may be this node itself, since a node that wakes a process may have released the name to itself.
  if (topClaim.claim.mode === "released" && !hasNoSuccessor(topClaim, local, undefined)) return undefined
  const other = view.claims.find((held) =>
    held.section !== self && !isGone(held.section) && held.claim.mode !== "released"
  )
  if (other !== undefined || !isHome()) return undefined
  const from = view.claims.find(({ claim }) => claim.spec !== undefined)
  const registrations = registrationsOf(view.claims)
  if (from === undefined) return { _tag: "DeleteOrphan", epoch: view.highestEpoch, registrations }
  return { _tag: "TakeOver", epoch: view.highestEpoch + 1, registrations, from: from.claim }
}

/** Decides what to do when the claim of another living node ranks before this node's claim. */
const decideWhenOutranked = (
  view: NameView,
  topClaim: Held,
  ownClaim: Claim,
  local: LocalState
): Decision | undefined => {
  const { isGone, running, self } = local
  if (running === "live" || running === "frozen") {
    // If an aborted handoff has left its target's claim behind, the process continues here, and takes an epoch above
    // that claim's epoch.
    const servesElsewhere = view.claims.some((held) =>
      held.section !== self && isServing(held) && !isGone(held.section)
    )
    if (topClaim.claim.mode === "prepared" && !servesElsewhere) return { _tag: "Resume", epoch: view.highestEpoch + 1 }
    // If other nodes have reserved the name for this node, and this node had resumed the process before it received
    // their claim, the process takes an epoch above that claim's epoch (rule R11 in protocol.md).
    if (topClaim.claim.mode === "released" && topClaim.claim.successor === self) {
      return { _tag: "Renew", epoch: view.highestEpoch + 1, registrations: registrationsOf(view.claims) }
    }
    if (topClaim.claim.merged.includes(claimId(ownClaim.epoch, self))) return { _tag: "Close" }
    // A later `adopt` with `replace` wins against an earlier adoption, whatever their epochs, so this node takes a
    // higher epoch.
    if (
      local.replaces === true && topClaim.claim.mode === "adopted" && ownClaim.continuity > topClaim.claim.continuity
    ) {
      return { _tag: "Renew", epoch: view.highestEpoch + 1, registrations: ownClaim.registrations }
    }
    return isServing(topClaim) ? { _tag: "Settle", survivor: topClaim } : undefined
  }
  const held = { section: self, claim: ownClaim }
  const supersedesOwn = (other: Held): boolean =>
    other.section !== self && !isGone(other.section) && supersedes(other, held)
  // This node keeps its released claim while the successor's instance is still prepared, because the successor may not
  // have learned yet that it may serve.
  const successor = view.claims.find(({ section }) => section === ownClaim.successor)
  if (successor?.claim.mode === "prepared" && !isGone(successor.section)) return undefined
  // Two kinds of claim don't allow this node to erase its own claim. One is a prepared claim: if that handoff is
  // aborted, this node's claim is all that is left of the name. The other is a released claim with the same
  // `continuity`: its instance may never have served, and this node's claim then shows where the state is.
  const maySupersede = ({ continuity, mode }: Claim) =>
    mode !== "prepared" && (mode !== "released" || continuity !== ownClaim.continuity)
  const by = view.claims.find((other) => maySupersede(other.claim) && supersedesOwn(other))
  return by === undefined ? undefined : { _tag: "Erase", by }
}
