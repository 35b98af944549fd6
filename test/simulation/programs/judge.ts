/** Runs a program, and applies all rules of the model to its history. */
import { describeSpan, type History } from "./history.ts"
import { knownFailures } from "./knownFailures.ts"
import { callRules } from "./model/calls.ts"
import { dataRules } from "./model/data.ts"
import { deletionRules } from "./model/deletions.ts"
import { Facts } from "./model/facts.ts"
import { instanceRules } from "./model/instances.ts"
import { livenessRules } from "./model/liveness.ts"
import { nameRules } from "./model/names.ts"
import type { Rule, Violation } from "./model/rule.ts"
import { timerRules } from "./model/timers.ts"
import { play } from "./play.ts"
import { type Program, storesEachTurn } from "./program.ts"

export const rules: ReadonlyArray<Rule> = [
  ...dataRules,
  ...timerRules,
  ...nameRules,
  ...deletionRules,
  ...instanceRules,
  ...callRules,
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
}

const rulesFor = (facts: Facts): ReadonlyArray<Rule> => {
  // Without the final states, a rule of liveness is broken, and the others have no evidence.
  if (facts.finalStates.size < facts.program.names.length) return livenessRules
  if (facts.hasHad(["lostWrites"])) return rules.filter(({ needs }) => needs === "always")
  return rules.filter(({ needs }) => needs !== "stored turns" || storesEachTurn(facts.program))
}

export const judgeHistory = (history: History): Judgement => {
  const facts = new Facts(history)
  const applied = rulesFor(facts)
  const violations = applied.flatMap(({ check, id: rule }) =>
    Array.from(check(facts), (finding) => {
      const known = knownFailures.find((one) => one.rules.includes(rule) && one.matches(finding, facts))
      return { ...finding, rule, known: known?.id }
    })
  )
  return { history, applied, violations }
}

export const judge = async (program: Program): Promise<Judgement> => judgeHistory(await play(program))

export const describeViolation = ({ at, rule, text }: Violation): string =>
  `${rule}: ${text}${at ? ` (${describeSpan(at)})` : ""}`

/** All violations of a program, known failures included. */
export const violationsOf = async (program: Program): Promise<ReadonlyArray<string>> =>
  (await judge(program)).violations.map(describeViolation)
