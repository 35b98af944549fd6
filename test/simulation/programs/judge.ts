/**
 * This module runs a program, and applies all rules of the model to its history.
 *
 * In a stored turn, each change also appends its number to the memo (docs/internals/storage.md#the-memo), which must
 * then agree with the state.
 */
import { describeSpan, type History } from "./history.ts"
import { knownFailures } from "./knownFailures.ts"
import { callRules } from "./model/calls.ts"
import { dataRules } from "./model/data.ts"
import { deletionRules } from "./model/deletions.ts"
import { errorRules } from "./model/errors.ts"
import { Facts } from "./model/facts.ts"
import { groupRules } from "./model/groups.ts"
import { instanceRules } from "./model/instances.ts"
import { lifetimeRules } from "./model/lifetimes.ts"
import { linkRules } from "./model/links.ts"
import { livenessRules } from "./model/liveness.ts"
import { memoRules } from "./model/memos.ts"
import { nameRules } from "./model/names.ts"
import type { Allowance, Rule, Violation } from "./model/rule.ts"
import { stateRules } from "./model/states.ts"
import { timerRules } from "./model/timers.ts"
import { waitRules } from "./model/waits.ts"
import { play } from "./play.ts"
import { type Program } from "./program.ts"

export const rules: ReadonlyArray<Rule> = [
  ...dataRules,
  ...stateRules,
  ...memoRules,
  ...timerRules,
  ...nameRules,
  ...groupRules,
  ...linkRules,
  ...deletionRules,
  ...instanceRules,
  ...lifetimeRules,
  ...callRules,
  ...errorRules,
  ...waitRules,
  ...livenessRules
]

export interface Judged extends Violation {
  /** The id of the known failure that explains it. */
  readonly known: string | undefined
}

export interface Judgement {
  readonly history: History
  readonly applied: ReadonlyArray<Rule>
  readonly violations: ReadonlyArray<Judged>
  /** The findings that an allowance has excused, with the id of the first such allowance. */
  readonly excused: ReadonlyArray<Violation & { readonly allowance: string }>
}

const rulesFor = (facts: Facts): ReadonlyArray<Rule> => {
  // Without the final states, a rule of liveness is broken, and the others have no evidence.
  if (facts.finalStates.size < facts.program.names.length) return livenessRules
  if (facts.hasHad(["lostWrites"])) return rules.filter(({ needs }) => needs === "always")
  return rules.filter(({ needs }) => needs !== "stored turns" || facts.program.durable)
}

export const judgeHistory = (history: History): Judgement => {
  const facts = new Facts(history)
  const applied = rulesFor(facts)
  const violations: Array<Judged> = []
  const excused: Array<Judgement["excused"][number]> = []
  for (const { check, id: rule, unless = [] } of applied) {
    for (const finding of check(facts)) {
      const allowance = unless.find((one: Allowance<unknown>) => one.applies(finding.at, facts))?.id
      if (allowance !== undefined) excused.push({ ...finding, rule, allowance })
      else {
        const known = knownFailures.find((one) => one.rules.includes(rule) && one.matches(finding, facts))
        violations.push({ ...finding, rule, known: known?.id })
      }
    }
  }
  return { history, applied, violations, excused }
}

export const judge = async (program: Program): Promise<Judgement> => judgeHistory(await play(program))

export const describeViolation = ({ at, rule, text }: Violation): string =>
  `${rule}: ${text}${at ? ` (${describeSpan(at)})` : ""}`

/** All violations of a program, known failures included. */
export const violationsOf = async (program: Program): Promise<ReadonlyArray<string>> =>
  (await judge(program)).violations.map(describeViolation)
