/**
 * Mistakes in the setup of this program. Each is logged once, and `sworm doctor` shows it for as long as the program has a
 * node. Many are found before there is a logger, as by `Process.make`: those wait for the first node.
 */
import { Effect, type Scope } from "effect"
import { InvalidInput } from "../SwormError.ts"
import { logWarning } from "./log.ts"
import { mistakesIn, type OptionShape } from "./optionMistakes.ts"

const MAX_MISTAKES = 100

const mistakes = new Set<string>()
const unlogged: Array<string> = []
let nodes = 0
/** Runs an effect with the logger of the latest node. */
let run: ((effect: Effect.Effect<void>) => unknown) | undefined

export const currentMistakes = (): ReadonlyArray<string> => [...mistakes]

/** Logs the mistakes that have waited for a logger. */
export const logMistakes: Effect.Effect<void> = Effect.suspend(() =>
  Effect.forEach(unlogged.splice(0), (text) => logWarning(text), { discard: true })
)

/** Returns whether the mistake is new. */
const remember = (text: string): boolean => {
  if (mistakes.has(text) || mistakes.size >= MAX_MISTAKES) return false
  mistakes.add(text)
  return true
}

export const reportMistake = (text: string): void => {
  if (!remember(text)) return
  unlogged.push(text)
  run?.(logMistakes)
}

/** Like `reportMistake`, for a node that has a logger. */
export const warnOfMistake = (text: string): Effect.Effect<void> =>
  Effect.suspend(() => {
    remember(text)
    return logWarning(text)
  })

/** Reports the mistakes in the options of a function, and returns the options. */
export const reportOptions = <Options>(of: string, shape: OptionShape, options: Options): Options => {
  if (options !== undefined) mistakesIn(of, shape, options).forEach(reportMistake)
  return options
}

/** The error for mistakes where no released program can have them. */
export const refusalOf = (found: ReadonlyArray<string>): InvalidInput | undefined =>
  found.length === 0 ? undefined : new InvalidInput({ what: "options", detail: found.join("; ") })

/** Logs mistakes until the scope of a node closes. */
export const watchMistakes: Effect.Effect<void, never, Scope.Scope> = Effect.gen(function* () {
  run = Effect.runForkWith(yield* Effect.context<never>())
  nodes++
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      if (--nodes > 0) return
      run = undefined
      mistakes.clear()
    })
  )
  yield* logMistakes
})
