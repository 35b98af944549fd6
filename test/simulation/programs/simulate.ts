/** One seed of `npm run sim -- --programs`: its counts for the table, and the report of a failure. */
import type { Count } from "../tally.ts"
import { generate } from "./generate.ts"
import { traceOf } from "./history.ts"
import { describeViolation, judge, type Judged, type Judgement } from "./judge.ts"
import type { Program } from "./program.ts"
import { shrink, testOf } from "./shrink.ts"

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

const countsOf = ({ applied, violations }: Judgement): ReadonlyArray<Count> =>
  applied.map(({ id }) => {
    const own = violations.filter(({ rule }) => rule === id)
    const excuse = own.every(({ known }) => known !== undefined) ? own[0]?.known : undefined
    return { checker: id, unit: "programs", excuse, units: 1, broken: Math.min(1, own.length) }
  })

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
    "The shortest program found that fails, as a test for test/simulation/programs/regressions.test.ts:",
    testOf(`keeps the rule ${violation.rule}`, shrunk),
    `  => ${describeViolation(violations.find(isSame)!)}`,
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
