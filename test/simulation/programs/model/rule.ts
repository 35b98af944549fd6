/**
 * A rule of the model checks one promise against a history, and an allowance is an exception to a rule. A new exception needs a limit
 * in a docstring, or an entry in `knownFailures.ts`, and never a sentence in a guide.
 */
import type { Run, Step } from "../history.ts"
import type { OperationKind } from "../program.ts"
import type { Facts } from "./facts.ts"

export interface Finding {
  /** The step or run that breaks the rule, if there is one. */
  readonly at?: Step | Run | undefined
  readonly text: string
}

export interface Allowance<At> {
  readonly id: string
  /** The exception, as a sentence that names its cause. */
  readonly says: string
  /** Whether the history has the cause of the exception, for this process and at this time. A warning of Sworm is no cause. */
  applies(at: At, facts: Facts): boolean
}

export interface Rule {
  readonly id: string
  /** The promise, as a sentence. The report of a failing seed prints it. */
  readonly says: string
  /**
   * The histories that the rule judges. `"stored turns"`: those of the recommended setup. `"intact database"`: those of all setups.
   * `"always"`: also those in which the database has lost confirmed writes.
   */
  readonly needs: "stored turns" | "intact database" | "always"
  readonly check: (facts: Facts) => Iterable<Finding>
  /** The exceptions, which get the step or run of a finding. */
  readonly unless?: ReadonlyArray<Allowance<Step> | Allowance<Run>>
}

export interface Violation extends Finding {
  readonly rule: string
}

/** Checks each step of these kinds by itself. `check` returns the problem. */
export const each = (
  kinds: ReadonlyArray<OperationKind>,
  check: (step: Step, facts: Facts) => string | false | undefined
): Rule["check"] =>
(facts) =>
  facts.steps(...kinds).flatMap((at) => {
    const text = check(at, facts)
    return text ? [{ at, text }] : []
  })

export const anyApplies = <At>(allowances: ReadonlyArray<Allowance<At>>, at: At, facts: Facts): boolean =>
  allowances.some((allowance) => allowance.applies(at, facts))
