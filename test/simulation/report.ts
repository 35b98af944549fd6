/** The report about a failing seed: the broken promise, the shortest script, and the command to repeat it. */
import { type Script, shrink, type Step } from "../support/faultScripts.ts"
import { type Plan, type Result, type Shape, simulate } from "./simulate.ts"

/** A plan of any workload. */
export interface Scripted {
  readonly seed: number
  readonly script: Script<unknown>
}

export const kindOf = (violation: string | undefined): string => violation?.split(":")[0] ?? ""

export const lineOf = (step: Step<unknown>): string =>
  `  ${step.atMs} ms  ${
    "fault" in step ? JSON.stringify(step.fault) : `${step.node}: ${JSON.stringify(step.operation)}`
  }`

const withStory = ({ stories }: Result, violation: string): string =>
  [violation, stories?.get(violation) ?? []].flat().join("\n")

/** Reports a failure with the shortest script found that breaks the same promise. `flags` select the plan's shape. */
export const reportOf = async <P extends Scripted>(
  plan: P,
  result: Result,
  run: (plan: P) => Promise<Result>,
  flags: string
): Promise<string> => {
  const kind = kindOf(result.violations[0])
  const ofKind = ({ violations }: Result) => violations.filter((violation) => kindOf(violation) === kind)
  let last = result
  const script = await shrink(plan.script, async (shorter) => {
    const again = await run({ ...plan, script: shorter })
    const fails = ofKind(again).length > 0
    if (fails) last = again
    return fails
  })
  const command = `npm run sim -- --from ${plan.seed} --seeds 1 ${flags}`
  return [
    `FAILED seed ${plan.seed}`,
    ...result.violations.slice(0, 5).map((violation) => `  ${violation}`),
    `the shortest script found that fails, ${script.length} of ${plan.script.length} steps:`,
    ...script.map(lineOf),
    ...ofKind(last).slice(0, 3).map((violation) => `  => ${withStory(last, violation)}`),
    `the whole again:     ${command}`,
    `the shortest, traced: ${command} --trace --only ${script.map((step) => plan.script.indexOf(step)).join()}`,
    ""
  ].join("\n")
}

export const report = (plan: Plan, result: Result, { nodes = 5, steps = 60 }: Shape): Promise<string> =>
  reportOf(plan, result, simulate, `--nodes ${nodes} --steps ${steps}`)

/** Reports a failure without shortening its script: the first violation of each kind. */
export const briefReportOf = (seed: number, result: Result): string => {
  const { violations } = result
  const firsts = violations.filter((one, at) => violations.findIndex((other) => kindOf(other) === kindOf(one)) === at)
  return [`FAILED seed ${seed}`, ...firsts.map((violation) => `  ${withStory(result, violation)}`)].join("\n")
}

/** A failing seed, with the kinds of its violations. */
export interface Failure {
  readonly seed: number
  readonly kinds: ReadonlyArray<string>
}

const LISTED_SEEDS = 12

/** Formats a line for each kind of violation: in how many seeds it occurs, and the first of these. */
export const kindsTableOf = (failures: ReadonlyArray<Failure>): string =>
  [...new Set(failures.flatMap(({ kinds }) => kinds))].sort().map((kind) => {
    const seeds = failures.filter(({ kinds }) => kinds.includes(kind)).map(({ seed }) => seed)
    const more = seeds.length > LISTED_SEEDS ? " …" : ""
    return `${kind.padEnd(13)}  ${`${seeds.length}`.padStart(7)}  seeds: ${
      seeds.slice(0, LISTED_SEEDS).join(" ")
    }${more}`
  }).join("\n")
