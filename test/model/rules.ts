/** R4 to R10: what a node does about the name, from its own knowledge. Each rule is a function. */
import {
  asEnded,
  bestLive,
  compare,
  type Held,
  homeOf,
  isAwaited,
  isCovered,
  isSuspended,
  nameView,
  regsOf,
  supersedes
} from "./claims.ts"
import { give, rewrite, setCopy, start, takeIn, write } from "./copies.ts"
import { r3Descendants, r3Lapsed } from "./lapses.ts"
import { isTopGone, keeperOf, type Look, release, renew, type Step, step } from "./look.ts"
import { r6Kept, r6Prepared } from "./prepared.ts"
import {
  claimId,
  edit,
  fail,
  isDead,
  isForgotten,
  isGone,
  type Node,
  nodeOf,
  NODES,
  type ProcessState,
  reaches,
  type SectionId,
  seenBoot,
  type State,
  within
} from "./state.ts"

/** Everything that a node may do now of its own. */
export const stepsOf = (s: State, id: number): Array<Step> => {
  const node = s.nodes[id]!
  const out: Array<Step> = []
  if (!node.up) return out
  const { rules } = s.world
  const view = nameView(rules, node)
  const look: Look = { s, rules, node, view, top: view.claims[0], out }
  const { copy } = node
  const isBusy = copy?.move !== undefined
  if (r3Descendants(look)) return out
  if (isSuspended(node, view)) {
    if (!isBusy) r3Lapsed(look)
    return out
  }
  if (!isBusy && look.top !== undefined) {
    if (copy?.status === "prepared") r6Prepared(look)
    else if (isTopGone(look)) r4GoneTop(look)
    else if (look.top.section === node.section && copy !== undefined) r5MyTop(look)
    else if (copy !== undefined && node.own.claim !== undefined) r7Below(look)
  }
  if (copy === undefined && node.own.claim !== undefined) r8Release(look)
  if (node.kept !== undefined) r6Kept(look)
  r9DeadSections(look)
  r10Tomb(look)
  return out
}

// ---- R4

const r4GoneTop = (look: Look): void => {
  const { node, rules, view } = look
  const { claims, highest } = view
  const best = bestLive(node, view)
  if (rules.renew && best !== undefined) {
    if (best.section === node.section && node.copy !== undefined) {
      step(look, "R4 renew", (node) => renew(node, highest + 1, regsOf(claims)))
    }
    return
  }
  // a node with a prepared copy continues with it
  if (claims.some(({ claim, section }) => claim.mode === "prepared" && !isGone(node, section))) return
  if (homeOf(node) !== node.id || (rules.warm && !node.synced) || node.copy !== undefined) return
  const { claim } = claims[0]!
  const epoch = (rules.floor || rules.registrations ? highest : claim.epoch) + 1
  step(look, "R4 take over", (node, s) => {
    const regs = rules.union ? regsOf(claims) : claim.regs
    start(s, node.id, { epoch, start: claim.start, regs }, keeperOf(s, node, claims))
  })
}

// ---- R5

const r5MyTop = (look: Look): void => {
  const { node, rules, top, view: { claims, deletedEpoch, highest } } = look
  const { claim } = top!
  if (node.copy!.status === "frozen") {
    // R6, R7: the move or merge for which the copy was frozen has failed
    return step(look, "R6 resume", (node) => renew(node, highest + 1, claim.regs))
  }
  const lost = claims.filter(({ section }) => section !== node.section && isGone(node, section))
  const isTied = rules.boots && lost.some((held) => held.claim.epoch === claim.epoch)
  if (isTied || (rules.lift && deletedEpoch >= claim.epoch)) {
    return step(
      look,
      "R5 lift",
      (node) => renew(node, highest + 1, rules.union ? claim.regs | regsOf(lost) : claim.regs)
    )
  }
  if (rules.union && !within(regsOf(lost), claim.regs)) {
    step(look, "R5 absorb", (node) => renew(node, claim.epoch, claim.regs | regsOf(lost)))
  }
}

// ---- R7

const close = (s: State, node: Node, successor: SectionId): void =>
  release(s, node, successor, (s, id) => give(s, id, successor, "closing"))

