/**
 * Reconciliation of one name. `decide` compares what all sections say about the name with the process on this node, and
 * returns this node's next step (PROTOCOL R3 to R8). It runs whenever an entry or a member changes. All nodes order
 * claims alike, so they converge without a leader. Pure: `supervisor/reconciler.ts` carries the decisions out.
 *
 * In the normal case a name has one claim, its node is alive and runs the process, and nothing is to be done.
 * Otherwise:
 *
 * | what has happened                                    | decisions                                                           |
 * | ---------------------------------------------------- | ------------------------------------------------------------------- |
 * | another node has ended the registration              | `Stop`; `Reregister` if only a lease expired, and was renewed here  |
 * | the node with the first claim has died (failover)    | a surviving copy: `Renew`; else the home: `TakeOver`, or `Bury`     |
 * | the source of a handoff has released the name        | the target: `GoLive`                                                |
 * | a handoff was aborted                                | the source: `Resume`; the target: `Close`                           |
 * | two copies live, as after a network partition        | the second in order: `Settle`, then `Close`                         |
 * | an adopted name meets a process                      | the adopter: `Stop`                                                 |
 * | a name was released to a node that has no copy of it | that node: `Decline`                                                |
 * | another claim has replaced a released one            | `Erase`                                                             |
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
  /** Whether this node may start the process if no other does: it is synced, and placement selects it. */
  readonly isHome: () => boolean
  /** The state of the process on this node. */
  readonly running: "no" | "live" | "frozen" | "prepared"
  /** For `prepared`: the section that the handoff comes from. */
  readonly preparedFrom: SectionId | undefined
  /** For `prepared`: the epoch of the claim that was offered. */
  readonly preparedAbove?: number | undefined
  /** Whether the process has a lease that has not expired here, and may outlive the expiry of another copy's. */
  readonly isRenewed?: () => boolean
  /** Whether the claim of this node is that of an `adopt` with `replace`. */
  readonly replaces?: boolean | undefined
}

/** The next step of this node for a name; `decide` returns `undefined` if there is none. */
export type Decision =
  /** R3: another node has ended this registration. Stop the process at once, and write a tombstone. */
  | { readonly _tag: "Stop" }
  /** R3: a caller has ended a registration with the same origin as these. Write a tombstone for them, too. */
  | { readonly _tag: "EndDescendants"; readonly registrations: ReadonlyArray<string> }
  /** R3: the registration has lapsed for another copy. Keep this one, at this epoch, under a continuation of that registration. */
  | { readonly _tag: "Reregister"; readonly epoch: number }
  /** R4, failover: no living node runs the process. Start it here from `from`, at this epoch at least. */
  | {
    readonly _tag: "TakeOver"
    readonly epoch: number
    readonly registrations: ReadonlyArray<string>
    readonly from: Claim
  }
  /**
   * R8: the name was released to this node, which has no copy and is not its home. Reject it, so that the home starts
   * it.
   */
  | {
    readonly _tag: "Decline"
    readonly epoch: number
    readonly registrations: ReadonlyArray<string>
    readonly from: Claim
  }
  /** R4: an adopted process has died with its owner. Write a tombstone. */
  | { readonly _tag: "Bury"; readonly epoch: number; readonly registrations: ReadonlyArray<string> }
  /** R4, R5: the live copy on this node stays, at this epoch, with these registrations. */
  | {
    readonly _tag: "Renew"
    readonly epoch: number
    readonly registrations: ReadonlyArray<string>
    /** Whether another copy has answered calls that are missing in the state: it begins a new lineage. */
    readonly isStale?: boolean
  }
  /** R6: the source of a handoff is dead, or has released the name. The prepared copy on this node begins to serve. */
  | { readonly _tag: "GoLive" }
  /**
   * R6: the process is frozen without a handoff, or an aborted handoff has left a prepared copy above it. Serve at this
   * epoch.
   */
  | { readonly _tag: "Resume"; readonly epoch: number }
  /** R7: another live copy precedes this one. Freeze, send it the state, and close once it has merged that. */
  | { readonly _tag: "Settle"; readonly survivor: Held }
  /** R7: the surviving copy has merged this claim. Close this copy, and keep its claim as released. */
  | {
    readonly _tag: "Close"
    /** R6: set if the claim of a prepared copy's source is unknown, and presumed to be erased. It may be on its way instead. */
    readonly isPresumed?: boolean
  }
  /** R8: `by` supersedes this claim, which no longer serves. Erase it once every node has `by`. */
  | { readonly _tag: "Erase"; readonly by: Held }

