/** Converts the durations of options that `numericOptions.ts` doesn't check when a node starts. */
import { Duration } from "effect"

/**
 * Converts an option to milliseconds, or throws an error that names the option. The error is no `InvalidInput`, because
 * some callers would turn that class from a defect into a failure.
 */
export const millisOfOption = (option: string, input: Duration.Input): number => {
  try {
    return Duration.toMillis(input)
  } catch {
    throw new Error(`Invalid option ${option}: "${input}" is not a duration. Give one like "5 seconds" or 5000`)
  }
}
