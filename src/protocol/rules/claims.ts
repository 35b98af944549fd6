/**
 * Claims and tombstones. A claim says which node runs a name, and how the process was registered; a tombstone says
 * which registrations of the name have ended. `compareClaims` orders claims the same way on all nodes.
 */
import {
  bootOf,
  type ClaimId,
  compareText,
  isLapse,
  lapsedIn,
  lapseOf,
  nodeOf,
  originOf,
  type RegistrationId,
  type SectionId
} from "./ids.ts"
import type { RestartLimit } from "./restarts.ts"
import type { SnapshotId } from "./snapshots.ts"
import type { Suspicion } from "./suspicion.ts"
import { areEnded, hasLife, lifeIn, overlap } from "./lives.ts"

/**
 * How to start a process: all that must survive the loss of its node. `args` are encoded by the process type's schema.
 */
export interface Spec {
  readonly type: string
  readonly args: unknown
  readonly restart: "permanent" | "transient" | "temporary"
  /** Options of this registration, which override those of the process type. */
  readonly options?: SpecOptions | undefined
}

/** Times in ms; `Infinity` for a wait without a limit, 0 for none. */
export interface SpecOptions {
  readonly restartLimit?: RestartLimit | undefined
  readonly startTimeoutMs?: number | undefined
  readonly shutdownTimeoutMs?: number | undefined
  readonly idleTimeoutMs?: number | undefined
  readonly mailboxCapacity?: number | undefined
  readonly handoff?: boolean | undefined
}

export type Mode = "live" | "prepared" | "released" | "adopted"

export interface Claim {
  readonly epoch: number
  /** Hybrid logical timestamp of the registration: written once, copied by failover and handoff (H30). */
  readonly start: number
  readonly registrations: ReadonlyArray<RegistrationId>
  readonly mode: Mode
  /**
   * Claims of other copies whose state this one has merged, so that resolving a conflict twice merges once (H18). If
   * the process resumed from the state that the source of a handoff kept, also that claim: the epoch of the offer, and
   * the source's section.
   */
  readonly merged: ReadonlyArray<ClaimId>
  /** State lineage: since when the state is unbroken. Handoffs keep it; a start from `args` begins a new one. */
  readonly continuity: number
  /** Absent for `adopted` claims, since no other node could start them. */
  readonly spec: Spec | undefined
  readonly metadata: unknown
  readonly groups: ReadonlyArray<string>
  /** For `released`: the section that resumes the process. Without one the name's home starts it again. */
  readonly successor?: SectionId | undefined
  /** Features that few processes use. */
  readonly extras?: Extras | undefined
}

/** A message that a process has scheduled for itself. */
export interface Timer {
  /** Chosen by the process: a timer replaces an earlier one with the same id. */
  readonly id: string
  /** Next time it fires, in ms since 1970. */
  readonly atMs: number
  /** Period of a repeated timer: it fires at `atMs` plus every multiple of this. */
  readonly everyMs: number | undefined
  /** A cron timer has no period: its schedule gives it the next time when it is consumed. `sinceMs`: when it was set. */
  readonly cron?: { readonly schedule: string; readonly sinceMs: number } | undefined
  readonly tag: string
  /** Encoded by the message's schema. */
  readonly payload: unknown
}

/** Processes that are restarted together, after the strategies of OTP's supervisors. */
export interface Link {
  readonly strategy: "one_for_all" | "rest_for_one"
  /** In start order, including the process itself. */
  readonly names: ReadonlyArray<string>
  /** Stamp of this process's own last failure, which its dependents follow; 0 without one. */
  readonly failed: number
  /**
   * Stamp of the latest failure in the link that this process has restarted for: its own, or one that it followed. It
   * restarts again when a process that it depends on has a later one. Following is no failure, so a chain of restarts
   * ends, even if messages are lost.
   */
  readonly answered: number
}

export interface Extras {
  /** Further names of the process, besides the one it was registered under. */
  readonly aliases: ReadonlyArray<string>
  readonly timers: ReadonlyArray<Timer>
  /** The registration ends unless it is renewed within this time. */
  readonly leaseMs: number | undefined
  readonly link: Link | undefined
  /** Whether the process has crashed and waits for its restart. */
  readonly isDown: boolean
  /** Nodes that keep snapshots of the state, and since which snapshot. */
  readonly replicas: Replicas | undefined
  /** Set while the store may have pending sends of the process, or senders that it must remember. */
  readonly hasSends?: true | undefined
  /** Set after a takeover, for a process with work that Sworm repeats by itself. */
  readonly suspicion?: Suspicion | undefined
}

