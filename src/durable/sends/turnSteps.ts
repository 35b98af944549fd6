/**
 * Runs the user's code for sends as steps of one turn. A failed step is rolled back individually, and doesn't crash the
 * process: a returned send must have changed nothing, and a redelivered send must not use up the restart limit.
 */
import { Effect, Exit } from "effect"
import type { Savepoint } from "../../process/image/formats.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { Turn } from "../../process/state/processImage.ts"
import type { CallError } from "../../SwormError.ts"

type StepExit = Exit.Exit<unknown, unknown>

const exitOf = (error: CallError): StepExit =>
  error.code === "StoreUnavailable" ? Exit.fail(error) : Exit.die(error.detail)

/** Runs the handlers of several sends within one turn, and rolls each failed handler back individually. */
export class TurnSteps {
  readonly #process: LocalProcess
  readonly #turn: Turn
  /** The process's data before the next step, which is restored if that step fails. */
  #savepoint: Savepoint | undefined

  constructor(process: LocalProcess, turn: Turn) {
    this.#process = process
    this.#turn = turn
  }

  /**
   * Runs one handler as a step of the turn. `conclude` receives the step's exit synchronously, so that the bookkeeping
   * of sends changes together with the state. `isOverloaded` means that the outbox had no room for one of the step's
   * sends, and the exit is a defect that says so.
   */
  run<A>(
    code: () => Effect.Effect<unknown, unknown>,
    conclude: (exit: StepExit, isOverloaded: boolean) => A
  ): Effect.Effect<A> {
    return Effect.suspend(() => {
      const before = this.#savepoint ?? this.#process.image.save()
      if (typeof before === "string") return Effect.succeed(conclude(Exit.die(before), false))
      this.#turn.advance()
      return Effect.flatMap(Effect.exit(Effect.suspend(code)), (exit) => {
        if (this.#turn.isVoid) return Effect.interrupt
        const error = this.#turn.takeError()
        const stepExit = this.#finishStep(before, error === undefined ? exit : exitOf(error))
        return Effect.succeed(conclude(stepExit, error?.code === "Overloaded"))
      })
    })
  }

  #finishStep(before: Savepoint, exit: StepExit): StepExit {
    const after = exit._tag === "Success" ? this.#process.image.save() : undefined
    if (typeof after === "object") {
      this.#savepoint = after
      return exit
    }
    this.#savepoint = before
    this.#process.image.rollBackStep(this.#turn, before)
    return after === undefined ? exit : Exit.die(after)
  }
}
