/**
 * Rejects unknown and invalid options. Node, Deno and Bun run a program without checking its types, and an ignored
 * option, such as a misspelt `durable` or `middleware`, can lose data or expose it.
 */
import { Effect } from "effect"
import { InvalidInput } from "../../SwormError.ts"
import { rangeMistakes, type Rule } from "./numericOptions.ts"
import { mistakesIn, type OptionShape } from "./optionMistakes.ts"

type NumericRules = Readonly<Record<string, Rule>>

/** Returns an error that lists all of the mistakes, if there are any. */
export const errorForMistakes = (mistakes: ReadonlyArray<string>): InvalidInput | undefined =>
  mistakes.length === 0 ? undefined : new InvalidInput({ what: "options", detail: mistakes.join("; ") })

/** Returns an error if an option is unknown or invalid. `owner` names the function, or the thing that has the options. */
export const optionsError = (
  owner: string,
  shape: OptionShape,
  options: unknown,
  rules?: NumericRules
): InvalidInput | undefined => {
  if (options === undefined) return undefined
  const mistakes = mistakesIn(owner, shape, options)
  return errorForMistakes(rules === undefined ? mistakes : [...mistakes, ...rangeMistakes(owner, options, rules)])
}

/** Returns the options, or throws the error of `optionsError`. Use this function where no typed error is possible. */
export const checkedOptions = <Options>(
  owner: string,
  shape: OptionShape,
  options: Options,
  rules?: NumericRules
): Options => {
  const error = optionsError(owner, shape, options, rules)
  if (error !== undefined) throw error
  return options
}

/** Succeeds with the options, or fails with the error of `optionsError`. */
export const validOptions = <Options>(
  owner: string,
  shape: OptionShape,
  options: Options,
  rules?: NumericRules
): Effect.Effect<Options, InvalidInput> =>
  Effect.suspend(() => optionsError(owner, shape, options, rules) ?? Effect.succeed(options))
