/**
 * Loose changes: those that the code of an `"eachCall"` process makes outside a turn, as in `run`, a forked fiber or `stop`. No
 * reply waits for them, so each schedules a snapshot. One that can't be stored any more is logged.
 */
import { Fiber, Ref } from "effect"
import { watchedRef } from "../util/watchedRef.ts"
import type { ProcessBasics } from "./basics.ts"
import { StreamTurn } from "./streamTurn.ts"
import { CurrentTurn } from "./turn.ts"

interface ChangedProcess extends ProcessBasics {
  readonly code: { readonly isResident: boolean }
}

const warnOfLoss = (process: ChangedProcess, why: string): void => {
  const what = `A change that "${process.name}" of "${process.sworm}" has made outside a turn is not stored`
  const advice = "Unless the next start repeats it, like a timer in init, make it in a handler or by Process.commit"
  process.warn(`${what}: ${why}. ${advice}`, `loose change ${process.sworm}`)
}

/** Called for a loose change of the state or a timer, or a loose `stop`. */
export const noteChange = (process: ChangedProcess): void => {
  const reason = process.status === "closed" ? process.lifecycle.stopReason : undefined
  if (reason === undefined) process.snapshots!.cadence.changed()
  // the end of a name deletes its data anyway
  else if (reason !== "Ended" && reason !== "Unregistered") warnOfLoss(process, `its process was closed (${reason})`)
}

export const noteClosed = (process: ChangedProcess): void => {
  if (process.snapshots!.cadence.hasLooseChange) noteChange(process)
}

/** Returns the `Ref` of the state for one start of the process. */
export const watchedState = (process: ChangedProcess, first: unknown): Ref.Ref<unknown> => {
  if (!process.isAtomic || !process.type.hasState) return Ref.makeUnsafe(first)
  const state: Ref.Ref<unknown> = watchedRef(first, (write) => {
    const turn = Fiber.getCurrent()?.getRef(CurrentTurn)
    if (turn instanceof StreamTurn && turn.isOpen && turn.state === state) return turn.change(write)
    const before = Ref.getUnsafe(state)
    write()
    if (turn?.isOpen === true || turn?.isVoid === true || Object.is(before, Ref.getUnsafe(state))) return
    const { atHand, code, status } = process
    const isReplaced = state !== process.state || status === "restarting" || (status === "waking" && code.isResident)
    if (isReplaced) return warnOfLoss(process, "its process starts again from an earlier state")
    atHand?.turn?.keep("state", () => warnOfLoss(process, "it was undone with the turn that ran meanwhile"))
    noteChange(process)
  })
  return state
}