const serves = ({ claim }: Held): boolean => claim.mode === "live" || claim.mode === "adopted"

export const decide = (view: NameView, own: NameEntry | undefined, local: LocalState): Decision | undefined => {
  const { self, running } = local
  const mine = own?.claim
  const descendants = endedByOrigin(view)
  if (descendants.length > 0) return { _tag: "EndDescendants", registrations: descendants }
  if (mine !== undefined && view.tombed.length > 0 && includesAll(view.tombed, mine.registrations)) {
    return decideEnded(view, mine, local)
  }
  if (mine?.mode === "adopted" && meetsProcess(view, mine)) return { _tag: "Stop" }
  const top = view.claims[0]
  if (top === undefined) return undefined
  // an aborted handoff, whose source is alive: it serves again, or has kept what it handed off elsewhere. Even if other
  // nodes have died, none must wait for this copy
  const isOver = running === "prepared" && mine !== undefined && isWithdrawn(view, local, mine)
  if (isOver && !local.isGone(local.preparedFrom!)) return { _tag: "Close" }
  if (top.section === self) {
    return running === "no" ? decideIdle(view, top, local) : decideTop(view, top, local)
  }
  const released = top.claim.mode === "released"
  if (released ? isOrphan(top, local, mine) : local.isGone(top.section)) return decideGone(view, top, local)
  return mine === undefined ? undefined : decideBelow(view, top, mine, local)
}

/** Tombstones cover the claim of this node. A running copy continues if they are only those of a failure or a lease elsewhere. */
const decideEnded = (view: NameView, mine: Claim, local: LocalState): Decision | undefined => {
  const isSpared = mine.registrations.some((id) => view.lapsed.includes(id)) &&
    (isFailure(view, mine) || local.isRenewed?.() === true)
  if (!isSpared || local.running === "no" || mine.mode === "released") return { _tag: "Stop" }
  if (local.running === "prepared") {
    // The running copy is in the middle of a move, and continues wherever that leaves it.
    const source = view.suspended?.find(({ section }) => section === local.preparedFrom)
    if (source?.claim.mode === "live" && !local.isGone(source.section)) return undefined
    if (source?.claim.successor !== local.self) return { _tag: "Stop" }
  }
  return { _tag: "Reregister", epoch: view.highestEpoch + 1 }
}

/** Whether a lapse is a failure. Only the latest tombstone has a reason, which may be that of a later adoption or lease of the name. */
const isFailure = ({ endReason, tombed }: NameView, mine: Claim): boolean => {
  if (endReason === "GivenUp" || endReason === "Crashed") return true
  const isOrdered = endReason === "Ended" || (endReason === "Unregistered" && !tombed.includes(ADOPTION_ENDED))
  return !isOrdered && mine.extras?.leaseMs === undefined
}

/** Whether a process has the name of an adopted claim, too. If they were merged, it would end with the adopter's scope. */
const meetsProcess = ({ claims }: NameView, adopted: Claim): boolean =>
  claims.some(({ claim }) => claim.mode !== "adopted" && !includesAll(adopted.registrations, claim.registrations))

/**
 * Whether nobody resumes the process of a released claim: it names no successor, the successor is dead, or it is this
 * node, which has no copy. Otherwise the claim waits for that of its successor to arrive, also if its own node is dead.
 */
