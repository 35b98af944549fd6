/** Reads the arguments of `npm run mutate`. */
import { parseArgs } from "node:util"

export const HELP = `Usage: npm run mutate -- [PATH …] [OPTION …]

Plants small bugs (mutants) in a copy of the project, and shows those that no related quick test notices.
Without a PATH, it mutates the lines of src and adapters that differ from a commit, including uncommitted changes.
A PATH is a file, a folder, FILE:LINE or FILE:FROM-TO. To continue after an interruption, repeat the command.

  --since COMMIT  the commit to compare with (default: HEAD); with a PATH, only its changed lines are mutated
  --sample N      judges only N mutants, drawn at random
  --seed N        the seed of the sample (default: 1)
  --seconds N     the time that the related tests of one mutant may take (default: 4)
  --thorough      also judges the survivors by every quick test that can reach them
  --jobs N        the number of cores to use (default: all, but at most 4)
  --list          prints the mutants, and runs no test
  --fresh         ignores the verdicts of earlier runs
  --remap         records again which code each test file executes

SWORM_MUTATE_CACHE is the folder for Stryker, the records and the verdicts (default: .reports/mutate).
Several checkouts can share it. The exit code is 1 if a mutant survives, and 2 after an error.`

/** A failure that its message explains, so that it needs no stack trace. */
export class MutateError extends Error {}

/** A range of lines in a file, or in all files of a folder. Lines count from 1, and `to` is included. */
export interface Target {
  readonly path: string
  readonly from: number
  readonly to: number
}

export interface Options {
  readonly targets: ReadonlyArray<Target>
  readonly since: string | undefined
  readonly sample: number | undefined
  readonly seed: number
  readonly seconds: number
  readonly jobs: number | undefined
  readonly thorough: boolean
  readonly list: boolean
  readonly fresh: boolean
  readonly remap: boolean
  readonly help: boolean
}

const targetOf = (text: string): Target => {
  const [, path = "", from, to = from] = /^(.*?)(?::(\d+)(?:-(\d+))?)?$/s.exec(text)!
  const target = { path, from: Number(from ?? 1), to: Number(to ?? Infinity) }
  if (target.from >= 1 && target.from <= target.to) return target
  throw new MutateError(`"${text}" has an invalid range: write FILE:FROM-TO, with 1 <= FROM <= TO`)
}

const integerOf = (name: string, text: string | undefined, min: number): number | undefined => {
  if (text === undefined) return undefined
  if (/^\d+$/.test(text) && Number(text) >= min) return Number(text)
  throw new MutateError(`--${name} takes a whole number of at least ${min}, not "${text}"`)
}

const parse = (args: ReadonlyArray<string>) => {
  const [value, flag] = [{ type: "string" }, { type: "boolean", default: false }] as const
  const values = { since: value, sample: value, seed: value, seconds: value, jobs: value }
  const flags = { thorough: flag, list: flag, fresh: flag, remap: flag, help: { ...flag, short: "h" } }
  try {
    return parseArgs({ args: [...args], allowPositionals: true, options: { ...values, ...flags } })
  } catch (error) {
    throw new MutateError(`${(error as Error).message.split(/\.\s/)[0]}. The option --help lists the options.`)
  }
}

export const optionsOf = (args: ReadonlyArray<string>): Options => {
  const { positionals, values } = parse(args)
  return {
    ...values,
    targets: positionals.map(targetOf),
    since: values.since,
    sample: integerOf("sample", values.sample, 1),
    seed: integerOf("seed", values.seed, 0) ?? 1,
    seconds: integerOf("seconds", values.seconds, 1) ?? 4,
    jobs: integerOf("jobs", values.jobs, 1)
  }
}
