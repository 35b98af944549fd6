/** Definitions about claims: their order, which ones count, and what a node concludes about the name. */
import {
  bootOf,
  type Claim,
  endedIn,
  isAlive,
  isGone,
  isSynced,
  lapsedIn,
  lapsesOf,
  type Node,
  nodeOf,
  NODES,
  type SectionId,
  seenBoot,
  within
} from "./state.ts"
import type { Rules } from "./switches.ts"

export interface Held {
  readonly section: SectionId
  readonly claim: Claim
}

/** Negative when `a` stands first: epoch descending, start ascending, node ascending, boot descending. */
export const compare = (rules: Rules, a: Held, b: Held): number =>
  b.claim.epoch - a.claim.epoch || a.claim.start - b.claim.start || nodeOf(a.section) - nodeOf(b.section) ||
  (rules.boots ? bootOf(b.section) - bootOf(a.section) : 0)

/** `a` makes `b` superfluous. */
export const supersedes = (rules: Rules, a: Held, b: Held): boolean =>
  (rules.boots ? compare(rules, a, b) < 0 : a.claim.epoch > b.claim.epoch) &&
  (!rules.union || within(b.claim.regs, a.claim.regs))

export interface NameView {
  /** Uncovered claims, top first. */
  readonly claims: ReadonlyArray<Held>
  readonly deletedIds: number
  /** The registrations among `deletedIds` that have ended only for a copy that has failed. */
  readonly lapsed: number
  /** The claims that such a lapse covers. */
  readonly suspended: ReadonlyArray<Held>
  /** The highest epoch of any tombstone or covered claim. */
  readonly deletedEpoch: number
  /** E */
  readonly highest: number
}

export const isCovered = (rules: Rules, claim: Claim, deletedIds: number, tombEpoch: number): boolean =>
  rules.registrations ? within(claim.regs, deletedIds) : tombEpoch >= claim.epoch

export const nameView = (rules: Rules, node: Node): NameView =>
  (node.cache.name ??= makeNameView(rules, node)) as NameView

const makeNameView = (rules: Rules, node: Node): NameView => {
  let named = 0
  let tombEpoch = 0
  let highest = rules.floor ? node.floor : 0
  for (const section of node.sections.values()) {
    named |= section.deletedIds
    tombEpoch = Math.max(tombEpoch, section.tombEpoch)
    if (section.claim !== undefined) highest = Math.max(highest, section.claim.epoch)
  }
  highest = Math.max(highest, tombEpoch)
  const lapsed = lapsedIn(named) & ~named
  const deletedIds = endedIn(named) | lapsed
  const suspended: Array<Held> = []
  let deletedEpoch = tombEpoch
  const claims: Array<Held> = []
  for (const [section, { claim }] of node.sections) {
    if (claim === undefined) continue
    if (!isCovered(rules, claim, deletedIds, tombEpoch)) claims.push({ section, claim })
    else if (rules.mask) deletedEpoch = Math.max(deletedEpoch, claim.epoch)
    if ((claim.regs & lapsed) !== 0 && within(claim.regs, deletedIds)) suspended.push({ section, claim })
  }
  claims.sort((a, b) => compare(rules, a, b))
  return { claims, deletedIds, lapsed, suspended, deletedEpoch, highest }
}

/** Ended registrations in the form that a tombstone lists them. */
export const asEnded = (rules: Rules, { lapsed }: NameView, regs: number): number =>
  rules.stillLapsed ? (regs & ~lapsed) | lapsesOf(regs & lapsed) : regs

export const isSuspended = (node: Node, { suspended }: NameView): boolean =>
  suspended.some(({ section }) => section === node.section)

export const regsOf = (claims: ReadonlyArray<Held>): number => claims.reduce((all, { claim }) => all | claim.regs, 0)

// ---- who

/** Preference lists of placement and of registrars: the first active node of each list has the role. */
const HOMES: ReadonlyArray<number> = [1, 2, 0]
const REGISTRARS: ReadonlyArray<number> = [2, 0, 1]

const firstActive = (order: ReadonlyArray<number>, view: ReadonlyArray<number>): number =>
  order.find((id) => isAlive(view[id]!) && isSynced(view[id]!)) ?? -1

export const homeOf = (node: Node): number => firstActive(HOMES, node.view)
export const registrarOf = (view: ReadonlyArray<number>): number => firstActive(REGISTRARS, view)

/** Hash of the active members: equal on nodes with the same view. */
export const viewHash = ({ view }: Node): number =>
  NODES.reduce((hash, id) => hash * 16 + (isAlive(view[id]!) && isSynced(view[id]!) ? seenBoot(view[id]!) : 0), 0)

/** Whether this node has released its copy to a successor that may not know yet that it may serve. */
export const isAwaited = (node: Node): boolean => {
  const successor = node.own.claim?.successor ?? 0
  return successor !== 0 && node.sections.get(successor)?.claim?.mode === "prepared" && !isGone(node, successor)
}

/** The best claim of a copy that serves, on a living node. */
export const bestLive = (node: Node, { claims }: NameView): Held | undefined =>
  claims.find(({ claim, section }) => claim.mode === "live" && !isGone(node, section))