const r7Below = (look: Look): void => {
  const { node, rules, s, top, view } = look
  const { claim, section: winner } = top!
  const elsewhere = view.claims.some((held) =>
    held.section !== node.section && held.claim.mode === "live" && !isGone(node, held.section)
  )
  if (claim.mode === "prepared" && !elsewhere) {
    // prepared by a move that did not come about: the process is still here, and stands above it from now on
    return step(look, "R6 resume above", (node) => renew(node, view.highest + 1, node.own.claim!.regs))
  }
  if (rules.merged && claim.merged.includes(claimId(node.own.claim!, node.section))) {
    return step(look, "R7 close", (node, s) => close(s, node, winner))
  }
  if (claim.mode !== "live") return
  const to = nodeOf(winner)
  const hasWay = rules.relay ? reaches(s, node.id, to) : s.nodes[to]!.up && (s.cut & (1 << (node.id * 3 + to))) === 0
  if (hasWay && canTakeIn(s, to, winner, { section: node.section, claim: node.own.claim! })) {
    step(look, `R7 settle >${to}`, (node, s) => settle(s, node.id, winner))
  }
  if (node.copy!.status === "live" && rules.freeze) step(look, "R7 freeze", (node) => freeze(node))
}

const freeze = (node: Node): void => setCopy(node, { status: "frozen" })

/** Whether the surviving copy would merge this state now, and learn something from it. */
const canTakeIn = (s: State, id: number, section: SectionId, theirs: Held): boolean => {
  const { rules } = s.world
  const node = s.nodes[id]!
  const mine = node.own.claim
  if (node.section !== section || node.copy === undefined || node.copy.move !== undefined || mine?.mode !== "live") {
    return false
  }
  if (rules.once && mine.merged.includes(claimId(theirs.claim, theirs.section))) return false
  return compare(rules, { section, claim: mine }, theirs) < 0
}

/** Sends the state of a superseded copy, which arrives. */
export const settle = (s: State, id: number, winner: SectionId): void => {
  const { rules } = s.world
  if (rules.freeze) freeze(edit(s, id))
  const { copy, own, section } = s.nodes[id]!
  absorb(s, winner, { section, claim: own.claim! }, copy!)
  if (!rules.merged) close(s, edit(s, id), winner)
}

/** Sends the state of a superseded copy, which is lost. */
export const settleInVain = (s: State, id: number, winner: SectionId): void => {
  if (s.world.rules.freeze) freeze(edit(s, id))
  if (!s.world.rules.merged) close(s, edit(s, id), winner)
}

/** Merges the state at the surviving copy: once per claim, at a new epoch, with all registrations. */
export const absorb = (
  s: State,
  winner: SectionId,
  theirs: Held,
  state: ProcessState
): void => {
  const to = nodeOf(winner)
  if (!canTakeIn(s, to, winner, theirs)) return
  if (s.nodes[to]!.own.claim!.merged.includes(claimId(theirs.claim, theirs.section))) {
    fail(s, "settling: a state is taken in twice")
  }
  takeIn(s, to, state)
  const node = edit(s, to)
  const mine = node.own.claim!
  const id = claimId(theirs.claim, theirs.section)
  const merged = [...new Set([...mine.merged, id])].sort((a, b) => a - b)
  const epoch = Math.max(nameView(s.world.rules, node).highest, theirs.claim.epoch) + 1
  rewrite(node, { epoch, regs: mine.regs | theirs.claim.regs, merged, life: node.copy!.life })
  setCopy(node, { status: "live" })
}

// ---- R8

/** Whether all members have confirmed, in their present run, that they have this version of a section. */
const seenByAll = ({ node, rules }: Look, section: SectionId, version: number): boolean =>
  NODES.every((id) => {
    const one = node.view[id]!
    if (id === node.id || one === 0 || isForgotten(one)) return true
    if (!rules.everyone && isDead(one)) return true
    const digest = node.digests[id]
    return digest !== undefined && digest.boot === seenBoot(one) && (digest.versions.get(section) ?? -1) >= version
  })

