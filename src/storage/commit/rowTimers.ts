/**
 * Handles timers that are stored only in the row. When a process with a life changes its timers, the commit writes no
 * claim, and usually no record. The next instance reads the timers from the row, and a record that is due too early
 * only causes a needless wake.
 */
import { agendaIn } from "../../process/image/formats.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { withExtras } from "../../protocol/rules/claimExtras.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { type ProcessRow, sharesRegistration } from "../../protocol/rules/rows.ts"
import { earliestMs, type TimerList } from "../../protocol/rules/timers.ts"
import type { Lives } from "../names/lives.ts"

export const storesTimersInRow = (lives: Lives, process: LocalProcess): boolean =>
  process.snapshots!.storage.hasLife(process) && lives.mayBegin(process.sworm, process.type)

/**
 * Whether a change of timers must also update the record. The record must not be due later than the row, and must not
 * stay overdue, since each search for due names would read it. The first condition uses the previous timers, from which
 * another instance may have written the record.
 */
export const changesRecordDueTime = (process: LocalProcess, before: TimerList, after: TimerList): boolean => {
  const [dueMs, { recordedTimerMs }] = [earliestMs(after), process.snapshots!.row]
  return dueMs < earliestMs(before) || (recordedTimerMs <= process.wallMs() && recordedTimerMs < dueMs)
}

/**
 * Returns the row unless a later instance has written the record. Such a stale row remains when a type loses its
 * snapshot option.
 */
export const rowOfLastInstance = <Row extends ProcessRow>(
  row?: Row,
  record?: { readonly epoch: number }
): Row | undefined => row !== undefined && row.epoch >= (record?.epoch ?? 0) ? row : undefined

/**
 * Returns the claim with the timers of its row. Timers from `init` exist only in the claim until a turn changes a
 * timer.
 */
export const withTimersOf = (row: ProcessRow | undefined, claim: Claim): Claim => {
  const agenda = row !== undefined && sharesRegistration(row, claim.registrations) ? agendaIn(row.state) : undefined
  return agenda === undefined ? claim : withExtras(claim, { timers: agenda.timers })
}