const isOrphan = (
  { claim: { mode, successor } }: Held,
  { isGone, self }: LocalState,
  mine: Claim | undefined
): boolean =>
  mode === "released" && (successor === undefined || isGone(successor) || (successor === self && mine === undefined))

const sourceOf = ({ claims }: NameView, { preparedFrom }: LocalState): Claim | undefined =>
  claims.find(({ section }) => section === preparedFrom)?.claim

/**
 * Whether a prepared copy is obsolete: its source has resumed, or has handed the process to another node since, or
 * another copy has resumed from the state that the source kept.
 */
const isWithdrawn = (view: NameView, local: LocalState, prepared: Claim): boolean => {
  const { isGone, self } = local
  const source = sourceOf(view, local)
  if (source !== undefined && source.successor !== self && source.continuity <= prepared.continuity) {
    if (source.epoch > prepared.epoch || isGivenAway(source, local)) return true
  }
  return view.claims.some((held) => serves(held) && !isGone(held.section) && hasTakenIn(held, local, prepared))
}

/**
 * Whether the source has released the process to another node since its offer. Its epoch then need not be above that of
 * the prepared copy: see `resume` in `handoff/source.ts`.
 */
const isGivenAway = ({ epoch, mode, successor }: Claim, { preparedAbove = Infinity }: LocalState): boolean =>
  mode === "released" && successor !== undefined && epoch >= preparedAbove

/**
 * Whether a claim has resumed from the state that the source kept with this offer or a later one, which includes all
 * that was prepared here.
 */
const hasTakenIn = ({ claim }: Held, { preparedFrom }: LocalState, prepared: Claim): boolean =>
  claim.merged.some((id) => sectionOfClaim(id) === preparedFrom && epochOfClaim(id) >= prepared.epoch)

/**
 * Whether the prepared copy on this node may serve: the source has released the name to it, or is dead. That the
 * source's claim is unknown proves neither.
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

/** The node of the first claim is dead, or has released the name to nobody who resumes it. */
const decideGone = (view: NameView, top: Held, local: LocalState): Decision | undefined => {
  const { isGone, isHome, running, self } = local
  const registrations = registrationsOf(view.claims)
  const epoch = view.highestEpoch + 1
  const isLeftHere = top.claim.mode === "released" && top.claim.successor === self
  const declined = isLeftHere ? { _tag: "Decline", epoch, registrations, from: top.claim } as const : undefined
  const best = view.claims.find((held) => serves(held) && !isGone(held.section))
  if (best !== undefined) {
    // the living node with a lower claim waits for this one
    if (best.section !== self) return declined
    return running !== "no" ? { _tag: "Renew", epoch, registrations } : undefined
  }
  const prepared = view.claims.find((held) => held.claim.mode === "prepared" && !isGone(held.section))
  if (prepared !== undefined) {
    if (prepared.section !== self || running !== "prepared") return undefined
    // the source withdrew the offer and has died since: this state is older than the lost one, but better than none
    const isStale = isWithdrawn(view, local, prepared.claim)
    if (isStale && isGone(local.preparedFrom!)) return { _tag: "Renew", epoch, registrations, isStale }
    return mayGoLive(view, local, prepared.claim) ? { _tag: "Renew", epoch, registrations } : undefined
  }
  if (!isHome()) return declined
  const from = view.claims.find(({ claim }) => claim.spec !== undefined)
  if (from === undefined || top.claim.mode === "adopted") {
    return { _tag: "Bury", epoch: view.highestEpoch, registrations }
  }
  return { _tag: "TakeOver", epoch, registrations, from: from.claim }
}

