/** The beginning and the end of a turn (`turn.ts`): whether its handler runs, and whether it commits or is undone. */
import { Cause, Exit, Ref } from "effect"
import { ledgerOf } from "./image/image.ts"
import type { Savepoint } from "./image/savepoint.ts"
import { nestingOf } from "../protocol/wire/nesting.ts"
import { callError, type Envelope } from "./envelope.ts"
import type { OwnerOf } from "./owner.ts"
import { Turn, type TurnOwner } from "./turn.ts"
import type { ProcessBasics } from "./basics.ts"
import type { Timetable } from "./timers/timetable.ts"
import { CallError } from "../SwormError.ts"

type HandlerReply = Exit.Exit<unknown, unknown>

export interface TurningProcess extends ProcessBasics, TurnOwner {
  readonly owner: Pick<OwnerOf<this>, "sends">
  readonly snapshots: ProcessBasics["snapshots"]
  readonly hasRun: boolean
  readonly isDraining: boolean
  readonly handlers: { readonly running: ReadonlyArray<{ readonly envelope: Envelope }> }
  readonly timetable: TurnOwner["timetable"] & Pick<Timetable<never>, "beginsFiring" | "hasFired" | "noteStop">
}

/** Returns the reply of a message whose handler is not to run. */
export const beginTurn = (process: TurningProcess, envelope: Envelope): HandlerReply | undefined => {
  const { firing, message, payload } = envelope
  if (message.isRead === true && firing === undefined) return undefined
  // the payload of a send was checked by its sender
  const tooDeep = process.isAtomic && message.isOfSends !== true ? nestingOf(payload) : undefined
  if (tooDeep !== undefined && firing === undefined) return callError(process, "Encoding", `its payload ${tooDeep}`)
  envelope.turn = new Turn(
    process,
    process.options.reentrant && process.isAtomic && process.handlers.running.length > 1
  )
  return firing === undefined || process.timetable.beginsFiring(firing) ? undefined : Exit.void
}

/** Returns the reply of a turn that has nothing to commit. */
export const endTurn = (process: TurningProcess, envelope: Envelope, exit: HandlerReply): HandlerReply | undefined => {
  const { firing, turn } = envelope
  if (process.status !== "running" && process.status !== "frozen") return undefined
  if (turn?.isVoid === true) {
    restoreState(process)
    return callError(process, "OutcomeUnknown", "its process has restarted before its changes were stored")
  }
  const isCut = turn?.isCut(exit) === true
  if (isCut) undo(process, envelope, turn)
  if (firing !== undefined) process.timetable.hasFired(firing)
  if (isCut) {
    const overload = turn.takeOverload()
    return overload === undefined ? exit : Exit.fail(overload)
  }
  if (exit._tag === "Failure" && Cause.hasDies(exit.cause)) return undefined
  if (process.isEnding) process.timetable.noteStop()
  if (ledgerOf(process) !== undefined) process.owner.sends?.beforeCommit(process)
  return undefined
}

const undo = (process: TurningProcess, envelope: Envelope, turn: Turn): void => {
  // in an atomic process, a reentrant call without a turn has not begun
  const handled = process.handlers.running.map((handler) => handler.envelope)
    .filter((other) => !process.isAtomic || other.turn !== undefined)
  const inner = handled[handled.indexOf(envelope) + 1]
  if (inner !== undefined) return inner.turn === undefined ? undefined : turn.leaveTo(inner.turn)
  // `run` may hold the objects of the state, which no longer matters once the process is ending
  const isHeldByRun = process.hasRun && !process.isDraining
  const waiting = handled.filter((other) => other !== envelope)
  turn.undo(isHeldByRun ? undefined : (saved) => undoInPlace(process, waiting, saved))
  process.snapshots?.cadence.undone()
}

/** Undoing a change in place replaces the state's objects. Waiting handlers may hold the old ones, so they are undone, too. */
const undoInPlace = (process: TurningProcess, waiting: ReadonlyArray<Envelope>, saved: Savepoint | undefined): void => {
  if (waiting.length > 0 && saved === undefined) return
  const state = Ref.getUnsafe(process.state)
  restoreState(process, saved)
  if (Ref.getUnsafe(process.state) === state) return
  const detail = "a reentrant call was undone after it had changed the state in place. Replace the state instead"
  for (const { turn } of waiting) {
    turn?.overload(new CallError({ name: process.name, reason: "OutcomeUnknown", detail }))
  }
}

const restoreState = ({ isAtomic, snapshots }: TurningProcess, saved?: Savepoint): void =>
  isAtomic ? snapshots!.restoreState(saved) : undefined
