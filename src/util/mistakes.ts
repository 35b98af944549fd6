/**
 * Mistakes in the setup of this program. Each is logged once, and `sworm doctor` shows it for as long as the program
 * has a node. Many are found before there is a logger, for example by `Process.make`, and those mistakes wait for the
 * first node.
 */
import { Clock, Effect, type Scope } from "effect"
import { isTestClock } from "./clocks.ts"
import { isInRealTime } from "./scheduler.ts"
import { InvalidInput } from "../SwormError.ts"
import { logWarning } from "./log.ts"
import { mistakesIn, type OptionShape } from "./optionMistakes.ts"

const MAX_MISTAKES = 100

const mistakes = new Set<string>()
const unloggedMistakes: Array<string> = []
/** For each open node, a function that runs an effect with its logger. */
const nodeRunners = new Set<(effect: Effect.Effect<void>) => unknown>()

export const currentMistakes = (): ReadonlyArray<string> => [...mistakes]

/** Logs the mistakes that have waited for a logger. */
export const logMistakes: Effect.Effect<void> = Effect.suspend(() =>
  Effect.forEach(unloggedMistakes.splice(0), (text) => logWarning(text), { discard: true })
)

/** Records a mistake, and returns whether it is new. */
const remember = (text: string): boolean => {
  if (mistakes.has(text) || mistakes.size >= MAX_MISTAKES) return false
  mistakes.add(text)
  return true
}

export const reportMistake = (text: string): void => {
  if (!remember(text)) return
  unloggedMistakes.push(text)
  Array.from(nodeRunners).at(-1)?.(logMistakes)
}

/** Like `reportMistake`, for a node that has a logger. */
export const warnOfMistake = (text: string): Effect.Effect<void> =>
  Effect.suspend(() => {
    remember(text)
    return logWarning(text)
  })

/** Reports the mistakes in the options of a function, and returns the options. */
export const reportOptions = <Options>(owner: string, shape: OptionShape, options: Options): Options => {
  if (options !== undefined) mistakesIn(owner, shape, options).forEach(reportMistake)
  return options
}

/**
 * Returns the error that rejects the mistakes, if there are any. It is used instead of a warning where no released
 * program can have such mistakes.
 */
export const errorForMistakes = (foundMistakes: ReadonlyArray<string>): InvalidInput | undefined =>
  foundMistakes.length === 0 ? undefined : new InvalidInput({ what: "options", detail: foundMistakes.join("; ") })

/** Logs mistakes until the scope of a node closes. */
export const watchMistakes: Effect.Effect<void, never, Scope.Scope> = /* @__PURE__ */ Effect.gen(function* () {
  const context = yield* Effect.context<never>()
  // A simulated node may never close. Registering it would keep its whole simulation in memory, and would divert later
  // mistakes from the real log.
  if (!isInRealTime(context) && !isTestClock(yield* Clock.Clock)) return yield* logMistakes
  const run = Effect.runForkWith(context)
  nodeRunners.add(run)
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      nodeRunners.delete(run)
      if (nodeRunners.size === 0) mistakes.clear()
    })
  )
  yield* logMistakes
})
