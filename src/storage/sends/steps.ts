/**
 * Runs the user's code for sends as steps of one turn. A step that doesn't succeed is undone by itself, and doesn't crash the
 * process: a send that comes back has changed nothing, and one that is repeated must not use up the restart limit.
 */
import { Effect, Exit } from "effect"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { Turn } from "../../process/processImage.ts"
import { type CallError, Overloaded, StoreUnavailable } from "../../SwormError.ts"
import type { Savepoint } from "../../process/image/formats.ts"

type StepExit = Exit.Exit<unknown, unknown>

const exitOf = (error: CallError): StepExit =>
  error instanceof StoreUnavailable ? Exit.fail(error) : Exit.die(error.detail)

export class TurnSteps {
  readonly #process: LocalProcess
  readonly #turn: Turn
  /** The image before the next step. */
  #before: Savepoint | undefined

  constructor(process: LocalProcess, turn: Turn) {
    this.#process = process
    this.#turn = turn
  }

  /**
   * Runs one step. `conclude` gets its exit in the same moment, so that the ledger changes together with the state.
   * `isOverloaded`: the step has had no room for a send, and its exit is a defect that says so.
   */
  run<A>(
    code: () => Effect.Effect<unknown, unknown>,
    conclude: (exit: StepExit, isOverloaded: boolean) => A
  ): Effect.Effect<A> {
    return Effect.suspend(() => {
      const before = this.#before ?? this.#process.image.save()
      if (typeof before === "string") return Effect.succeed(conclude(Exit.die(before), false))
      this.#turn.advance()
      return Effect.flatMap(Effect.exit(Effect.suspend(code)), (exit) => {
        if (this.#turn.isVoid) return Effect.interrupt
        const error = this.#turn.takeError()
        const ended = this.#end(before, error === undefined ? exit : exitOf(error))
        return Effect.succeed(conclude(ended, error instanceof Overloaded))
      })
    })
  }

  #end(before: Savepoint, exit: StepExit): StepExit {
    const after = exit._tag === "Success" ? this.#process.image.save() : undefined
    if (typeof after === "object") {
      this.#before = after
      return exit
    }
    this.#before = before
    this.#process.image.rollBackStep(this.#turn, before)
    return after === undefined ? exit : Exit.die(after)
  }
}
