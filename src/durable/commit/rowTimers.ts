/**
 * Handles timers that are stored only in the process's row in the snapshot store. When a process with a life
 * (`protocol/rules/lives.ts`) changes its timers, the commit doesn't update the registry, and usually not the name's
 * record either. The next instance reads the timers from the row, and a record that is due too early only causes a
 * needless wake.
 */
import { timerStateInSnapshot } from "../../process/image/formats.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { withExtras } from "../../protocol/rules/claimExtras.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { isTransactional } from "../../protocol/rules/lives.ts"
import { type ProcessRow, sharesRegistration } from "../../protocol/rules/rows.ts"
import { earliestMs, type TimerList } from "../../protocol/rules/timers.ts"

/** A process without a life may still fail over to a host without the store, which knows only the claim's timers. */
export const storesTimersInRow = (claim: Claim | undefined): boolean => isTransactional(claim)

/**
 * Whether a change of timers must also update the due time in the name's record. An update is needed if the earliest
 * timer becomes earlier, or the process would wake too late. That comparison uses the previous timers, from which
 * another instance may have written the record. An update is also needed if the record would stay overdue, since each
 * search for due names would read it.
 */
export const changesRecordDueTime = (process: LocalProcess, before: TimerList, after: TimerList): boolean => {
  const [dueMs, { recordedTimerMs }] = [earliestMs(after), process.snapshots!.row!]
  return dueMs < earliestMs(before) || (recordedTimerMs <= process.wallMs() && recordedTimerMs < dueMs)
}

/**
 * Returns the claim with the timers from the process's stored row, if the row has any. Timers from `init` exist only in
 * the claim until the process has stored a snapshot.
 */
export const withTimersOfRow = (row: ProcessRow | undefined, claim: Claim): Claim => {
  const timerState = row !== undefined && sharesRegistration(row, claim.registrations)
    ? timerStateInSnapshot(row.state)
    : undefined
  return timerState === undefined ? claim : withExtras(claim, { timers: timerState.timers })
}
