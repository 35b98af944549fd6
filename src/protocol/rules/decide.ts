/**
 * Reconciliation of one name. `decide` compares what all sections say about the name with the process on this node, and
 * returns this node's next step (PROTOCOL R3 to R8). It runs whenever an entry or a member changes. All nodes order
 * claims alike, so they converge without a leader. This module is pure, and `supervisor/reconciler.ts` carries the
 * decisions out.
 *
 * In the normal case a name has one claim, its node is alive and runs the process, and nothing is to be done.
 * Otherwise:
 *
 * | what has happened                                 | decisions                                                    |
 * | ------------------------------------------------- | ------------------------------------------------------------ |
 * | another node has ended the registration           | `Stop`; `Reregister` if a lease expired but was renewed here |
 * | the node with the first claim has died (failover) | a survivor: `Renew`; else the home: `TakeOver`, or `Bury`    |
 * | the source of a handoff has released the name     | the target: `GoLive`                                         |
 * | a handoff was aborted                             | the source: `Resume`; the target: `Close`                    |
 * | two instances are live, as after a partition      | the second in order: `Settle`, then `Close`                  |
 * | an adopted name meets a process                   | the adopter: `Stop`                                          |
 * | a name was released to a node without an instance | that node: `Decline`                                         |
 * | another claim has replaced a released one         | `Erase`                                                      |
 */
import { ADOPTION_ENDED, claimId, epochOfClaim, type SectionId, sectionOfClaim } from "./ids.ts"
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

/** Local knowledge that a decision needs besides the entries of the name. */
export interface LocalState {
  readonly self: SectionId
  /** Whether the section's node is dead or has left, or has started again under a later boot. */
  readonly isGone: (section: SectionId) => boolean
  /** Whether this node is synced and placement selects it, so that it may start the process if no other node does. */
  readonly isHome: () => boolean
  /** The state of the process on this node. */
  readonly running: "no" | "live" | "frozen" | "prepared"
  /** For a prepared instance, the section of the handoff's source. */
  readonly preparedFrom: SectionId | undefined
  /** For a prepared instance, the epoch of the claim that the source offered. */
  readonly preparedAbove?: number | undefined
  /**
   * Whether the process's lease is still valid on this node, so that it may continue although another instance's lease
   * has expired.
   */
  readonly isRenewed?: () => boolean
  /** Whether the claim of this node is that of an `adopt` with `replace`. */
  readonly replaces?: boolean | undefined
}

/** The next step of this node for a name. `decide` returns `undefined` if nothing is to be done. */
export type Decision =
  /** R3: another node has ended this registration. Stop the process immediately, and write a tombstone. */
  | { readonly _tag: "Stop" }
  /** R3: a caller has ended a registration with the same origin as these. Write a tombstone for them, too. */
  | { readonly _tag: "EndDescendants"; readonly registrations: ReadonlyArray<string> }
  /**
   * R3: the registration has lapsed for another instance. This instance continues at `epoch`, under a continuation of
   * that registration.
   */
  | { readonly _tag: "Reregister"; readonly epoch: number }
  /** R4, failover: no living node runs the process. Start it here from `from`, at this epoch at least. */
  | {
    readonly _tag: "TakeOver"
    readonly epoch: number
    readonly registrations: ReadonlyArray<string>
    readonly from: Claim
  }
  /**
   * R8: the name was released to this node, which has no instance and is not the name's home. Reject the name, so that
   * its home starts the process.
   */
  | {
    readonly _tag: "Decline"
    readonly epoch: number
    readonly registrations: ReadonlyArray<string>
    readonly from: Claim
  }
  /** R4: an adopted process has died with its owner. Write a tombstone. */
  | { readonly _tag: "Bury"; readonly epoch: number; readonly registrations: ReadonlyArray<string> }
  /** R4, R5: the live instance on this node stays, at this epoch, with these registrations. */
  | {
    readonly _tag: "Renew"
    readonly epoch: number
    readonly registrations: ReadonlyArray<string>
    /** Whether another instance has handled calls that this state lacks. The state then begins a new lineage. */
    readonly isStale?: boolean
  }
  /**
   * R6: the source of a handoff is dead, or has released the name. The prepared instance on this node begins to serve.
   */
  | { readonly _tag: "GoLive" }
  /**
   * R6: the process is frozen without a handoff, or an aborted handoff has left a prepared claim with a higher epoch.
   * Serve at this epoch.
   */
  | { readonly _tag: "Resume"; readonly epoch: number }
  /**
   * R7: another live instance precedes this instance. Freeze, send the state to the survivor, and close once the
   * survivor has merged it.
   */
  | { readonly _tag: "Settle"; readonly survivor: Held }
  /** R7: the surviving instance has merged this claim. Close this instance, and mark its claim as released. */
  | {
    readonly _tag: "Close"
    /**
     * R6: this flag is set if the claim of the handoff's source is unknown, and presumed to be erased. The claim may
     * still be in flight instead.
     */
    readonly isPresumed?: boolean
  }
  /** R8: `by` supersedes this claim, which no longer serves. Erase it once every node has `by`. */
  | { readonly _tag: "Erase"; readonly by: Held }

