/** The history of a name, merged from what several nodes have observed and from the name's claim. */
import type { Claim } from "./claims.ts"
import { stampMillis } from "./hybridClock.ts"
import { nodeOf, type SectionId } from "./ids.ts"

/** The parts of a node's claim that distinguish one instance of a process from another. */
export interface NotedHolder {
  readonly section: SectionId
  readonly claim: Pick<Claim, "epoch" | "continuity"> & Partial<Pick<Claim, "mode" | "merged">>
}

/** A change of the instance that holds a name, such as a start, a move or a deletion, as one node has observed it. */
export interface HolderChange {
  readonly atMs: number
  readonly before: NotedHolder | undefined
  readonly after: NotedHolder | undefined
  readonly endReason: string | undefined
  /** What happened to the node of `before`, if that node was not a member any more. */
  readonly fate?: "died" | "left" | undefined
}

/** The facts about the start of an instance that only the instance's own node knows. */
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
 * Ranks reports of the same event by how much their observer knows, best first: the process's own node (`holder`), a
 * node that received the update immediately (`witness`), and a node that joined later (`late`).
 */
const OBSERVER_RANK = { holder: 0, witness: 1, late: 2 } as const

/** One node's report of an event in the history of a name, as it is sent to other nodes. */
export interface HistoryReport {
  /**
   * The epoch and the section id of the claim that appeared or disappeared. Together they identify the event on all
   * nodes.
   */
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
 * A node normally learns of a process's start within milliseconds. If the registry update is later than this, the node
 * has received it after a join or a network partition.
 */
const MAX_UPDATE_DELAY_MS = 1000
export const MAX_HISTORY_ENTRIES = 100

const END_DESCRIPTIONS: Readonly<Record<string, string>> = {
  Unregistered: "its name was freed by a request",
  Ended: "it stopped itself",
  Crashed: "it is temporary, and was not restarted",
  GivenUp: "it crashed too often",
  LeaseExpired: "its lease was not renewed",
  OwnerGone: "its node is gone"
}

const describeNodeLoss = ({ before, fate }: HolderChange): string => `its node "${nodeOf(before!.section)}" ${fate}`

const describeEnd = (change: HolderChange): string => {
  const { before, endReason, fate } = change
  if (endReason === undefined) {
    return fate === undefined ? `stopped running on "${nodeOf(before!.section)}"` : describeNodeLoss(change)
  }
  return endReason in END_DESCRIPTIONS ? `ended: ${endReason} (${END_DESCRIPTIONS[endReason]})` : `ended: ${endReason}`
}

/**
 * Describes how one instance of a process has replaced another. `circumstances` is `undefined` unless the observing
 * node runs the new instance.
 */
const describeSuccession = (change: HolderChange, circumstances: Circumstances | undefined): string => {
  const [before, after] = [change.before!, change.after!]
  const [from, to] = [`"${nodeOf(before.section)}"`, `"${nodeOf(after.section)}"`]
  const hasSameLineage = before.claim.continuity === after.claim.continuity
  const isElsewhere = before.section !== after.section
  if (isElsewhere && (change.fate !== undefined || from === to)) {
    const cause = from === to ? `its node ${from} was restarted` : describeNodeLoss(change)
    if (circumstances?.isRestored === true) return `${cause}; continued from its snapshot on ${to}`
    if (after.claim.mode === "prepared") return `moved from ${from} to ${to}`
    return `${cause}; ${hasSameLineage ? "continued" : "started again"} on ${to}`
  }
  if (isElsewhere) {
    if (before.claim.mode === "prepared" && after.claim.mode === "live") {
      return `did not stay on ${from}; continued on ${to}`
    }
    const isMove = after.claim.mode === "prepared" || before.claim.mode === "released"
    if (hasSameLineage) return `moved from ${from} to ${to}`
    return isMove ? `moved from ${from} to ${to}, without its state` : `the copy on ${to} replaced the one on ${from}`
  }
  const merged = after.claim.merged?.at(-1)
  if (merged !== undefined && merged !== before.claim.merged?.at(-1)) return `ran twice; the copies became one on ${to}`
  return hasSameLineage && circumstances?.hasCrashed !== true ? `continued on ${to}` : `started again on ${to}`
}

/**
 * Describes a start, move or deletion of a process for other nodes, or returns `undefined` if there is nothing to
 * report. `ownSection` is the section id of the observing node.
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
  const report = {
    epoch,
    section,
    isEnd: after === undefined,
    rank: isOwn ? OBSERVER_RANK.holder : OBSERVER_RANK.witness,
    atMs
  }
  if (after === undefined) return { ...report, what: describeEnd(change) }
  const isStart = before?.claim.continuity !== continuity
  // Other nodes read the start time from `continuity`, which is the timestamp that the process's own node took at the
  // start.
  const startedMs = isStart && !isOwn ? stampMillis(continuity) : atMs
  if (before !== undefined) {
    return { ...report, atMs: startedMs, what: describeSuccession(change, isOwn ? circumstances : undefined) }
  }
  const quotedNode = `"${nodeOf(section)}"`
  // This node has learned of the start late, so the process may have started elsewhere and moved since.
  if (atMs - startedMs > MAX_UPDATE_DELAY_MS) {
    return { ...report, rank: OBSERVER_RANK.late, atMs: startedMs, what: `started; later on ${quotedNode}` }
  }
  const snapshotSuffix = isOwn && circumstances.isRestored === true ? ", from its snapshot" : ""
  return { ...report, atMs: startedMs, what: `started on ${quotedNode}${snapshotSuffix}` }
}

/**
 * Converts a note about a local process into a report for other nodes. Those nodes keep only one report per epoch and
 * section id, so the note's position `at` is appended to the section id.
 */
export const reportOfNote = (
  { atMs, count, epoch, what }: ProcessNote,
  ownSection: SectionId,
  at: number
): HistoryReport => ({
  epoch,
  section: `${ownSection}#${at}`,
  isEnd: false,
  rank: OBSERVER_RANK.holder,
  atMs,
  what: count === 1 ? what : `${what} (${count} times)`
})

const isBetterInformed = (a: HistoryReport, b: HistoryReport): boolean =>
  a.rank < b.rank || (a.rank === b.rank && a.atMs < b.atMs)

/** Orders reports by epoch before time, since the clocks of nodes may differ. */
const compareReports = (a: HistoryReport, b: HistoryReport): number =>
  a.epoch - b.epoch || Number(a.isEnd) - Number(b.isEnd) || a.atMs - b.atMs

/**
 * Returns the latest events in the history of a name, oldest first, each as reported by the node that knows most.
 * `claim` is the name's current claim.
 */
export const historyOf = (reports: Iterable<HistoryReport>, claim: Claim | undefined): ReadonlyArray<Happened> => {
  const bestReports = new Map<string, HistoryReport>()
  for (const report of reports) {
    const key = `${report.isEnd}/${report.epoch}/${report.section}`
    const bestSoFar = bestReports.get(key)
    if (bestSoFar === undefined || isBetterInformed(report, bestSoFar)) bestReports.set(key, report)
  }
  const history = [...bestReports.values()].sort(compareReports).map(({ atMs, what }): Happened => ({ atMs, what }))
  const registeredMs = claim === undefined ? Infinity : stampMillis(claim.start)
  // If no report goes back as far as the registration, an event for the registration is added, with the time from the
  // claim.
  if (registeredMs < (history[0]?.atMs ?? Infinity) - MAX_UPDATE_DELAY_MS) {
    history.unshift({ atMs: registeredMs, what: "registered" })
  }
  return history.slice(-MAX_HISTORY_ENTRIES)
}
