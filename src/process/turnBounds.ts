/** The beginning and the end of a turn (`turn.ts`): whether its handler runs, and whether it commits or is undone. */
import { Cause, Exit } from "effect"
import { ledgerOf } from "../image/image.ts"
import type { Timer } from "../protocol/rules/claims.ts"
import { nestingOf } from "../protocol/wire/nesting.ts"
import { callError, type Envelope } from "./envelope.ts"
import type { SendsOwner } from "./owner.ts"
import type { ProcessStatus } from "./status.ts"
import type { ProcessSnapshots } from "./processSnapshots.ts"
import { Turn, type TurnOwner } from "./turn.ts"

type HandlerReply = Exit.Exit<unknown, unknown>

export interface TurningProcess extends TurnOwner {
  readonly name: string
  readonly status: ProcessStatus
  readonly isAtomic: boolean
  readonly hasRun: boolean
  readonly snapshots: ProcessSnapshots | undefined
  readonly handled: ReadonlyArray<Envelope>
  beginsFiring(firing: Timer): boolean
  hasFired(firing: Timer): void
  noteStop(): void
}

/** Returns the reply of a message whose handler is not to run. */
export const beginTurn = (process: TurningProcess, envelope: Envelope): HandlerReply | undefined => {
  const { firing, message, payload } = envelope
  if (message.isRead === true && firing === undefined) return undefined
  const tooDeep = process.isAtomic ? nestingOf(payload) : undefined
  if (tooDeep !== undefined && firing === undefined) return callError(process, "Encoding", `its payload ${tooDeep}`)
  envelope.turn = new Turn(process)
  return firing === undefined || process.beginsFiring(firing) ? undefined : Exit.void
}

/** Returns the reply of a turn that has nothing to commit. */
export const endTurn = <P extends TurningProcess>(
  process: P,
  envelope: Envelope,
  exit: HandlerReply,
  sends: SendsOwner<P> | undefined
): HandlerReply | undefined => {
  const { firing, turn } = envelope
  if (process.status !== "running" && process.status !== "frozen") return undefined
  if (turn?.isVoid === true) {
    restoreState(process)
    return callError(process, "OutcomeUnknown", "its process has restarted before its changes were stored")
  }
  const isCut = turn?.isCut(exit) === true
  if (isCut) undo(process, envelope, turn)
  if (firing !== undefined) process.hasFired(firing)
  if (isCut) {
    const overload = turn.takeOverload()
    return overload === undefined ? exit : Exit.fail(overload)
  }
  if (exit._tag === "Failure" && Cause.hasDies(exit.cause)) return undefined
  if (process.isEnding) process.noteStop()
  if (ledgerOf(process) !== undefined) sends?.beforeCommit(process)
  return undefined
}

const undo = (process: TurningProcess, envelope: Envelope, turn: Turn): void => {
  const { handled } = process
  const inner = handled[handled.indexOf(envelope) + 1]
  if (inner !== undefined) return inner.turn === undefined ? undefined : turn.leaveTo(inner.turn)
  turn.undo(handled.length === 1 && !process.hasRun ? () => restoreState(process) : undefined)
  process.snapshots?.undone()
}

const restoreState = ({ isAtomic, snapshots }: TurningProcess): void => isAtomic ? snapshots!.restoreState() : undefined
