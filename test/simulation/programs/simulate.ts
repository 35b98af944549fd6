/** One seed of `npm run sim -- --programs`: its counts for the table, and the report of a failure. */
import { STOP_PLANS } from "../../../src/process/lifecycle/status.ts"
import type { Count } from "../tally.ts"
import { generate } from "./generate.ts"
import { traceOf } from "./history.ts"
import { describeViolation, judge, type Judged, type Judgement, rules } from "./judge.ts"
import { FAULTS, type Program } from "./program.ts"
import { lineOf, shrink } from "./shrink.ts"

export interface ProgramFlags {
  /** Counts only the violations of this rule, or those of this known failure. */
  readonly kind?: string | undefined
  /** Doesn't shrink a failure. */
  readonly brief?: boolean
  /** Adds the history to the report; for a failure, that of the shrunk program. */
  readonly trace?: boolean
}

export interface SeedOutcome {
  readonly counts: ReadonlyArray<Count>
  /** The kinds of the violations. A seed passes if it has none. */
  readonly kinds: ReadonlyArray<string>
  readonly report: ReadonlyArray<string>
}

const kindOf = ({ known, rule }: Judged): string => known ?? rule

/** The rows of `STOP_PLANS` and the kinds of fault, as the table of the command names them. */
export const SITUATIONS: ReadonlyArray<string> = [
  ...Object.keys(STOP_PLANS).map((cause) => `stop: ${cause}`),
  ...FAULTS.map((kind) => `fault: ${kind}`)
]

/** A series of this many seeds has to reach every situation. */
export const FULL_SERIES = 2000

const countsOf = ({ applied, excused, history, violations }: Judgement): ReadonlyArray<Count> => {
  const one = (checker: string, excuse?: string, broken = 0): Count => ({
    checker,
    unit: "programs",
    excuse,
    units: 1,
    broken
  })
  const judged = applied.flatMap(({ id }) => {
    const excuses = new Set([
      ...excused.flatMap(({ allowance, rule }) => rule === id ? allowance : []),
      ...violations.flatMap(({ known, rule }) => rule === id && known !== undefined ? `known failure ${known}` : [])
    ])
    return [one(id), ...Array.from(excuses, (excuse) => one(id, excuse, 1))]
  })
  const reached = new Set([
    ...Array.from(history.stopCauses, (cause) => `stop: ${cause}`),
    ...history.faults.map(({ kind }) => `fault: ${kind}`)
  ])
  return [...judged, ...Array.from(reached, (situation) => one(situation))]
}

const reportShrunk = async (
  program: Program,
  violation: Judged,
  { trace }: ProgramFlags
): Promise<ReadonlyArray<string>> => {
  const isSame = ({ at, known, rule }: Judged): boolean =>
    rule === violation.rule && known === violation.known && at?.error === violation.at?.error
  const shrunk = await shrink(program, async (candidate) => (await judge(candidate)).violations.some(isSame))
  const { history, violations } = await judge(shrunk)
  return [
    "The shortest program found that fails, as a line to add to test/simulation/programs/shrunkPrograms.ts:",
    lineOf(`keeps the rule ${violation.rule}`, shrunk),
    `  => ${describeViolation(violations.find(isSame)!)}`,
    `The broken rule says: ${rules.find(({ id }) => id === violation.rule)!.says}`,
    ...trace
      ? traceOf(history)
      : [`Its history: npm run sim -- --programs --from ${program.seed} --seeds 1 --kind ${kindOf(violation)} --trace`]
  ]
}

export const simulateProgram = async (seed: number, flags: ProgramFlags = {}): Promise<SeedOutcome> => {
  const program = generate(seed)
  const judgement = await judge(program)
  const failures = judgement.violations.filter((one) =>
    flags.kind === undefined ? one.known === undefined : kindOf(one) === flags.kind
  )
  const [first] = failures
  const summary = first === undefined
    ? []
    : [`FAILED seed ${seed}`, ...failures.slice(0, 5).map((one) => `  ${describeViolation(one)}`)]
  const trace = flags.trace ? traceOf(judgement.history) : []
  const details = first === undefined || flags.brief ? trace : await reportShrunk(program, first, flags)
  return { counts: countsOf(judgement), kinds: [...new Set(failures.map(kindOf))], report: [...summary, ...details] }
}
