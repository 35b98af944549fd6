/** Converts the durations of options that `numericOptions.ts` doesn't check when a node starts. */
import { Duration } from "effect"
import { InvalidInput } from "../../SwormError.ts"
import { orUndefined } from "../orUndefined.ts"

/** Converts an option to milliseconds, or throws `InvalidInput`. It rejects NaN, which `Duration` would treat as 0. */
export const millisOfOption = (option: string, input: Duration.Input): number => {
  const millis = Number.isNaN(input) ? undefined : orUndefined(() => Duration.toMillis(input))
  if (millis !== undefined) return millis
  const detail = `"${input}" is not a duration. Give one like "5 seconds" or 5000`
  throw new InvalidInput({ what: `option ${option}`, detail })
}
