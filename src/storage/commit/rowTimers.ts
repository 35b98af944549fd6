/**
 * Timers that only the row has. A commit of a life that changes its timers writes no claim, and mostly no record: the next copy
 * takes them from the row, and a record that is due too early only wakes its process in vain.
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
 * Whether the record has to follow a change of timers. It must not be later than the row; and it must not stay overdue, since each
 * search for due names would read it. The first test uses the timers before, from which another copy may have written the record.
 */
export const movesRecord = (process: LocalProcess, before: TimerList, after: TimerList): boolean => {
  const [dueMs, { recordedTimerMs }] = [earliestMs(after), process.snapshots!.row]
  return dueMs < earliestMs(before) || (recordedTimerMs <= process.wallMs() && recordedTimerMs < dueMs)
}

/** Returns the row unless a later copy has written the record. A type that has lost its snapshot option leaves its row behind. */
export const ofLastCopy = <Row extends ProcessRow>(row?: Row, record?: { readonly epoch: number }): Row | undefined =>
  row !== undefined && row.epoch >= (record?.epoch ?? 0) ? row : undefined

/** Gives a claim the timers of its row. Those of `init` are in the claim alone until a turn changes a timer. */
export const withTimersOf = (row: ProcessRow | undefined, claim: Claim): Claim => {
  const agenda = row !== undefined && sharesRegistration(row, claim.registrations) ? agendaIn(row.state) : undefined
  return agenda === undefined ? claim : withExtras(claim, { timers: agenda.timers })
}
