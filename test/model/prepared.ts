/** The end of a move (R6): a prepared copy serves or closes, and the source drops the state that it has kept. */
import { bestLive, type Held, regsOf, supersedes } from "./claims.ts"
import { dropKept, end, giveBack, rewrite, setCopy } from "./copies.ts"
import { isTopGone, type Look, release, renew, step } from "./look.ts"
import { type Claim, epochOfClaim, isGone, sectionOfClaim } from "./state.ts"

// ---- the target

const sourceOf = ({ node, view }: Look): Claim | undefined =>
  view.claims.find(({ section }) => section === node.copy!.from)?.claim

/**
 * Returns the claim above this one: that of the source, or, if the source lives without a claim, that of the present
 * holder.
 */
const aboveMine = (look: Look): Claim | undefined => {
  const { node, rules, view } = look
  const mine: Held = { section: node.section, claim: node.own.claim! }
  const source = sourceOf(look)
  if (source !== undefined) return source.epoch > mine.claim.epoch ? source : undefined
  if (isGone(node, node.copy!.from)) return undefined
  const best = bestLive(node, view)
  return best !== undefined && supersedes(rules, best, mine) ? best.claim : undefined
}

/**
 * Whether the source has withdrawn the offer by resuming above it. A source that started afresh has not: this copy has
 * the real state.
 */
const isWithdrawn = (look: Look): boolean => {
  if (isTakenIn(look)) return true
  const above = aboveMine(look)
  const { life } = look.node.own.claim!
  return above !== undefined && above.successor !== look.node.section && (!look.rules.sameLife || above.life <= life)
}

/** Whether a copy has continued from the state that the source kept, of this offer or of a later one. */
const isTakenIn = ({ node, view }: Look): boolean =>
  view.claims.some(({ claim: { merged, mode }, section }) =>
    mode === "live" && !isGone(node, section) &&
    merged.some((id) => sectionOfClaim(id) === node.copy!.from && epochOfClaim(id) >= node.own.claim!.epoch)
  )

/** Whether the source has released the name to this node. A missing claim is no proof. */
const hasLetGo = (look: Look): boolean => {
  const { node, rules } = look
  if (isGone(node, node.copy!.from)) return true
  const source = sourceOf(look)
  if (source?.mode === "released" && (source.successor === 0 || source.successor === node.section)) return true
  const above = aboveMine(look)
  return rules.sameLife && above?.mode === "live" && above.life > node.own.claim!.life
}

export const r6Prepared = (look: Look): void => {
  const { node, rules, top, view } = look
  const { claims, highest } = view
  const mine = node.own.claim!
  if (isWithdrawn(look)) {
    if (!isGone(node, node.copy!.from)) {
      if (rules.withdrawn) step(look, "R6 withdrawn", (node, s) => release(s, node, 0, giveBack))
      return
    }
    // the state is older than the one that was lost with the source, but better than none
    if (isTopGone(look) && isBestLeft(look) && rules.goLive) {
      step(look, "R6 serve what was taken back", (node, s) => {
        const life = ++s.stamp
        renew(node, highest + 1, regsOf(claims))
        rewrite(node, { life })
        setCopy(node, { life, root: life })
      })
      return
    }
    if (top!.claim.mode === "live" && !isGone(node, top!.section)) {
      step(look, "R6 withdrawn", (node, s) => {
        end(s, node.id)
        rewrite(node, { mode: "released", successor: 0 })
      })
    }
    return
  }
  if (!rules.goLive || !hasLetGo(look)) return
  if (top!.section === node.section || (top!.claim.mode === "live" && !isGone(node, top!.section))) {
    step(look, "R6 go live", (node) => renew(node, mine.epoch, mine.regs))
  } else if (!isTopGone(look) || isBestLeft(look)) {
    step(look, "R6 go live above", (node) => renew(node, highest + 1, regsOf(claims)))
  }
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
