/**
 * Checks numeric and duration options when a node starts. They often come from variables, and
 * `Number(process.env.MAX_ROOMS)` is NaN if the variable is not set. Every comparison with NaN is false, so a limit
 * would never apply, or a wait never end.
 */
import { Duration, Effect, Option } from "effect"
import { InvalidInput } from "../SwormError.ts"
import { logMistakes, warnOfMistake } from "./mistakes.ts"

/** Accepted values of an option. */
export interface Rule {
  /** Description for error messages. */
  readonly allowed: string
  readonly unit: "" | " ms"
  readonly accepts: (value: number) => boolean
  /**
   * Whether the node must not start with an invalid value, because it would lose states or wait for ever. Otherwise an
   * invalid value gives a warning, and the default applies.
   */
  readonly refuses: (value: number) => boolean
  /** Accepted words, such as `"existing"`. */
  readonly words?: ReadonlyArray<unknown>
  /** Replacement of an invalid value. Default: the option's default. */
  readonly instead?: string
}

/** The names of the options that can be numbers or durations. */
export type NumericKey<Options> = keyof {
  [Key in keyof Options as [Extract<Options[Key], number>] extends [never] ? never : Key]: true
}

/** A rule for each option that can be a number or a duration: without one for a new option it doesn't compile. */
export type Rules<Options> = Readonly<Record<NumericKey<Options>, Rule>>

type Refuses = Rule["refuses"]
export const never: Refuses = () => false
export const always: Refuses = () => true
export const unlessNaN: Refuses = (value) => !Number.isNaN(value)

/** A number; most may be `Infinity`. */
export const atLeast = (least: number, refuses: Refuses = never): Rule => ({
  allowed: `a number of at least ${least}`,
  unit: "",
  accepts: (value) => value >= least,
  refuses
})

/** A duration that may be 0 or endless. */
export const time = (refuses: Refuses = never): Rule => ({
  allowed: 'a time of at least 0, like "5 seconds" or 5000',
  unit: " ms",
  accepts: (value) => value >= 0,
  refuses
})

/** Runtimes treat a longer timeout as 1 ms. */
const LONGEST_TIMER_MS = 0x7fffffff

/** An interval or a timeout: not 0, and not endless if a timer of the runtime measures it. */
export const interval = (refuses: Refuses = never, mostMs: number = Infinity): Rule => ({
  allowed: `a time above 0${mostMs === Infinity ? "" : " and below 25 days"}, like "5 seconds" or 5000`,
  unit: " ms",
  accepts: (value) => value > 0 && value <= mostMs,
  refuses
})

export const timer = (refuses: Refuses = never): Rule => interval(refuses, LONGEST_TIMER_MS)

/** `Duration` treats NaN as 0. */
const valueOf = (given: unknown, { unit }: Rule): number =>
  typeof given === "number"
    ? given
    : unit === ""
    ? Number(given)
    : Option.match(Duration.fromInput(given as Duration.Input), { onNone: () => NaN, onSome: Duration.toMillis })

const shown = (given: unknown, value: number, { unit }: Rule): string =>
  typeof given === "string" ? JSON.stringify(given) : `${value}${Number.isNaN(value) ? "" : unit}`

interface Checked<Options> {
  /** The options without invalid ones. */
  readonly options: Options
  readonly warnings: ReadonlyArray<string>
  readonly refused: InvalidInput | undefined
}

/** Checks options. `of` is their owner, for messages; `under` is the option that contains them. */
export const check = <Options extends object>(
  of: string,
  options: Options,
  rules: Readonly<Record<string, Rule>>,
  under = ""
): Checked<Options> => {
  const usable = { ...options } as Record<string, unknown>
  const warnings: Array<string> = []
  let refused: InvalidInput | undefined
  for (const [name, rule] of Object.entries(rules)) {
    const given = usable[name]
    if (given === undefined || given === null || rule.words?.includes(given) === true) continue
    const value = valueOf(given, rule)
    if (rule.accepts(value)) continue
    const detail = `${shown(given, value, rule)} is not allowed: give ${rule.allowed}`
    const what = `option ${under}${name} of ${of}`
    if (rule.refuses(value)) refused ??= new InvalidInput({ what, detail })
    else warnings.push(`Invalid ${what}: ${detail}. ${rule.instead ?? "Its default"} counts instead`)
    usable[name] = undefined
  }
  return { options: usable as Options, warnings, refused }
}

/** Checks options and logs the warnings. Fails if an option would lose states, or make the node wait for ever. */
export const usable = <Options extends object>(
  of: string,
  options: Options,
  rules: Readonly<Record<string, Rule>>
): Effect.Effect<Options, InvalidInput> =>
  // a misspelt option may be why this layer is about to fail
  Effect.flatMap(logMistakes, () => {
    const { options: checked, refused, warnings } = check(of, options, rules)
    return refused === undefined
      ? Effect.as(Effect.forEach(warnings, warnOfMistake, { discard: true }), checked)
      : Effect.fail(refused)
  })