export interface Replicas extends SnapshotId {
  readonly nodes: ReadonlyArray<SectionId>
  /** Claims whose states are merged into these snapshots. */
  readonly after: ReadonlyArray<ClaimId>
}

/** Nearly all safe integers: a strict backend uses thousands of epochs for each revision, and its names may move to gossip. */
export const MAX_PLAUSIBLE_EPOCH = 9e15

/**
 * Highest epoch that a node issues or accepts: after a corrupt one, each further claim would need an even higher one.
 * The limit rises with the clock, so there is always room for those.
 */
export const latestEpoch = (wallMs: number): number => wallMs + MAX_PLAUSIBLE_EPOCH

/** Why a registration was deleted. */
export type EndReason = "Unregistered" | "Ended" | "Crashed" | "GivenUp" | "LeaseExpired" | "OwnerGone"

/** Tombstone: registrations of a name that have ended for good. */
export interface Tombstone {
  /** Lapsed registrations are written as `lapseOf`. A registration that is listed both ways has ended for good. */
  readonly registrations: ReadonlyArray<string>
  readonly epoch: number
  /** Why the last of them ended. */
  readonly reason: EndReason
}

/** A section's entry for one name. Both parts may exist: a tombstone of old registrations, and a newer claim. */
export interface NameEntry {
  readonly claim: Claim | undefined
  readonly tombstone: Tombstone | undefined
}

/** A claim, and the section that wrote it. */
export interface Held {
  readonly section: SectionId
  readonly claim: Claim
}

/**
 * Orders claims by epoch descending, start ascending, node ascending, boot descending. Negative if `a` precedes `b`.
 */
export const compareClaims = (a: Held, b: Held): number =>
  b.claim.epoch - a.claim.epoch ||
  a.claim.start - b.claim.start ||
  compareText(nodeOf(a.section), nodeOf(b.section)) ||
  bootOf(b.section) - bootOf(a.section)

export const includesAll = (all: ReadonlyArray<string>, some: ReadonlyArray<string>): boolean =>
  some.every((item) => all.includes(item))

export const union = (...lists: ReadonlyArray<ReadonlyArray<string>>): Array<string> =>
  // nearly all claims have one registration, and `flat` is slow
  lists.length === 1 && lists[0]!.length === 1 ? [lists[0]![0]!] : [...new Set(lists.flat())]

/** Whether `a` makes `b` obsolete: it precedes `b`, and has all of its registrations. */
export const supersedes = (a: Held, b: Held): boolean =>
  compareClaims(a, b) < 0 && includesAll(a.claim.registrations, b.claim.registrations)

/** The entries of all sections for one name, summed up. */
export interface NameView {
  /** Claims with a registration that has not ended, ordered by `compareClaims`. */
  readonly claims: ReadonlyArray<Held>
  /** Registrations that have ended. */
  readonly tombed: ReadonlyArray<RegistrationId>
  /** Registrations that have ended only for one copy, by its failure or its lease. */
  readonly lapsed: ReadonlyArray<RegistrationId>
  /** The claims that such a lapse covers. Each of their nodes is about to continue or end its copy. */
  readonly suspended?: ReadonlyArray<Held> | undefined
  /** The highest epoch of any tombstone or ended claim; 0 without one. */
  readonly endedEpoch: number
  /** Why the last registration ended, if one did. */
  readonly endReason: EndReason | undefined
  /** The highest epoch known of the name. */
  readonly highestEpoch: number
}

const NONE: ReadonlyArray<never> = []

/** Sorts two claims without `sort`, which allocates: nearly every name has one, or two during a handoff. */
const inOrder = (claims: Array<Held>): Array<Held> => {
  if (claims.length > 2) return claims.sort(compareClaims)
  const [first, second] = claims
  return first !== undefined && second !== undefined && compareClaims(first, second) > 0 ? [second, first] : claims
}

