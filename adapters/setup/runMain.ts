/** Runs an Effect program until it ends, or until a signal ends it. */
import { Cause, Effect, Exit, Fiber, Runtime } from "effect"
import process from "node:process"
import { OwnsSignals } from "../internal/signals/programEnd.ts"
import { closeOnSignals } from "../internal/signals/signals.ts"

/** Replaces Effect's own report, which an interrupted fiber skips even if one of its finalizers fails. */
const reportFailure = (cause: Cause.Cause<unknown>): Effect.Effect<void> =>
  Cause.hasInterruptsOnly(cause) || !Runtime.getErrorReported(Cause.squash(cause))
    ? Effect.void
    : Effect.logError(cause)

const OUTPUT_WAIT_MS = 1000

/** Exits once the output is written. A pipe may still hold back the error, which `process.exit` would discard. */
const exitAfterOutput = (code: number): void => {
  const exit = (): never => process.exit(code)
  setTimeout(exit, OUTPUT_WAIT_MS)
  process.stdout.write("", () => process.stderr.write("", exit))
}

/**
 * Runs an effect as the whole program. SIGTERM and SIGINT interrupt the effect, so that its nodes hand over their
 * processes, and the program then exits with code 0. Signals follow the same rules as with `signals: true` of
 * `Setup.start`. If the effect fails, the error is logged and the program exits with code 1.
 *
 * @example
 * ```ts fragment no-run stays-up
 * const App = Layer.provide(Live, Setup.layer({ database: ":memory:" }))
 * Setup.runMain(Layer.launch(App))
 * ```
 */
export const runMain = <A, E>(program: Effect.Effect<A, E>): void =>
  Runtime.makeRunMain(({ fiber, teardown }) => {
    let isSignalled = false
    const stopListening = closeOnSignals("always", () => {
      isSignalled = true
      return Effect.runPromise(Fiber.interrupt(fiber))
    })
    fiber.addObserver((exit) => {
      stopListening()
      if (Exit.isSuccess(exit) || (isSignalled && Cause.hasInterruptsOnly(exit.cause))) return
      // After a signal, the program's other nodes may still be closing, and the signal's listener exits when they have.
      teardown(exit, (code) => isSignalled ? void (process.exitCode = code) : exitAfterOutput(code))
    })
  })(Effect.onError(Effect.provideService(program, OwnsSignals, true), reportFailure), { disableErrorReporting: true })
