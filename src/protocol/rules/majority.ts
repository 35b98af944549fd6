/** The rule by which the side with most of the voters continues after a network partition. */
import type { Voter } from "./endedMembers.ts"
import { compareText } from "./ids.ts"

/** A placement's `survives`. */
export type SplitRule = (side: ReadonlySet<string>, all: ReadonlyArray<Voter>) => boolean

/** Returns the member that started first, with ties broken by the lowest id. */
export const oldestOf = (all: ReadonlyArray<Voter>): Voter | undefined =>
  all.toSorted((a, b) => a.boot - b.boot || compareText(a.id, b.id))[0]

const hasMostVotes: SplitRule = (side, all) => {
  const sideSize = all.filter(({ id }) => side.has(id)).length
  if (sideSize * 2 !== all.length) return sideSize * 2 > all.length
  // A restart only makes a member younger. A side that has missed a restart may therefore lose the tie together with
  // the other side, but never wins it together with the other side.
  return side.has(oldestOf(all)!.id)
}

/** The rule of `keepMajority`. It has a mark, by which another copy of this package recognizes it too. */
export const majority: SplitRule = /* @__PURE__ */ Object.assign(hasMostVotes, { isMajority: true })

/** Whether a rule is the majority and nothing else, so that a member without the placement can apply it. */
export const isMajority = (rule: SplitRule): boolean => "isMajority" in rule
