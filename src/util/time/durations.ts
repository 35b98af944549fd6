/** Converts the durations of options that `numericOptions.ts` doesn't check when a node starts. */
import { Duration } from "effect"
import { InvalidInput } from "../../SwormError.ts"
import { orUndefined } from "../orUndefined.ts"

/**
 * Whether a duration, such as one of Luxon or Temporal, is lengthened by units without a fixed length, which Effect
 * ignores. Negative months are harmless, because such a duration has already passed.
 */
export const hasCalendarUnits = (input: unknown): boolean =>
  typeof input === "object" && input !== null &&
  ["years", "quarters", "months"].some((unit) => Reflect.get(input, unit) > 0)

export const CALENDAR_UNITS_ADVICE = "months and years have no fixed length. Give weeks or smaller units"

/** Throws `InvalidInput` if the duration of an option has months or years. */
export const rejectCalendarUnits = (option: string, input: unknown): void => {
  if (hasCalendarUnits(input)) throw new InvalidInput({ what: `option ${option}`, detail: CALENDAR_UNITS_ADVICE })
}

/** Converts an option to milliseconds, or throws `InvalidInput`. It rejects NaN, which `Duration` would treat as 0. */
export const millisOfOption = (option: string, input: Duration.Input): number => {
  rejectCalendarUnits(option, input)
  const millis = Number.isNaN(input) ? undefined : orUndefined(() => Duration.toMillis(input))
  if (millis !== undefined) return millis
  const detail = `"${input}" is not a duration. Give one like "5 seconds" or 5000`
  throw new InvalidInput({ what: `option ${option}`, detail })
}
