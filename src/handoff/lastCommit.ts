/** The last commit of a process that no other node takes over from a leaving one. */
import { Effect, Schedule } from "effect"
import { callError } from "../process/envelope.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { FAILED, RETRY_MS } from "../process/storage.ts"
import { hasUnstored } from "../process/turn.ts"

/** Time limit for a commit that is under way, and again for the last one. */
const LAST_COMMIT_MS = 5000
/** More first writes would keep the store from the changes of other processes. */
const MAX_FIRST_WRITES = 1000

/** A durable process with periodic snapshots may lose its last changes with a kill, but not at a graceful stop. */
export const needsLastCommit = ({ hosted, isAtomic, snapshots, status }: LocalProcess): boolean =>
  (isAtomic || (hosted.durable === true && snapshots !== undefined)) && (status === "running" || status === "passive")

/** Returns the processes that get no last commit: those beyond the limit which have only the state of `init`. */
export const skipFirstWrites = (processes: ReadonlyArray<LocalProcess>): ReadonlySet<LocalProcess> => {
  const skipped = processes.filter(({ isAtomic, isFree, snapshots, type }) =>
    isAtomic && isFree && snapshots!.packed === undefined && type.implementation?.run === undefined
  ).slice(MAX_FIRST_WRITES)
  const text = `The states of ${skipped.length} processes that have had no turn are not stored: init makes them again`
  skipped[0]?.warn(text, "first writes")
  return new Set(skipped)
}

/**
 * Ends the handlers, streams and `run`, as a move does, and stores what has changed outside turns. The caller then closes the process,
 * which logs later changes. Those of `stop` and the finalizers must not be stored: their cleanup may empty the state or the timers.
 */
export const commitLast: (process: LocalProcess) => Effect.Effect<void> = Effect.fnUntraced(function* (process) {
  const { atHand, code, ending, options, snapshots } = process
  // Periodic snapshots have no rollback, so the commit would store half of the handler.
  if (!process.isAtomic && !process.isFree) {
    const text =
      `"${process.name}" of "${process.sworm}" stops during a handler, and loses the changes since its last snapshot`
    return process.warn(`${text}. Leave out the option snapshot, to store each turn`, "last snapshot")
  }
  process.freezeNow()
  // calls fail at once, since finalizers that call each other would wait for ever
  ending.drain(true)
  for (const envelope of process.takeWaiting()) envelope.answer(callError(process, "Stopped", "Shutdown"))
  // the outermost handler ends first: it would commit with the error of an interrupted reentrant call
  if (atHand !== undefined) process.cancel(atHand)
  yield* code.interruptHandlers()
  yield* Effect.timeoutOption(
    Effect.exit<unknown, never, never>(ending.awaitStored() ?? process.handlers.idle()),
    LAST_COMMIT_MS
  )
  if (!process.isFrozen || !process.isFree) return
  // only a `stop` from before the finalizers of `run` counts: a shutdown must not delete a name
  if (process.isStopDue) process.timetable.noteStop()
  ending.setDue(false)
  yield* code.finishStreams("Shutdown")
  if (code.hasRun) yield* Effect.timeoutOption(code.stopRun(), options.shutdownTimeoutMs)
  // the hook of a process that has just become passive may still change it
  yield* code.awaitClosed() ?? Effect.void
  code.abandonClosing()
  if (!process.isFrozen || (process.isAtomic && !hasUnstored(process) && snapshots!.current !== undefined)) return
  const retries = { while: (outcome: unknown) => outcome === FAILED, schedule: Schedule.spaced(RETRY_MS) }
  yield* Effect.timeoutOption(Effect.repeat(snapshots!.commit, retries), LAST_COMMIT_MS)
})
