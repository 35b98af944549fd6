/** The history of a name, merged from what several nodes have observed and from its claim. */
import type { Claim } from "./claims.ts"
import { nodeOf, type SectionId } from "./ids.ts"
import { stampMillis } from "./stamp.ts"

/** The parts of a `Held` that distinguish one instance from another. */
export interface NotedHolder {
  readonly section: SectionId
  readonly claim: Pick<Claim, "epoch" | "continuity"> & Partial<Pick<Claim, "mode" | "merged">>
}

/** A change of a name's holder, as one node has observed it. */
export interface HolderChange {
  readonly atMs: number
  readonly before: NotedHolder | undefined
  readonly after: NotedHolder | undefined
  readonly endReason: string | undefined
  /** What happened to the node of `before`, if that node was not a member any more. */
  readonly fate?: "died" | "left" | undefined
}

/** What only the holder knows about the start of an epoch. */
export interface Circumstances {
  /** Whether the process began with a snapshot. */
  readonly isRestored?: boolean | undefined
  /** Whether the process crashed in the previous epoch. */
  readonly hasCrashed?: boolean | undefined
}

/** Something that happened to a process on its node, `count` times under one epoch. `atMs` is the last time. */
export interface ProcessNote {
  /** The id increases with each note. */
  readonly id: number
  readonly epoch: number
  readonly atMs: number
  readonly count: number
  readonly what: string
}

/**
 * Ranks reports of one change by how much their observer knows: the holder, a node that received the update
 * immediately, a node that joined later.
 */
const RANK = { holder: 0, witness: 1, late: 2 } as const

/** A node's report of a change, as it is sent to others. */
export interface HistoryReport {
  /** Epoch and section of the claim that began or ended. They identify the change on all nodes. */
  readonly epoch: number
  readonly section: SectionId
  readonly isEnd: boolean
  readonly rank: number
  readonly atMs: number
  readonly what: string
}

export interface Happened {
  readonly atMs: number
  readonly what: string
}

/**
 * Updates normally arrive within milliseconds. An update that is later than this was received after a join or a network
 * partition.
 */
const LATE_MS = 1000
export const MAX_HISTORY_ENTRIES = 100

const END_DESCRIPTIONS: Readonly<Record<string, string>> = {
  Unregistered: "its name was freed by a request",
  Ended: "it stopped itself",
  Crashed: "it is temporary, and was not restarted",
  GivenUp: "it crashed too often",
  LeaseExpired: "its lease was not renewed",
  OwnerGone: "its node is gone"
}

const describeFate = ({ before, fate }: HolderChange): string => `its node "${nodeOf(before!.section)}" ${fate}`

const describeEnd = (change: HolderChange): string => {
  const { before, endReason, fate } = change
  if (endReason === undefined) {
    return fate === undefined ? `stopped running on "${nodeOf(before!.section)}"` : describeFate(change)
  }
  return endReason in END_DESCRIPTIONS ? `ended: ${endReason} (${END_DESCRIPTIONS[endReason]})` : `ended: ${endReason}`
}

/**
 * Describes how one claim has replaced another. `circumstances` is `undefined` unless the observer holds the new claim.
 */
const describeSuccession = (change: HolderChange, circumstances: Circumstances | undefined): string => {
  const [before, after] = [change.before!, change.after!]
  const [from, to] = [`"${nodeOf(before.section)}"`, `"${nodeOf(after.section)}"`]
  const isUnbroken = before.claim.continuity === after.claim.continuity
  const isElsewhere = before.section !== after.section
  if (isElsewhere && (change.fate !== undefined || from === to)) {
    const cause = from === to ? `its node ${from} was restarted` : describeFate(change)
    if (circumstances?.isRestored === true) return `${cause}; continued from its snapshot on ${to}`
    if (after.claim.mode === "prepared") return `moved from ${from} to ${to}`
    return `${cause}; ${isUnbroken ? "continued" : "started again"} on ${to}`
  }
  if (isElsewhere) {
    if (before.claim.mode === "prepared" && after.claim.mode === "live") {
      return `did not stay on ${from}; continued on ${to}`
    }
    const isMove = after.claim.mode === "prepared" || before.claim.mode === "released"
    if (isUnbroken) return `moved from ${from} to ${to}`
    return isMove ? `moved from ${from} to ${to}, without its state` : `the copy on ${to} replaced the one on ${from}`
  }
  const merged = after.claim.merged?.at(-1)
  if (merged !== undefined && merged !== before.claim.merged?.at(-1)) return `ran twice; the copies became one on ${to}`
  return isUnbroken && circumstances?.hasCrashed !== true ? `continued on ${to}` : `started again on ${to}`
}

