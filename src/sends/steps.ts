/**
 * Runs the user's code for sends as steps of one turn. A step that doesn't succeed is undone by itself, and doesn't crash the
 * process: a send that comes back has changed nothing, and one that is repeated must not use up the restart limit.
 */
import { Effect, Exit, Ref } from "effect"
import { unpackImage } from "../image/formats.ts"
import { agendaOf, install, ledgerOf } from "../image/image.ts"
import { bytesOf, type PackedState } from "../image/packedState.ts"
import { momentOf } from "../process/keyedCalls.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Turn } from "../process/turn.ts"
import { Overloaded } from "../SwormError.ts"

export class TurnSteps {
  readonly #process: LocalProcess
  readonly #turn: Turn
  /** The image before the next step, as bytes: a handler may change the state in place. */
  #before: PackedState | undefined

  constructor(process: LocalProcess, turn: Turn) {
    this.#process = process
    this.#turn = turn
    const { lastImage, packed } = process.snapshots!
    if (!process.hasRun && lastImage?.state === Ref.getUnsafe(process.state)) this.#before = packed
  }

  /**
   * Runs one step. `conclude` gets its exit in the same moment, so that the ledger changes together with the state.
   * `isOverloaded`: the step has had no room for a send, and its exit is a defect that says so.
   */
  run<A>(
    code: () => Effect.Effect<unknown, unknown>,
    conclude: (exit: Exit.Exit<unknown, unknown>, isOverloaded: boolean) => A
  ): Effect.Effect<A> {
    return Effect.suspend(() => {
      const before = this.#before ?? this.#pack()
      if (typeof before === "string") return Effect.succeed(conclude(Exit.die(before), false))
      this.#turn.advance()
      return Effect.flatMap(Effect.exit(Effect.suspend(code)), (exit) => {
        if (this.#turn.isVoid) return Effect.interrupt
        const overload = this.#turn.takeOverload()
        const ended = this.#end(before, overload === undefined ? exit : Exit.die(overload.detail))
        return Effect.succeed(conclude(ended, overload instanceof Overloaded))
      })
    })
  }

  #end(before: PackedState, exit: Exit.Exit<unknown, unknown>): Exit.Exit<unknown, unknown> {
    const after = exit._tag === "Success" ? this.#pack() : undefined
    if (typeof after === "object") {
      this.#before = after
      return exit
    }
    this.#before = before
    this.#turn.undo(() => this.#restore(before))
    return after === undefined ? exit : Exit.die(after)
  }

  /** Returns the packed image, or why it can't be encoded. */
  #pack(): PackedState | string {
    const captured = this.#process.snapshots!.capture()
    return typeof captured === "string" ? captured : captured.state
  }

  /** Restores state and answers. The turn has restored the parts that nothing changes in place. */
  #restore(packed: PackedState): void {
    const process = this.#process
    const image = unpackImage(process.type, bytesOf(packed), momentOf(process))
    if (image._tag === "Failure") return
    install(process, { ...image.value, agenda: agendaOf(process), ledger: ledgerOf(process) })
  }
}
