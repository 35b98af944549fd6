/** The last commit of an `"eachCall"` process that no other node takes over from a leaving one. */
import { Effect, Schedule } from "effect"
import { callError } from "../process/envelope.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { FAILED, RETRY_MS } from "../process/storage.ts"

/** Time limit for a commit that is under way, and again for the last one. */
const LAST_COMMIT_MS = 5000

/**
 * Ends the code of a process while it is frozen, and stores what that has changed outside turns. The caller closes the process,
 * which logs a change that is still not stored.
 */
export const commitLast: (process: LocalProcess) => Effect.Effect<void> = Effect.fnUntraced(function* (process) {
  const { code, ending, snapshots } = process
  process.freezeNow()
  // calls fail at once, since `stop` hooks that call each other would wait for ever
  ending.drain(true)
  for (const envelope of process.takeWaiting()) envelope.answer(callError(process, "Stopped", "Shutdown"))
  yield* code.interruptHandlers()
  yield* Effect.timeoutOption(
    Effect.exit<unknown, never, never>(ending.awaitStored() ?? process.handlers.idle()),
    LAST_COMMIT_MS
  )
  if (!process.isFrozen || !process.isFree) return
  // only a `stop` from before the hook counts: a shutdown must not delete a name
  if (process.isStopDue) process.timetable.noteStop()
  ending.setDue(false)
  yield* code.close("Shutdown")
  code.abandonClosing()
  if (!process.isFrozen || (!snapshots!.cadence.hasLooseChange && snapshots!.current !== undefined)) return
  const retries = { while: (outcome: unknown) => outcome === FAILED, schedule: Schedule.spaced(RETRY_MS) }
  yield* Effect.timeoutOption(Effect.repeat(snapshots!.commit, retries), LAST_COMMIT_MS)
})