/**
 * Describes a change for other nodes, or returns `undefined` if there is nothing to report. `ownSection` is the
 * observer's section.
 */
export const reportOf = (
  change: HolderChange,
  ownSection: SectionId,
  circumstances: Circumstances = {}
): HistoryReport | undefined => {
  const { after, atMs, before } = change
  const held = after ?? before
  if (held === undefined) return undefined
  const { claim: { continuity, epoch }, section } = held
  const isOwn = section === ownSection
  const account = { epoch, section, isEnd: after === undefined, rank: isOwn ? RANK.holder : RANK.witness, atMs }
  if (after === undefined) return { ...account, what: describeEnd(change) }
  const isStart = before?.claim.continuity !== continuity
  // The continuity is the holder's timestamp of the start, so every node can tell when the process started.
  const startedMs = isStart && !isOwn ? stampMillis(continuity) : atMs
  if (before !== undefined) {
    return { ...account, atMs: startedMs, what: describeSuccession(change, isOwn ? circumstances : undefined) }
  }
  const where = `"${nodeOf(section)}"`
  // This node has learned of the start late, so the process may have started elsewhere and moved since.
  if (atMs - startedMs > LATE_MS) {
    return { ...account, rank: RANK.late, atMs: startedMs, what: `started; later on ${where}` }
  }
  const how = isOwn && circumstances.isRestored === true ? ", from its snapshot" : ""
  return { ...account, atMs: startedMs, what: `started on ${where}${how}` }
}

/**
 * Describes a note for other nodes. Those nodes store one report per epoch and section, so the note's position `at` is
 * appended to the section.
 */
export const reportOfNote = (
  { atMs, count, epoch, what }: ProcessNote,
  ownSection: SectionId,
  at: number
): HistoryReport => ({
  epoch,
  section: `${ownSection}#${at}`,
  isEnd: false,
  rank: RANK.holder,
  atMs,
  what: count === 1 ? what : `${what} (${count} times)`
})

const isBetter = (a: HistoryReport, b: HistoryReport): boolean =>
  a.rank < b.rank || (a.rank === b.rank && a.atMs < b.atMs)

/** Orders by epoch, since the clocks of nodes may differ. */
const compare = (a: HistoryReport, b: HistoryReport): number =>
  a.epoch - b.epoch || Number(a.isEnd) - Number(b.isEnd) || a.atMs - b.atMs

/**
 * Returns the latest changes, oldest first, each as reported by the node that knows most. `claim` is the name's current
 * claim.
 */
export const historyOf = (accounts: Iterable<HistoryReport>, claim: Claim | undefined): ReadonlyArray<Happened> => {
  const best = new Map<string, HistoryReport>()
  for (const account of accounts) {
    const key = `${account.isEnd}/${account.epoch}/${account.section}`
    const bestSoFar = best.get(key)
    if (bestSoFar === undefined || isBetter(account, bestSoFar)) best.set(key, account)
  }
  const history = [...best.values()].sort(compare).map(({ atMs, what }): Happened => ({ atMs, what }))
  const registeredMs = claim === undefined ? Infinity : stampMillis(claim.start)
  // No node remembers the registration, but the claim records its time.
  if (registeredMs < (history[0]?.atMs ?? Infinity) - LATE_MS) {
    history.unshift({ atMs: registeredMs, what: "registered" })
  }
  return history.slice(-MAX_HISTORY_ENTRIES)
}
