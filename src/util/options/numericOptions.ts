/**
 * Finds numeric and duration options that are out of range. They often come from variables, and
 * `Number(process.env.MAX_ROOMS)` is NaN if the variable is not set. Every comparison with NaN is false, so a limit
 * would never apply, or a wait never end.
 */
import { Duration, Option } from "effect"
import { CALENDAR_UNITS_ADVICE, hasCalendarUnits } from "../time/durations.ts"
import { isPlainObject } from "./optionMistakes.ts"

/** The rule that says which values a numeric option accepts. */
export interface Rule {
  /** Describes the accepted values, for error messages. */
  readonly allowed: string
  readonly unit: "" | " ms"
  readonly accepts: (value: number) => boolean
  /** The strings that the option accepts besides numbers, such as `"existing"`. */
  readonly words?: ReadonlyArray<unknown>
}

/** The names of the options that can be numbers or durations. */
export type NumericKey<Options> = keyof {
  [Key in keyof Options as [Extract<Options[Key], number>] extends [never] ? never : Key]: true
}

/** A rule for each option that can be a number or a duration. A new option without a rule is therefore a type error. */
export type Rules<Options> = Readonly<Record<NumericKey<Options>, Rule>>

/** The rule for a number with a minimum. `Infinity` is accepted. */
export const atLeast = (minimum: number): Rule => ({
  allowed: `a number of at least ${minimum}`,
  unit: "",
  accepts: (value) => value >= minimum
})

/** The rule for a duration that may be 0 or infinite. */
export const time = (): Rule => ({
  allowed: 'a time of at least 0, like "5 seconds" or 5000',
  unit: " ms",
  accepts: (value) => value >= 0
})

/** Runtimes treat a longer timeout as 1 ms. */
const LONGEST_TIMER_MS = 0x7fffffff

/**
 * The rule for an interval or a timeout, which must be above 0. If a runtime timer measures it, `maxMs` also rules out
 * longer durations.
 */
export const interval = (maxMs: number = Infinity): Rule => ({
  allowed: `a time above 0${maxMs === Infinity ? "" : " and below 25 days"}, like "5 seconds" or 5000`,
  unit: " ms",
  accepts: (value) => value > 0 && value <= maxMs
})

export const timer = (): Rule => interval(LONGEST_TIMER_MS)

/** `Duration` ignores every other field of an object, so that `{ minuts: 5 }` would be 0. */
const DURATION_FIELD = /^(week|day|hour|minute|(milli|micro|nano)?second)s$/

/** Converts an option to a number. Numbers bypass `Duration`, which would treat NaN as 0. */
const valueOf = (input: unknown, { unit }: Rule): number => {
  if (typeof input === "number") return input
  if (unit === "") return typeof input === "string" && input.trim() !== "" ? Number(input) : NaN
  if (isPlainObject(input) && !Object.keys(input).every((field) => DURATION_FIELD.test(field))) return NaN
  return Option.match(Duration.fromInput(input as Duration.Input), { onNone: () => NaN, onSome: Duration.toMillis })
}

const describeValue = (input: unknown, value: number, { unit }: Rule): string => {
  if (typeof input === "string") return JSON.stringify(input)
  if (!Number.isNaN(value)) return `${value}${unit}`
  return isPlainObject(input) ? `{ ${Object.keys(input).join(", ")} }` : String(input)
}

/**
 * Returns a sentence for each option that breaks its rule. For the sentences, `owner` names what the options belong to,
 * and `parentPath` the option that contains them.
 */
export const rangeMistakes = (
  owner: string,
  options: unknown,
  rules: Readonly<Record<string, Rule>>,
  parentPath = ""
): ReadonlyArray<string> =>
  Object.entries(rules).flatMap(([name, rule]) => {
    const input: unknown = Object(options)[name]
    if (input === undefined || input === null || rule.words?.includes(input) === true) return []
    if (hasCalendarUnits(input)) return `Option ${parentPath}${name} of ${owner} is invalid: ${CALENDAR_UNITS_ADVICE}`
    const value = valueOf(input, rule)
    return rule.accepts(value)
      ? []
      : `Option ${parentPath}${name} of ${owner} can't be ${describeValue(input, value, rule)}. Give ${rule.allowed}`
  })
