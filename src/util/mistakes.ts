/**
 * Mistakes in the setup of this program. Each is logged once, and `sworm doctor` shows it for as long as the program has a
 * node. Many are found before there is a logger, as by `Process.make`: those wait for the first node.
 */
import { Clock, Effect, type Scope } from "effect"
import { isTestClock } from "./clocks.ts"
import { isInRealTime } from "./scheduler.ts"
import { InvalidInput } from "../SwormError.ts"
import { logWarning } from "./log.ts"
import { mistakesIn, type OptionShape } from "./optionMistakes.ts"

const MAX_MISTAKES = 100

const mistakes = new Set<string>()
const unlogged: Array<string> = []
/** For each open node, a function that runs an effect with its logger. */
const nodes = new Set<(effect: Effect.Effect<void>) => unknown>()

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
  Array.from(nodes).at(-1)?.(logMistakes)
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
export const watchMistakes: Effect.Effect<void, never, Scope.Scope> = /* @__PURE__ */ Effect.gen(function* () {
  const context = yield* Effect.context<never>()
  // a simulated node may never close, and would keep its world in memory, and later mistakes from the log
  if (!isInRealTime(context) && !isTestClock(yield* Clock.Clock)) return yield* logMistakes
  const run = Effect.runForkWith(context)
  nodes.add(run)
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      nodes.delete(run)
      if (nodes.size === 0) mistakes.clear()
    })
  )
  yield* logMistakes
})
