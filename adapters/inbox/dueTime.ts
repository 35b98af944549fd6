/** Converts the option `at` of a message to ms since 1970. */
import { DateTime, Option } from "effect"

/** An object with a year. It is either plain parts, or a date of another library, whose parts are in its own time zone. */
interface DateWithParts {
  readonly year: unknown
  /** A `ZonedDateTime` of `@internationalized/date` has this method instead of `valueOf`. */
  readonly toAbsoluteString?: () => string
}

const millisOfInput = (at: DateTime.DateTime.Input): number =>
  Option.getOrUndefined(DateTime.make(at))?.epochMilliseconds ?? NaN

/** Returns the instant that a date itself reports, as those of Luxon do. Plain parts have none. */
const ownMillisOf = (date: DateWithParts): number | undefined => {
  try {
    const value = date.toAbsoluteString === undefined ? date.valueOf() : Date.parse(date.toAbsoluteString())
    if (typeof value !== "number") return undefined
    // A number that contradicts the year isn't in ms since 1970, but in seconds, or a sort key such as 20300101.
    return Math.abs(new Date(value).getUTCFullYear() - Number(date.year)) > 1 ? undefined : value
  } catch {
    // The plain dates of Temporal throw, because they have no instant.
    return undefined
  }
}

/** Returns NaN if the value is not a time. */
export const epochMillisOf = (at: DateTime.DateTime.Input): number => {
  if (typeof at !== "object" || at === null || at instanceof Date || "epochMilliseconds" in at) return millisOfInput(at)
  // `DateTime` reads a duration, `{ days: 1 }` or `{ hour: 9 }` as a date in 1970, which would be due immediately.
  if (!("year" in at)) return NaN
  return millisOfInput(ownMillisOf(at as DateWithParts) ?? at)
}