export const viewOf = (entries: Iterable<readonly [SectionId, NameEntry]>): NameView => {
  let named: ReadonlyArray<string> = NONE
  let endedEpoch = 0
  let lastEnd: Tombstone | undefined
  let highestEpoch = 0
  const claims: Array<Held> = []
  for (const [section, { claim, tombstone }] of entries) {
    if (tombstone !== undefined) {
      named = named.length === 0 ? tombstone.registrations : union(named, tombstone.registrations)
      // a tombstone without registrations only reserves its epoch
      const isEnd = tombstone.registrations.length > 0
      if (isEnd && tombstone.epoch > (lastEnd?.epoch ?? -1)) lastEnd = tombstone
      endedEpoch = Math.max(endedEpoch, tombstone.epoch)
    }
    if (claim !== undefined) {
      highestEpoch = Math.max(highestEpoch, claim.epoch)
      claims.push({ section, claim })
    }
  }
  highestEpoch = Math.max(highestEpoch, endedEpoch)
  const endReason = lastEnd?.reason
  if (claims.length + named.length > 1) named = withOutlived(named, claims)
  if (named.length === 0) {
    return { claims: inOrder(claims), tombed: NONE, lapsed: NONE, endedEpoch, endReason, highestEpoch }
  }
  const [tombed, lapsed] = endsNamed(named)
  const uncovered: Array<Held> = []
  for (const held of claims) {
    if (includesAll(tombed, held.claim.registrations)) endedEpoch = Math.max(endedEpoch, held.claim.epoch)
    else uncovered.push(held)
  }
  const view = { claims: inOrder(uncovered), tombed, lapsed, endedEpoch, endReason, highestEpoch }
  const suspended = lapsed.length === 0
    ? NONE
    : claims.filter((held) => !uncovered.includes(held) && overlap(held.claim.registrations, lapsed))
  return suspended.length === 0 ? view : { ...view, suspended }
}

/** The registrations that have the origin of one which has ended for all copies, although no tombstone says that of them yet. */
export const endedByOrigin = (
  { claims, lapsed, suspended = NONE, tombed }: NameView
): ReadonlyArray<RegistrationId> => {
  if (tombed.length === lapsed.length || claims.length + suspended.length === 0) return NONE
  const ended = tombed.filter((id) => !lapsed.includes(id))
  const origins = ended.map(originOf)
  return registrationsOf([...claims, ...suspended]).filter((id) =>
    !ended.includes(id) && origins.includes(originOf(id))
  )
}

/**
 * Whether a life proves that another claim is over. One without a number has begun earlier if its epoch is lower. An adopted name
 * is in no store, so it yields in any case.
 */
const outlives = (life: Claim, { epoch, mode, registrations }: Claim): boolean =>
  !overlap(life.registrations, registrations) &&
  (mode === "adopted" || (lifeIn(registrations) || epoch) < lifeIn(life.registrations))

/** Adds the claims that a later life has ended to those that tombstones name: their own tombstones may be lost. */
const withOutlived = (named: ReadonlyArray<string>, held: ReadonlyArray<Held>): ReadonlyArray<string> => {
  if (!held.some(({ claim }) => hasLife(claim))) return named
  const claims = held.map(({ claim }) => claim)
  const living = claims.filter((claim) => hasLife(claim) && !areEnded(claim.registrations, named))
  const over = claims.filter((claim) =>
    (hasLife(claim) && !living.includes(claim)) || living.some((life) => outlives(life, claim))
  )
  return over.length === 0 ? named : union(...over.map(({ registrations }) => registrations), named)
}

const endsNamed = (
  named: ReadonlyArray<string>
): readonly [tombed: ReadonlyArray<RegistrationId>, lapsed: ReadonlyArray<RegistrationId>] => {
  const lapses = named.filter(isLapse).map(lapsedIn)
  if (lapses.length === 0) return [named, NONE]
  const ended = named.filter((one) => !isLapse(one))
  return [union(ended, lapses), lapses.filter((id) => !ended.includes(id))]
}

/** Ended registrations in the form that a tombstone lists them. */
export const asEnded = ({ lapsed }: NameView, registrations: ReadonlyArray<RegistrationId>): ReadonlyArray<string> =>
  lapsed.length === 0 ? registrations : registrations.map((id) => lapsed.includes(id) ? lapseOf(id) : id)

/** The registrations of all claims, without duplicates. */
export const registrationsOf = (claims: ReadonlyArray<Held>): ReadonlyArray<string> =>
  claims.length === 1 ? claims[0]!.claim.registrations : union(...claims.map(({ claim }) => claim.registrations))

/**
 * Whether a node besides these may have a copy: one with a claim, unless it has released the process to a known node.
 * After a network partition both sides may have resumed from one snapshot, so a state that arrives at a node may be
 * older than one that the node handed off before.
 */
export const hasOtherCopy = ({ claims }: Pick<NameView, "claims">, besides: ReadonlyArray<SectionId>): boolean => {
  const known = [...besides, ...claims.map(({ section }) => section)]
  return claims.some(({ claim: { mode, successor }, section }) =>
    !besides.includes(section) && !(mode === "released" && successor !== undefined && known.includes(successor))
  )
}