const serves = ({ claim }: Held): boolean => claim.mode === "live" || claim.mode === "adopted"

/** Returns this node's next step for a name. `own` is the name's entry in this node's section. */
export const decide = (view: NameView, own: NameEntry | undefined, local: LocalState): Decision | undefined => {
  const { self, running } = local
  const ownClaim = own?.claim
  const descendants = endedByOrigin(view)
  if (descendants.length > 0) return { _tag: "EndDescendants", registrations: descendants }
  if (ownClaim !== undefined && view.tombed.length > 0 && includesAll(view.tombed, ownClaim.registrations)) {
    return decideEnded(view, ownClaim, local)
  }
  if (ownClaim?.mode === "adopted" && conflictsWithProcess(view, ownClaim)) return { _tag: "Stop" }
  const top = view.claims[0]
  if (top === undefined) return undefined
  // The handoff was aborted, and its source is alive: the source serves again, or has retained the state that it handed
  // off elsewhere. No node must wait for this prepared instance, even if other nodes have died.
  const isAborted = running === "prepared" && ownClaim !== undefined && isWithdrawn(view, local, ownClaim)
  if (isAborted && !local.isGone(local.preparedFrom!)) return { _tag: "Close" }
  if (top.section === self) {
    return running === "no" ? decideIdle(view, top, local) : decideTop(view, top, local)
  }
  const isReleased = top.claim.mode === "released"
  if (isReleased ? isOrphan(top, local, ownClaim) : local.isGone(top.section)) return decideGone(view, top, local)
  return ownClaim === undefined ? undefined : decideBelow(view, top, ownClaim, local)
}

/**
 * Decides when tombstones cover the claim of this node. A running instance continues if they only record a failure or
 * an expired lease on another node.
 */
const decideEnded = (view: NameView, ownClaim: Claim, local: LocalState): Decision | undefined => {
  const mayContinue = ownClaim.registrations.some((id) => view.lapsed.includes(id)) &&
    (isFailure(view, ownClaim) || local.isRenewed?.() === true)
  if (!mayContinue || local.running === "no" || ownClaim.mode === "released") return { _tag: "Stop" }
  if (local.running === "prepared") {
    // The running instance is in the middle of a move, and continues on whichever node the move leaves it.
    const source = view.suspended?.find(({ section }) => section === local.preparedFrom)
    if (source?.claim.mode === "live" && !local.isGone(source.section)) return undefined
    if (source?.claim.successor !== local.self) return { _tag: "Stop" }
  }
  return { _tag: "Reregister", epoch: view.highestEpoch + 1 }
}

/**
 * Whether a lapse was caused by a failure. Only the latest tombstone has a reason, and that reason may belong to a
 * later adoption or lease of the name.
 */
const isFailure = ({ endReason, tombed }: NameView, ownClaim: Claim): boolean => {
  if (endReason === "GivenUp" || endReason === "Crashed") return true
  const isRequestedEnd = endReason === "Ended" || (endReason === "Unregistered" && !tombed.includes(ADOPTION_ENDED))
  return !isRequestedEnd && ownClaim.extras?.leaseMs === undefined
}

/**
 * Whether a supervised process has the same name as an adopted claim. The two must not be merged, or the process would
 * end with the adopter's scope.
 */
const conflictsWithProcess = ({ claims }: NameView, adopted: Claim): boolean =>
  claims.some(({ claim }) => claim.mode !== "adopted" && !includesAll(adopted.registrations, claim.registrations))

/**
 * Whether no node will resume the process of a released claim: the claim names no successor, the successor is dead, or
 * the successor is this node and has no instance. Otherwise the successor's claim is awaited, even if the releasing
 * node is dead.
 */
const isOrphan = (
  { claim: { mode, successor } }: Held,
  { isGone, self }: LocalState,
  ownClaim: Claim | undefined
): boolean =>
  mode === "released" &&
  (successor === undefined || isGone(successor) || (successor === self && ownClaim === undefined))

const sourceOf = ({ claims }: NameView, { preparedFrom }: LocalState): Claim | undefined =>
  claims.find(({ section }) => section === preparedFrom)?.claim

