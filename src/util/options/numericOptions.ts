/**
 * Checks numeric and duration options when a node starts. They often come from variables, and
 * `Number(process.env.MAX_ROOMS)` is NaN if the variable is not set. Every comparison with NaN is false, so a limit
 * would never apply, or a wait never end.
 */
import { Duration, Effect, Option } from "effect"
import { InvalidInput } from "../../SwormError.ts"
import { logMistakes, warnOfMistake } from "./setupMistakes.ts"

/** The rule that says which values a numeric option accepts. */
export interface Rule {
  /** Describes the accepted values, for error messages. */
  readonly allowed: string
  readonly unit: "" | " ms"
  readonly accepts: (value: number) => boolean
  /**
   * Whether the node must not start with an invalid value, because it would lose states or wait for ever. Otherwise an
   * invalid value gives a warning, and the default applies.
   */
  readonly isFatal: (value: number) => boolean
  /** The strings that the option accepts besides numbers, such as `"existing"`. */
  readonly words?: ReadonlyArray<unknown>
  /** Describes, for the warning, what replaces an invalid value. By default that is the option's default. */
  readonly fallbackText?: string
}

/** The names of the options that can be numbers or durations. */
export type NumericKey<Options> = keyof {
  [Key in keyof Options as [Extract<Options[Key], number>] extends [never] ? never : Key]: true
}

/** A rule for each option that can be a number or a duration. A new option without a rule is therefore a type error. */
export type Rules<Options> = Readonly<Record<NumericKey<Options>, Rule>>

type IsFatal = Rule["isFatal"]
export const never: IsFatal = () => false
export const always: IsFatal = () => true
export const unlessNaN: IsFatal = (value) => !Number.isNaN(value)

/** The rule for a number with a minimum. `Infinity` is accepted. */
export const atLeast = (minimum: number, isFatal: IsFatal = never): Rule => ({
  allowed: `a number of at least ${minimum}`,
  unit: "",
  accepts: (value) => value >= minimum,
  isFatal
})

/** The rule for a duration that may be 0 or infinite. */
export const time = (isFatal: IsFatal = never): Rule => ({
  allowed: 'a time of at least 0, like "5 seconds" or 5000',
  unit: " ms",
  accepts: (value) => value >= 0,
  isFatal
})

/** Runtimes treat a longer timeout as 1 ms. */
const LONGEST_TIMER_MS = 0x7fffffff

/**
 * The rule for an interval or a timeout, which must be above 0. If a runtime timer measures it, `maxMs` also rules out
 * longer durations.
 */
export const interval = (isFatal: IsFatal = never, maxMs: number = Infinity): Rule => ({
  allowed: `a time above 0${maxMs === Infinity ? "" : " and below 25 days"}, like "5 seconds" or 5000`,
  unit: " ms",
  accepts: (value) => value > 0 && value <= maxMs,
  isFatal
})

export const timer = (isFatal: IsFatal = never): Rule => interval(isFatal, LONGEST_TIMER_MS)

/** Converts an option to a number. Numbers bypass `Duration`, which would treat NaN as 0. */
const valueOf = (input: unknown, { unit }: Rule): number =>
  typeof input === "number"
    ? input
    : unit === ""
    ? Number(input)
    : Option.match(Duration.fromInput(input as Duration.Input), { onNone: () => NaN, onSome: Duration.toMillis })

const describeValue = (input: unknown, value: number, { unit }: Rule): string =>
  typeof input === "string" ? JSON.stringify(input) : `${value}${Number.isNaN(value) ? "" : unit}`

interface CheckedOptions<Options> {
  /** The options without their invalid values. */
  readonly options: Options
  readonly warnings: ReadonlyArray<string>
  readonly fatalError: InvalidInput | undefined
}

/**
 * Checks options. For the messages, `owner` names what the options belong to, and `parentPath` the option that contains
 * them.
 */
export const check = <Options extends object>(
  owner: string,
  options: Options,
  rules: Readonly<Record<string, Rule>>,
  parentPath = ""
): CheckedOptions<Options> => {
  const validOptions = { ...options } as Record<string, unknown>
  const warnings: Array<string> = []
  let fatalError: InvalidInput | undefined
  for (const [name, rule] of Object.entries(rules)) {
    const input = validOptions[name]
    if (input === undefined || input === null || rule.words?.includes(input) === true) continue
    const value = valueOf(input, rule)
    if (rule.accepts(value)) continue
    const detail = `${describeValue(input, value, rule)} is not allowed: give ${rule.allowed}`
    const what = `option ${parentPath}${name} of ${owner}`
    if (rule.isFatal(value)) fatalError ??= new InvalidInput({ what, detail })
    else warnings.push(`Invalid ${what}: ${detail}. ${rule.fallbackText ?? "Its default"} counts instead`)
    validOptions[name] = undefined
  }
  return { options: validOptions as Options, warnings, fatalError }
}

/** Checks options and logs the warnings. Fails if an option would lose states, or make the node wait for ever. */
export const usableOptions = <Options extends object>(
  owner: string,
  options: Options,
  rules: Readonly<Record<string, Rule>>
): Effect.Effect<Options, InvalidInput> =>
  // Pending mistakes are logged first, since a misspelt option may be the reason why this layer is about to fail.
  Effect.flatMap(logMistakes, () => {
    const { options: checked, fatalError, warnings } = check(owner, options, rules)
    return fatalError === undefined
      ? Effect.as(Effect.forEach(warnings, warnOfMistake, { discard: true }), checked)
      : Effect.fail(fatalError)
  })
