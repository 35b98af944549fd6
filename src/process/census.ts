/** Keeps the totals of a node's processes, so that metrics and diagnoses visit none that are merely running or asleep. */
import type { HostedType } from "../model/hosted/hostedSworm.ts"
import { addCount } from "../util/addCount.ts"
import type { ProcessStatus } from "./lifecycle/status.ts"
import type { LocalProcess } from "./localProcess.ts"
import { hasTimerAhead } from "./timers/queue.ts"
import { hasAttempts } from "./timers/retries.ts"

/** The number of processes of one type, by status. */
export interface TypeCounts {
  readonly sworm: string
  readonly type: string
  readonly byStatus: Map<ProcessStatus, number>
}

/** The noted processes are first reviewed at this number, and then whenever their number has doubled. */
const MIN_REVIEW_SIZE = 1024

/** Whether a process has waiting messages, or may need an operator. */
const isNoteworthy = (process: LocalProcess): boolean =>
  process.queued.length > 0 || process.status === "restarting" || process.probation !== undefined ||
  process.currentEnvelope?.firedMs !== undefined || hasAttempts(process) || hasTimerAhead(process)

export class ProcessCensus {
  readonly #isListed: (process: LocalProcess) => boolean
  readonly #counts = new Map<HostedType, TypeCounts>()
  /** Has every noteworthy process, and those that have ceased to be noteworthy since the last review. */
  readonly #noted = new Set<LocalProcess>()
  #reviewSize = MIN_REVIEW_SIZE

  /** `isListed` says whether a process is in the node's table, which an adopted process never is. */
  constructor(isListed: (process: LocalProcess) => boolean) {
    this.#isListed = isListed
  }

  added(process: LocalProcess): void {
    this.#count(process, process.status, 1)
  }

  removed(process: LocalProcess): void {
    this.#count(process, process.status, -1)
    this.#noted.delete(process)
  }

  statusChanged(process: LocalProcess, before: ProcessStatus): void {
    if (!this.#isListed(process)) return
    this.#count(process, process.status, 1)
    this.#count(process, before, -1)
    if (process.status === "restarting") this.note(process)
  }

  #count({ sworm, type }: LocalProcess, status: ProcessStatus, change: number): void {
    let counts = this.#counts.get(type)
    if (counts === undefined) this.#counts.set(type, counts = { sworm, type: type.name, byStatus: new Map() })
    addCount(counts.byStatus, status, change)
    if (counts.byStatus.size === 0) this.#counts.delete(type)
  }

  /** Must be called just before a process may become noteworthy. */
  note(process: LocalProcess): void {
    if (this.#noted.size >= this.#reviewSize) this.#review()
    if (this.#isListed(process)) this.#noted.add(process)
  }

  #review(): void {
    for (const process of this.#noted) if (!isNoteworthy(process)) this.#noted.delete(process)
    this.#reviewSize = Math.max(MIN_REVIEW_SIZE, 2 * this.#noted.size)
  }

  counts(): Iterable<TypeCounts> {
    return this.#counts.values()
  }

  /** Returns the processes that have waiting messages, or may need an operator. */
  noteworthy(): Iterable<LocalProcess> {
    this.#review()
    return this.#noted
  }
}