/**
 * Whether a prepared instance is obsolete, because its source has resumed or has handed the process to another node, or
 * because another instance has resumed from the state that the source retained.
 */
const isWithdrawn = (view: NameView, local: LocalState, prepared: Claim): boolean => {
  const { isGone, self } = local
  const source = sourceOf(view, local)
  if (source !== undefined && source.successor !== self && source.continuity <= prepared.continuity) {
    if (source.epoch > prepared.epoch || isReleasedElsewhere(source, local)) return true
  }
  return view.claims.some((held) =>
    serves(held) && !isGone(held.section) && includesPreparedState(held, local, prepared)
  )
}

/**
 * Whether the source has released the process to another node since its offer. The source's epoch then need not be
 * above the prepared instance's: see `resume` in `handoff/source.ts`.
 */
const isReleasedElsewhere = ({ epoch, mode, successor }: Claim, { preparedAbove = Infinity }: LocalState): boolean =>
  mode === "released" && successor !== undefined && epoch >= preparedAbove

/**
 * Whether a claim has resumed from the state that the source retained with this offer or a later offer. That state
 * includes everything that was prepared here.
 */
const includesPreparedState = ({ claim }: Held, { preparedFrom }: LocalState, prepared: Claim): boolean =>
  claim.merged.some((id) => sectionOfClaim(id) === preparedFrom && epochOfClaim(id) >= prepared.epoch)

/**
 * Whether the prepared instance on this node may serve, because the source has released the name to it or is dead. An
 * unknown claim of the source proves neither.
 */
const mayGoLive = (view: NameView, local: LocalState, prepared: Claim): boolean => {
  const { isGone, preparedFrom, self } = local
  if (isWithdrawn(view, local, prepared)) return false
  if (preparedFrom === undefined || isGone(preparedFrom)) return true
  const source = sourceOf(view, local)
  if (source === undefined) return false
  if (source.mode === "released") return source.successor === undefined || source.successor === self
  return serves({ section: preparedFrom, claim: source }) && source.epoch > prepared.epoch &&
    source.continuity > prepared.continuity
}

/** Decides when the node of the first claim is dead, or has released the name without a successor that resumes it. */
const decideGone = (view: NameView, top: Held, local: LocalState): Decision | undefined => {
  const { isGone, isHome, running, self } = local
  const registrations = registrationsOf(view.claims)
  const epoch = view.highestEpoch + 1
  const isReleasedHere = top.claim.mode === "released" && top.claim.successor === self
  const decline = isReleasedHere ? { _tag: "Decline", epoch, registrations, from: top.claim } as const : undefined
  const survivor = view.claims.find((held) => serves(held) && !isGone(held.section))
  if (survivor !== undefined) {
    // The surviving node has a lower claim, and waits until this node declines the name.
    if (survivor.section !== self) return decline
    return running !== "no" ? { _tag: "Renew", epoch, registrations } : undefined
  }
  const prepared = view.claims.find((held) => held.claim.mode === "prepared" && !isGone(held.section))
  if (prepared !== undefined) {
    if (prepared.section !== self || running !== "prepared") return undefined
    // The source withdrew the offer, and has died since. This state is older than the lost state, but better than no
    // state.
    const isStale = isWithdrawn(view, local, prepared.claim)
    if (isStale && isGone(local.preparedFrom!)) return { _tag: "Renew", epoch, registrations, isStale }
    return mayGoLive(view, local, prepared.claim) ? { _tag: "Renew", epoch, registrations } : undefined
  }
  if (!isHome()) return decline
  const from = view.claims.find(({ claim }) => claim.spec !== undefined)
  if (from === undefined || top.claim.mode === "adopted") {
    return { _tag: "Bury", epoch: view.highestEpoch, registrations }
  }
  return { _tag: "TakeOver", epoch, registrations, from: from.claim }
}

/** Decides when this node has the first claim and runs the process. */
const decideTop = (view: NameView, top: Held, local: LocalState): Decision | undefined => {
  const { isGone, running, self } = local
  const epoch = view.highestEpoch + 1
  if (running === "prepared") return mayGoLive(view, local, top.claim) ? { _tag: "GoLive" } : undefined
  if (running === "frozen") return { _tag: "Resume", epoch }
  const deadClaims = view.claims.filter(({ section }) => section !== self && isGone(section))
  // This check runs for thousands of names when a node dies, and dead instances rarely add registrations, so the union
  // is built only if needed.
  const hasMoreRegistrations = deadClaims.some(({ claim }) =>
    !includesAll(top.claim.registrations, claim.registrations)
  )
  const registrations = hasMoreRegistrations ? registrationsOf([top, ...deadClaims]) : top.claim.registrations
  const hasTiedEpoch = deadClaims.some(({ claim }) => claim.epoch === top.claim.epoch)
  if (hasTiedEpoch || view.endedEpoch >= top.claim.epoch) return { _tag: "Renew", epoch, registrations }
  if (registrations.length > top.claim.registrations.length) {
    return { _tag: "Renew", epoch: top.claim.epoch, registrations }
  }
  return undefined
}

