/** The end of a move (R6): a prepared copy serves or closes, and the source drops the state that it has kept. */
import { bestLive, type Held, regsOf, supersedes } from "./claims.ts"
import { dropKept, end, giveBack, rewrite, setCopy, stampOf, start } from "./copies.ts"
import { isTopGone, keeperOf, type Look, release, renew, step } from "./look.ts"
import { type Claim, epochOfClaim, isGone, sectionOfClaim } from "./state.ts"

// ---- the target

const sourceOf = ({ node, view }: Look): Claim | undefined =>
  view.claims.find(({ section }) => section === node.copy!.from)?.claim

/**
 * Whether the source has withdrawn the offer by resuming above it. A source that started afresh has not: this copy has
 * the real state.
 */
const isWithdrawn = (look: Look): boolean => {
  if (isTakenIn(look)) return true
  const { node, rules } = look
  const source = sourceOf(look)
  const { epoch, life } = node.own.claim!
  return source !== undefined && source.epoch > epoch && source.successor !== node.section &&
    (!rules.sameLife || source.life <= life)
}

/** Whether a copy has continued from the state that the source kept, of this offer or of a later one. */
const isTakenIn = ({ node, view }: Look): boolean =>
  view.claims.some(({ claim: { merged, mode }, section }) =>
    mode === "live" && !isGone(node, section) &&
    merged.some((id) => sectionOfClaim(id) === node.copy!.from && epochOfClaim(id) >= node.own.claim!.epoch)
  )

/** A prepared copy serves if its source has released the name to it. If the source is lost first, this node takes over. */
export const r6Prepared = (look: Look): void => {
  const { node, rules, top, view: { claims, highest } } = look
  const source = sourceOf(look)
  const isSourceGone = isGone(node, node.copy!.from)
  if (isWithdrawn(look) && !isSourceGone) return closeAsWithdrawn(look)
  if (isTopGone(look) && !isBestLeft(look)) return
  const servesElsewhere = !isTopGone(look) && top!.claim.mode === "live"
  if (!isWithdrawn(look) && source?.mode === "released" && source.successor === node.section) {
    if (top!.section === node.section || servesElsewhere) return goLive(look)
    if (rules.goLive) step(look, "R6 go live above", (node) => renew(node, highest + 1, regsOf(claims)))
    return
  }
  if (servesElsewhere && isWithdrawn(look)) {
    return step(look, "R6 withdrawn", (node, s) => {
      end(s, node.id)
      rewrite(node, { mode: "released", successor: 0 })
    })
  }
  const isAbandoned = isSourceGone || (source?.mode === "released" && source.successor === 0)
  if (servesElsewhere) return besideLiveCopy(look, top!, isAbandoned)
  if (!isAbandoned) return
  const living = claims.filter(({ claim, section }) => claim.mode !== "released" && !isGone(node, section))
  const live = living.filter(({ claim }) => claim.mode === "live")
  // A single live copy raises its own claim, but two of them wait for this one.
  if (live.length > 1) return besideLiveCopy(look, live[0]!, true)
  const hasPrecedence = ({ section }: Held): boolean =>
    section !== node.section && (section === top!.section || section === source?.successor)
  if (live.length === 0 && !living.some(hasPrecedence)) takeOver(look)
}

const closeAsWithdrawn = (look: Look): void => {
  if (look.rules.withdrawn) step(look, "R6 withdrawn", (node, s) => release(s, node, 0, giveBack))
}

const goLive = (look: Look): void => {
  const { epoch, regs } = look.node.own.claim!
  if (look.rules.goLive) step(look, "R6 go live", (node) => renew(node, epoch, regs))
}

/** The prepared copy closes if the live copy descends from its state. Otherwise it serves, so that the two are merged. */
const besideLiveCopy = (look: Look, live: Held, isAbandoned: boolean): void => {
  const { node, rules } = look
  const mine = node.own.claim!
  const source = sourceOf(look)
  const isSuperseded = supersedes(rules, live, { section: node.section, claim: mine })
  if (isAbandoned) return isSuperseded && live.claim.life === mine.life ? closeAsWithdrawn(look) : goLive(look)
  // The source's release may still be in flight, unless the source has started the process again.
  if (source !== undefined) return source.mode === "live" && source.epoch > mine.epoch ? goLive(look) : undefined
  if (isSuperseded) return rules.sameLife && live.claim.life > mine.life ? goLive(look) : closeAsWithdrawn(look)
}

/** The prepared state competes with the states that sources have kept, since the model has no snapshots. */
const takeOver = (look: Look): void => {
  const { rules, view: { claims, highest } } = look
  if (!rules.goLive) return
  const isOutdated = isWithdrawn(look)
  step(look, "R6 take over", (node, s) => {
    const mine = node.own.claim!
    const keeper = keeperOf(s, node, claims)
    if (keeper !== undefined && keeper.kept!.epoch > mine.epoch && keeper.kept!.life <= mine.life) {
      end(s, node.id)
      return start(s, node.id, { epoch: highest + 1, start: mine.start, regs: regsOf(claims) }, keeper)
    }
    renew(node, highest + 1, regsOf(claims))
    if (!isOutdated) return
    // The state is older than the one that was lost with the source, so it begins a new lineage.
    const life = stampOf(s)
    rewrite(node, { life })
    setCopy(node, { life, root: life })
  })
}

/** Whether no copy serves, and this prepared one is the top one. */
const isBestLeft = ({ node, view }: Look): boolean =>
  bestLive(node, view) === undefined &&
  view.claims.find(({ claim, section }) => claim.mode === "prepared" && !isGone(node, section))?.section ===
    node.section

// ---- the source

/** The process serves again, or has ended. */
export const r6Kept = (look: Look): void => {
  const { node, view: { deletedEpoch }, top } = look
  const { epoch } = node.kept!
  const hasEnded = top === undefined || deletedEpoch >= epoch
  const isThere = !hasEnded && top.claim.mode === "live" && top.claim.epoch >= epoch && !isGone(node, top.section)
  if (isThere || hasEnded) step(look, "R6 keep no more", (node, s) => dropKept(s, node.id))
}
