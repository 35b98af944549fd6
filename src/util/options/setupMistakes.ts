/**
 * Mistakes in the setup of this program. Each is logged once, and `sworm doctor` shows it for as long as the program
 * has a node. Many are found before there is a logger, for example by `Process.make`, and those mistakes wait for the
 * first node.
 */
import { Clock, Effect, type Scope } from "effect"
import { InvalidInput } from "../../SwormError.ts"
import { logWarning } from "../log.ts"
import { isInRealTime } from "../pacing/scheduler.ts"
import { sharedByCopies } from "../sharedByCopies.ts"
import { isTestClock } from "../time/clocks.ts"
import { mistakesIn, type OptionShape } from "./optionMistakes.ts"

const MAX_MISTAKES = 100

const mistakes = /* @__PURE__ */ sharedByCopies("mistakes", () => new Set<string>())
const unloggedMistakes: () => Array<string> = /* @__PURE__ */ sharedByCopies("unloggedMistakes", () => [])
/** For each running node of this program, a function that runs `logMistakes` with that node's logger. */
const nodeRunners = /* @__PURE__ */ sharedByCopies(
  "nodeRunners",
  () => new Set<() => unknown>()
)

export const currentMistakes = (): ReadonlyArray<string> => [...mistakes()]

/** Logs the mistakes in the program's setup that were found before there was a logger. */
export const logMistakes: Effect.Effect<void> = /* @__PURE__ */ Effect.suspend(() =>
  Effect.forEach(unloggedMistakes().splice(0), (text) => logWarning(text), { discard: true })
)

/** Records a mistake in the program's setup, and returns whether the mistake is new. */
const recordMistake = (text: string): boolean => {
  if (mistakes().has(text) || mistakes().size >= MAX_MISTAKES) return false
  mistakes().add(text)
  return true
}

export const reportMistake = (text: string): void => {
  if (!recordMistake(text)) return
  unloggedMistakes().push(text)
  Array.from(nodeRunners()).at(-1)?.()
}

/** Records a mistake in the user's program, and logs it as a warning with the calling fiber's logger. */
export const warnOfMistake = (text: string): Effect.Effect<void> =>
  Effect.suspend(() => {
    recordMistake(text)
    return logWarning(text)
  })

/** Reports the mistakes in the options of a function, and returns the options. */
export const reportOptions = <Options>(owner: string, shape: OptionShape, options: Options): Options => {
  if (options !== undefined) mistakesIn(owner, shape, options).forEach(reportMistake)
  return options
}

/**
 * Returns an `InvalidInput` error that lists the mistakes in some options, if there are any. Callers fail with the
 * error instead of warning if no program for an earlier release can have such mistakes.
 */
export const errorForMistakes = (foundMistakes: ReadonlyArray<string>): InvalidInput | undefined =>
  foundMistakes.length === 0 ? undefined : new InvalidInput({ what: "options", detail: foundMistakes.join("; ") })

/** Logs mistakes in the program's setup with this node's logger, until the node's scope closes. */
export const watchMistakes: Effect.Effect<void, never, Scope.Scope> = /* @__PURE__ */ Effect.gen(function* () {
  const context = yield* Effect.context<never>()
  // A simulated node only logs the pending mistakes, and is not added to `nodeRunners`. Such a node may never close, so
  // its entry would keep the whole simulation in memory, and would divert later mistakes from the real log.
  if (!isInRealTime(context) && !isTestClock(yield* Clock.Clock)) return yield* logMistakes
  const run = (): unknown => Effect.runForkWith(context)(logMistakes)
  nodeRunners().add(run)
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      nodeRunners().delete(run)
      if (nodeRunners().size === 0) mistakes().clear()
    })
  )
  yield* logMistakes
})