/** Decides when this node has the first claim, but doesn't run the process. */
const decideIdle = (view: NameView, top: Held, local: LocalState): Decision | undefined => {
  const { isGone, isHome, self } = local
  // A node that wakes a process may have released the name to itself.
  if (top.claim.mode === "released" && !isOrphan(top, local, undefined)) return undefined
  const other = view.claims.find((held) =>
    held.section !== self && !isGone(held.section) && held.claim.mode !== "released"
  )
  if (other !== undefined || !isHome()) return undefined
  const from = view.claims.find(({ claim }) => claim.spec !== undefined)
  const registrations = registrationsOf(view.claims)
  if (from === undefined) return { _tag: "Bury", epoch: view.highestEpoch, registrations }
  return { _tag: "TakeOver", epoch: view.highestEpoch + 1, registrations, from: from.claim }
}

/** Decides when the claim of another living node precedes this node's claim. */
const decideBelow = (view: NameView, top: Held, ownClaim: Claim, local: LocalState): Decision | undefined => {
  const { isGone, running, self } = local
  if (running === "live" || running === "frozen") {
    // An aborted handoff has left a prepared claim behind. The process still runs here, and takes an epoch above that
    // claim.
    const servesElsewhere = view.claims.some((held) => held.section !== self && serves(held) && !isGone(held.section))
    if (top.claim.mode === "prepared" && !servesElsewhere) return { _tag: "Resume", epoch: view.highestEpoch + 1 }
    // The other nodes have reserved the name for this node, which had resumed the process before it received that claim
    // (R11).
    if (top.claim.mode === "released" && top.claim.successor === self) {
      return { _tag: "Renew", epoch: view.highestEpoch + 1, registrations: registrationsOf(view.claims) }
    }
    if (top.claim.merged.includes(claimId(ownClaim.epoch, self))) return { _tag: "Close" }
    // An adoption with `replace` precedes an earlier adoption, whatever their epochs.
    if (local.replaces === true && top.claim.mode === "adopted" && ownClaim.continuity > top.claim.continuity) {
      return { _tag: "Renew", epoch: view.highestEpoch + 1, registrations: ownClaim.registrations }
    }
    return serves(top) ? { _tag: "Settle", survivor: top } : undefined
  }
  const held = { section: self, claim: ownClaim }
  const supersedesOwn = (other: Held): boolean =>
    other.section !== self && !isGone(other.section) && supersedes(other, held)
  if (running === "prepared") {
    // If the source is dead, this instance may have all that is left of the state.
    if (isWithdrawn(view, local, ownClaim)) return serves(top) ? { _tag: "Close" } : undefined
    // If the source is dead, this instance may have the only state, so it takes part in conflict resolution like any
    // other instance.
    if (mayGoLive(view, local, ownClaim)) {
      if (serves(top)) return { _tag: "GoLive" }
      return { _tag: "Renew", epoch: view.highestEpoch + 1, registrations: registrationsOf(view.claims) }
    }
    // The source may have released the name, with the update still in flight. Waiting is safe, because the source
    // eventually releases the name, takes a higher epoch, or dies.
    const by = view.claims.find((other) => serves(other) && supersedesOwn(other))
    if (by === undefined || sourceOf(view, local) !== undefined) return undefined
    return by.claim.continuity > ownClaim.continuity ? { _tag: "GoLive" } : { _tag: "Close", isPresumed: true }
  }
  // The released claim must stay, because the successor may not have learned yet that it may serve.
  const successor = view.claims.find(({ section }) => section === ownClaim.successor)
  if (successor?.claim.mode === "prepared" && !isGone(successor.section)) return undefined
  // A prepared claim doesn't supersede this claim: if its handoff is aborted, this claim is all that is left of the
  // name. Nor does a released claim of the same lineage, whose instance may never have served. This claim then leads to
  // the state.
  const maySupersede = ({ continuity, mode }: Claim) =>
    mode !== "prepared" && (mode !== "released" || continuity !== ownClaim.continuity)
  const by = view.claims.find((other) => maySupersede(other.claim) && supersedesOwn(other))
  return by === undefined ? undefined : { _tag: "Erase", by }
}
