/** The copies of the process: start, change and end, and what may be lost with them. */
import {
  bootOf,
  type Claim,
  claimId,
  type Copy,
  edit,
  fail,
  type Kept,
  makeClaim,
  makeSection,
  type Node,
  nodeOf,
  note,
  originsOf,
  type ProcessState,
  type SectionId,
  type State,
  within
} from "./state.ts"

/** Writes this node's own entry. */
export const write = (
  node: Node,
  change: { readonly claim?: Claim | undefined; readonly tombstone?: [number, number] }
): void => {
  const { claim, tombEpoch, deletedIds, version } = node.own
  const [regs, epoch] = change.tombstone ?? [deletedIds, tombEpoch]
  node.sections.set(node.section, makeSection(version + 1, "claim" in change ? change.claim : claim, regs, epoch))
  node.cache = {}
}

export const rewrite = (node: Node, change: Partial<Claim>): void =>
  write(node, { claim: makeClaim({ ...node.own.claim!, ...change }) })

export const setCopy = (node: Node, change: Partial<Copy>): void => {
  node.copy = { ...node.copy!, ...change }
  node.cache = {}
}

export const stampOf = (s: State): number => ++s.stamp

/** Starts a new copy, with a new lineage: from its args, without increments, or from the state that a source kept. */
export const start = (
  s: State,
  id: number,
  claim: Omit<Claim, "key" | "life" | "mode" | "merged" | "successor">,
  source?: Node
): void => {
  const node = edit(s, id)
  const life = stampOf(s)
  const kept = source?.kept
  const merged = kept !== undefined && s.world.rules.takenIn ? [claimId(kept, source!.section)] : []
  write(node, { claim: makeClaim({ ...claim, life, mode: "live", merged, successor: 0 }) })
  node.copy = { status: "live", life, root: kept?.root ?? life, done: kept?.done ?? 0, from: 0, move: undefined }
}

export const stateOf = ({ done, life, root }: ProcessState): ProcessState => ({ done, life, root })

export const serves = ({ copy }: Node): boolean => copy?.status === "live"

/** Increments that some copy on a running node has, or that one keeps. */
const held = (s: State): number =>
  s.nodes.reduce((all, { copy, kept, up }) => up ? all | (copy?.done ?? 0) | (kept?.done ?? 0) : all, 0)

/** Excuses the loss of increments that only dead nodes had. */
export const excuse = (s: State): void => {
  const due = s.ghost.due & held(s)
  if (due !== s.ghost.due) note(s, { due })
}

const isUp = (s: State, section: SectionId): boolean => {
  const node = s.nodes[nodeOf(section)]!
  return node.up && node.boot === bootOf(section)
}

export const notePast = (s: State, life: number): void => note(s, { past: Math.min(s.ghost.past, life) })

/**
 * Closes a copy because another one continues with its state. That one must exist, unless its node has just died: then
 * the state is lost with that node.
 */
export const give = (s: State, id: number, successor: SectionId, why: string): void => {
  const gone = close(s, id)
  if (gone === undefined) return
  if (!isUp(s, successor)) return excuse(s)
  keeps(s, gone, why, copiesOf(s))
}

/** A source closes: whatever becomes of the target, its state is kept until that serves. */
export const giveAway = (s: State, id: number, epoch: number): void => {
  if (s.world.rules.kept) edit(s, id).kept = { ...stateOf(s.nodes[id]!.copy!), epoch }
  const gone = close(s, id)
  if (gone !== undefined) keeps(s, gone, "moving", [...copiesOf(s), ...keptOf(s)])
}

/** Closes a prepared copy whose source has resumed: the source's state still exists, or was lost since. */
export const giveBack = (s: State, id: number): void => {
  const gone = close(s, id)
  if (gone === undefined) return
  if (s.ghost.past <= gone.life) return excuse(s)
  keeps(s, gone, "closing", [...copiesOf(s).map(({ root }) => ({ life: root })), ...keptOf(s)])
}

/** Closes a copy; returns it if its state must be kept elsewhere, that is, unless the name has ended. */
const close = (s: State, id: number): Copy | undefined => {
  const { copy, own } = s.nodes[id]!
  edit(s, id).copy = undefined
  if (own.claim !== undefined && !within(originsOf(s, own.claim.regs), s.ghost.ending)) return copy
  excuse(s)
  return undefined
}

const copiesOf = (s: State): ReadonlyArray<Copy> => s.nodes.flatMap(({ copy, up }) => up ? copy ?? [] : [])
const keptOf = (s: State): ReadonlyArray<Kept> => s.nodes.flatMap(({ kept, up }) => up ? kept ?? [] : [])

/** Without a cut, or a death that is none: nodes do crash. */
const isConnected = ({ ghost: { crashes, faults } }: State): boolean => faults === crashes

/**
 * Checks that the right state is kept: never the one with the younger lineage, nor one that lacks changes on a healthy
 * network.
 */
const keeps = (s: State, gone: Copy, why: string, others: ReadonlyArray<{ readonly life: number }>): void => {
  const isKept = s.world.merges || others.some(({ life }) => life <= gone.life)
  if (!isKept) fail(s, `${why}: a live state is replaced by a newer one`)
  const lacks = s.ghost.due & gone.done & ~held(s)
  if (lacks !== 0 && (s.world.merges || s.ghost.faults === 0)) fail(s, `${why}: increments are lost`)
  excuse(s)
}

/** Drops the state that a source has kept. Another copy must have it, unless the name was ended. */
export const dropKept = (s: State, id: number): void => {
  const { kept } = s.nodes[id]!
  const { acked, due, ending } = s.ghost
  edit(s, id).kept = undefined
  const lacks = due & kept!.done & ~held(s)
  if (lacks !== 0 && !within(acked, ending) && isConnected(s)) fail(s, "moving: what was kept is lost")
  excuse(s)
}

/** A copy ends for good, or with its node. */
export const end = (s: State, id: number): void => {
  if (s.nodes[id]!.copy === undefined) return
  edit(s, id).copy = undefined
  excuse(s)
}

/** Merges the state of a superseded copy into the surviving one: R7, `resolveConflict`. */
export const takeIn = (s: State, id: number, theirs: ProcessState): void => {
  const { copy } = s.nodes[id]!
  const mine = copy!
  if (s.world.merges) return setCopy(edit(s, id), { done: mine.done | theirs.done })
  const takes = theirs.life < mine.life && s.world.rules.longer
  if (!takes) return
  const isBefore = theirs.life >= mine.root && theirs.done !== mine.done && within(theirs.done, mine.done)
  if (isBefore && isConnected(s)) fail(s, "settling: a state gives way to what it has gone on from")
  setCopy(edit(s, id), stateOf(theirs))
  keeps(s, mine, "settling", copiesOf(s))
}

/** An increment is answered by the copy that serves. */
export const increment = (s: State, id: number): void => {
  const bit = 1 << s.ghost.nextIncrement
  note(s, { nextIncrement: s.ghost.nextIncrement + 1, due: s.ghost.due | bit })
  const node = edit(s, id)
  setCopy(node, { done: node.copy!.done | bit })
}
