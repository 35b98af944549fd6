/** The view of a node that rules get, and the type of their decisions. */
import type { Held, NameView } from "./claims.ts"
import { rewrite, setCopy, write } from "./copies.ts"
import { edit, isGone, linked, makeClaim, type Node, nodeOf, type SectionId, type State } from "./state.ts"
import type { Rules } from "./switches.ts"

export interface Step {
  readonly label: string
  readonly run: (s: State) => void
}

/** A node, as the rules look at it. */
export interface Look {
  readonly s: State
  readonly rules: Rules
  readonly node: Node
  readonly view: NameView
  readonly top: Held | undefined
  readonly out: Array<Step>
}

export const step = ({ node, out }: Look, label: string, run: (node: Node, s: State) => void): void => {
  const { id } = node
  out.push({ label: `${label} ${id}`, run: (s) => run(edit(s, id), s) })
}

/**
 * Whether the holder of the top claim is gone. A released one waits for its successor, unless it has none or that one
 * is gone.
 */
export const isTopGone = ({ node, top }: Look): boolean => {
  const { claim: { mode, successor }, section } = top!
  if (mode !== "released") return isGone(node, section)
  return successor === 0 || isGone(node, successor) || (successor === node.section && node.own.claim === undefined)
}

/** Serves from now on, under this epoch. */
export const renew = (node: Node, epoch: number, regs: number): void => {
  rewrite(node, { epoch, regs, mode: "live" })
  setCopy(node, { status: "live", move: undefined })
}

/** Releases the claim. It stays until every node has the one that supersedes it. */
export const release = (s: State, node: Node, successor: SectionId, give: (s: State, id: number) => void): void => {
  const released = s.world.rules.released ? makeClaim({ ...node.own.claim!, mode: "released", successor }) : undefined
  give(s, node.id)
  write(edit(s, node.id), { claim: released })
}

/** Returns the node with the latest kept state, of those that have released the name and can be reached. */
export const keeperOf = (s: State, node: Node, claims: ReadonlyArray<Held>): Node | undefined => {
  let latest: Node | undefined
  for (const { claim, section } of claims) {
    const stateHolder = s.nodes[nodeOf(section)]!
    const canBeAsked = stateHolder === node || (!isGone(node, section) && linked(s, node.id, stateHolder.id))
    if (claim.mode !== "released" || !canBeAsked || stateHolder.kept === undefined) continue
    if (stateHolder.kept.epoch > (latest?.kept?.epoch ?? 0)) latest = stateHolder
  }
  return latest
}
