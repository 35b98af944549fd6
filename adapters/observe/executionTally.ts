/**
 * Counts the executions of one workflow by status. Only the newest executions of each status are retained, so that
 * memory is bounded.
 */
import { type ExecutionStatus, statuses } from "../workflow/execution.ts"
import type { ExecutionEntry } from "../workflow/Executions.ts"

/**
 * The number of executions that are listed for each status. Up to twice as many are retained, so that sorting is rare.
 */
export const MAX_NEWEST = 500

export type StatusCounts = Readonly<Record<ExecutionStatus, number>>

const startOf = ({ startedMs = 0 }: ExecutionEntry): number => startedMs

const newestFirst = (a: ExecutionEntry, b: ExecutionEntry): number => startOf(b) - startOf(a) || (a.id < b.id ? -1 : 1)

const byStatus = <A>(make: (status: ExecutionStatus) => A): Record<ExecutionStatus, A> =>
  Object.fromEntries(statuses.map((status) => [status, make(status)])) as Record<ExecutionStatus, A>

/** The executions with one status. */
class StatusGroup {
  readonly newestEntries: Map<string, ExecutionEntry> = new Map()
  /** The number of executions that are counted but not retained, and the latest start time among them. */
  readonly older = { count: 0, startedMs: -Infinity }

  add(entry: ExecutionEntry): void {
    const { newestEntries, older } = this
    newestEntries.set(entry.id, entry)
    if (newestEntries.size < 2 * MAX_NEWEST) return
    for (const droppedEntry of [...newestEntries.values()].sort(newestFirst).slice(MAX_NEWEST)) {
      newestEntries.delete(droppedEntry.id)
      older.count++
      older.startedMs = Math.max(older.startedMs, startOf(droppedEntry))
    }
  }
}

export class ExecutionTally {
  readonly #groups = byStatus(() => new StatusGroup())

  /** Counts an execution. If the execution is already retained, the new entry replaces the old one. */
  add(entry: ExecutionEntry): void {
    this.#removeFromNewest(entry.id)
    this.#groups[entry.status].add(entry)
  }

  /**
   * Updates the counts after an execution has changed or was removed. An execution that isn't among the retained newest
   * entries is assumed to be counted in `older`, unless it started after all executions that are counted there.
   */
  change(before: ExecutionEntry, after: ExecutionEntry | undefined): void {
    const { older } = this.#groups[before.status]
    if (!this.#removeFromNewest(before.id) && older.count > 0 && startOf(before) <= older.startedMs) older.count--
    if (after !== undefined) this.#groups[after.status].add(after)
  }

  #removeFromNewest(id: string): boolean {
    return statuses.some((status) => this.#groups[status].newestEntries.delete(id))
  }

  get counts(): StatusCounts {
    return byStatus((status) => this.#groups[status].newestEntries.size + this.#groups[status].older.count)
  }

  newest(status?: ExecutionStatus): ReadonlyArray<ExecutionEntry> {
    const newestEntries = (status === undefined ? statuses : [status]).flatMap((
      listedStatus
    ) => [...this.#groups[listedStatus].newestEntries.values()])
    return newestEntries.sort(newestFirst).slice(0, MAX_NEWEST)
  }
}