const r8Release = (look: Look): void => {
  const { node, rules, view: { claims } } = look
  const mine: Held = { section: node.section, claim: node.own.claim! }
  if (!rules.released) return step(look, "R8 erase", (node) => write(node, { claim: undefined }))
  if (rules.letGo && isAwaited(node)) return
  const by = claims.find((held) =>
    held.section !== node.section && !isGone(node, held.section) &&
    (!rules.letGo || held.claim.mode !== "prepared") && supersedes(rules, held, mine)
  )
  if (by !== undefined && seenByAll(look, by.section, node.sections.get(by.section)!.version)) {
    step(look, "R8 erase", (node) => write(node, { claim: undefined }))
  }
}

// ---- R9

const r9DeadSections = (look: Look): void => {
  const { node, rules, view } = look
  let livingTombs = 0
  let livingEpoch = 0
  for (const [id, { tombEpoch, deletedIds }] of node.sections) {
    if (isGone(node, id)) continue
    livingTombs |= deletedIds
    livingEpoch = Math.max(livingEpoch, tombEpoch)
  }
  for (const [id, dead] of node.sections) {
    if (id === node.section || !isGone(node, id)) continue
    const isEnded = dead.claim !== undefined && isCovered(rules, dead.claim, view.deletedIds, view.deletedEpoch)
    const ended = Math.max(dead.tombEpoch, isEnded ? dead.claim!.epoch : 0)
    const isOpen = !within(dead.deletedIds, livingTombs) || (rules.carry && ended > livingEpoch)
    if (rules.tombs && isOpen && homeOf(node) === node.id) {
      step(look, `R9 copy tombs of ${id}`, (node) => {
        const { tombEpoch, deletedIds } = node.own
        const epoch = Math.max(tombEpoch, dead.tombEpoch, view.deletedEpoch)
        write(node, {
          tombstone: [deletedIds | dead.deletedIds | (isEnded ? asEnded(rules, view, dead.claim!.regs) : 0), epoch]
        })
      })
    }
    const mayGo = dead.claim === undefined || isEnded ||
      view.claims.some((held) =>
        held.section !== id && (!rules.union || !isGone(node, held.section)) &&
        supersedes(rules, held, { section: id, claim: dead.claim! })
      )
    if (!mayGo || (rules.tombs && isOpen)) continue
    step(look, `R9 drop ${id}`, (node) => {
      node.sections.delete(id)
      node.buried.set(id, dead.version)
      node.cache = {}
      if (rules.floor) node.floor = Math.max(node.floor, dead.tombEpoch, dead.claim?.epoch ?? 0)
    })
  }
}

// ---- R10

const r10Tomb = (look: Look): void => {
  const { node, rules } = look
  const { tombEpoch, deletedIds } = node.own
  if ((deletedIds === 0 && tombEpoch === 0) || !(rules.keepTombs ? isTombNeedless(look) : true)) return
  step(look, rules.keepTombs ? "R10 drop tombstone" : "R10 expire tombstone", (node, s) => {
    if (rules.floor) node.floor = Math.max(node.floor, tombEpoch)
    write(node, { tombstone: [0, 0] })
    // by then no earlier message is in flight, and no caller waits for a registration that has ended
    if (!rules.frameAge) return
    s.mail = []
    s.ghost = { ...s.ghost, asked: s.ghost.asked.filter(([reg]) => !within(reg, deletedIds)) }
  })
}

const isTombNeedless = (look: Look): boolean => {
  const { node, rules, view } = look
  for (const [id, { claim, deletedIds, version }] of node.sections) {
    const gone = isGone(node, id)
    if (!gone && !seenByAll(look, id, version)) return false
    if (gone && deletedIds !== 0) return false
    if (claim !== undefined && isCovered(rules, claim, view.deletedIds, view.deletedEpoch)) return false
  }
  if (view.claims.some(({ claim }) => claim.epoch <= node.own.tombEpoch)) return false
  if (!rules.buriedByAll) return true
  for (const id of node.buried.keys()) {
    for (const digest of node.digests) {
      // buried before the last of it came is not buried
      if (digest !== undefined && (digest.versions.get(id) ?? -1) > (digest.buried.get(id) ?? -1)) return false
    }
  }
  return true
}
