/**
 * Warnings about this program's code and setup, which stay true for as long as the program runs. `sworm doctor` shows
 * them while the program has a node. They are for likely mistakes, and for those that only running code reveals. A
 * certain mistake in a declaration or a layer stops the start instead (`checks.ts`).
 */
import { Clock, Effect, type Scope } from "effect"
import { logWarning } from "../log.ts"
import { isInRealTime } from "../pacing/scheduler.ts"
import { sharedByCopies } from "../sharedByCopies.ts"
import { isTestClock } from "../time/clocks.ts"

const MAX_MISTAKES = 100

const mistakes = /* @__PURE__ */ sharedByCopies("mistakes", () => new Set<string>())
/** For each running node of this program, a function that logs a warning with that node's logger. */
const nodeLoggers = /* @__PURE__ */ sharedByCopies("nodeLoggers", () => new Set<(text: string) => unknown>())

export const currentMistakes = (): ReadonlyArray<string> => [...mistakes()]

/** Records a mistake, and returns whether the mistake is new. */
const recordMistake = (text: string): boolean => {
  if (mistakes().has(text) || mistakes().size >= MAX_MISTAKES) return false
  mistakes().add(text)
  return true
}

/** Records a mistake that the code of a running process has made, and logs it once with the newest node's logger. */
export const warnOfMisuse = (text: string): void => {
  if (recordMistake(text)) Array.from(nodeLoggers()).at(-1)?.(text)
}

/** Records a likely mistake in the program's setup, and logs it as a warning with the calling fiber's logger. */
export const warnOfMistake = (text: string): Effect.Effect<void> =>
  Effect.suspend(() => {
    recordMistake(text)
    return logWarning(text)
  })

/** Lets `warnOfMisuse` log with this node's logger, until the node's scope closes. */
export const watchMistakes: Effect.Effect<void, never, Scope.Scope> = /* @__PURE__ */ Effect.gen(function* () {
  const context = yield* Effect.context<never>()
  // A simulated node may never close, so its entry would keep the whole simulation in memory, and would divert later
  // mistakes from the real log.
  if (!isInRealTime(context) && !isTestClock(yield* Clock.Clock)) return
  const log = (text: string): unknown => Effect.runForkWith(context)(logWarning(text))
  nodeLoggers().add(log)
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      nodeLoggers().delete(log)
      if (nodeLoggers().size === 0) mistakes().clear()
    })
  )
})