/** The first claim is that of this node, which has the process. */
const decideTop = (view: NameView, top: Held, local: LocalState): Decision | undefined => {
  const { isGone, running, self } = local
  const epoch = view.highestEpoch + 1
  if (running === "prepared") return mayGoLive(view, local, top.claim) ? { _tag: "GoLive" } : undefined
  if (running === "frozen") return { _tag: "Resume", epoch }
  const lost = view.claims.filter(({ section }) => section !== self && isGone(section))
  // dead copies rarely add registrations; this runs for thousands of names when a node dies
  const isMore = lost.some(({ claim }) => !includesAll(top.claim.registrations, claim.registrations))
  const registrations = isMore ? registrationsOf([top, ...lost]) : top.claim.registrations
  const tied = lost.some(({ claim }) => claim.epoch === top.claim.epoch)
  if (tied || view.endedEpoch >= top.claim.epoch) return { _tag: "Renew", epoch, registrations }
  if (registrations.length > top.claim.registrations.length) {
    return { _tag: "Renew", epoch: top.claim.epoch, registrations }
  }
  return undefined
}

/** The first claim is that of this node, but the process is not here. */
const decideIdle = (view: NameView, top: Held, local: LocalState): Decision | undefined => {
  const { isGone, isHome, self } = local
  // a node that wakes a name may have released it to itself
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

/** The claim of another living node precedes that of this one. */
const decideBelow = (view: NameView, top: Held, mine: Claim, local: LocalState): Decision | undefined => {
  const { isGone, running, self } = local
  if (running === "live" || running === "frozen") {
    // an aborted handoff has left a prepared copy: the process is still here, and takes an epoch above that
    const elsewhere = view.claims.some((held) => held.section !== self && serves(held) && !isGone(held.section))
    if (top.claim.mode === "prepared" && !elsewhere) return { _tag: "Resume", epoch: view.highestEpoch + 1 }
    // the other nodes kept the name for this one, which had resumed it before it learnt that (R11)
    if (top.claim.mode === "released" && top.claim.successor === self) {
      return { _tag: "Renew", epoch: view.highestEpoch + 1, registrations: registrationsOf(view.claims) }
    }
    if (top.claim.merged.includes(claimId(mine.epoch, self))) return { _tag: "Close" }
    // an adoption with `replace` goes before an earlier one, whatever their epochs
    if (local.replaces === true && top.claim.mode === "adopted" && mine.continuity > top.claim.continuity) {
      return { _tag: "Renew", epoch: view.highestEpoch + 1, registrations: mine.registrations }
    }
    return serves(top) ? { _tag: "Settle", survivor: top } : undefined
  }
  const held = { section: self, claim: mine }
  const isAbove = (other: Held): boolean => other.section !== self && !isGone(other.section) && supersedes(other, held)
  if (running === "prepared") {
    // if the source is dead, this copy may have what is left of the state
    if (isWithdrawn(view, local, mine)) return serves(top) ? { _tag: "Close" } : undefined
    // with its source dead, this may be the only copy of the state: it takes part in conflict resolution like any other
    if (mayGoLive(view, local, mine)) {
      if (serves(top)) return { _tag: "GoLive" }
      return { _tag: "Renew", epoch: view.highestEpoch + 1, registrations: registrationsOf(view.claims) }
    }
    // the source may have released the name, and the update may be in flight: sooner or later the source releases it,
    // takes a higher epoch, or dies
    const by = view.claims.find((other) => serves(other) && isAbove(other))
    if (by === undefined || sourceOf(view, local) !== undefined) return undefined
    return by.claim.continuity > mine.continuity ? { _tag: "GoLive" } : { _tag: "Close", isPresumed: true }
  }
  // the successor may not know yet that it may serve
  const successor = view.claims.find(({ section }) => section === mine.successor)
  if (successor?.claim.mode === "prepared" && !isGone(successor.section)) return undefined
  // a prepared copy doesn't count: if its handoff is aborted, this claim is all that is left of the name
  // Neither does a released claim of this lineage. Its copy may never have served, and then this claim leads to the state.
  const counts = ({ continuity, mode }: Claim) =>
    mode !== "prepared" && (mode !== "released" || continuity !== mine.continuity)
  const by = view.claims.find((other) => counts(other.claim) && isAbove(other))
  return by === undefined ? undefined : { _tag: "Erase", by }
}
