/** Decides when a process takes the snapshots for which no reply waits: periodic ones, those of loose changes, and retries. */
import { Effect, Ref } from "effect"
import type { SnapshotPlan } from "../model/hosted/hosted.ts"
import { agendaOf, type Image, streamedOf } from "./image/image.ts"
import type { PackedState } from "./image/packedState.ts"
import type { RowCursor } from "../model/rows/rowCursor.ts"
import { warn } from "../util/log.ts"
import { type CommitOutcome, FAILED, RETRY_MS, type StorageOwner, SUPERSEDED } from "./storage.ts"
import type { CommittingProcess } from "./commits.ts"
import type { Workload } from "./workload.ts"

/** Delay after the snapshot store has refused a snapshot; longer, since an operator has to change something. */
const REFUSED_RETRY_MS = 5000
/** Interval of snapshots for changes outside turns, which no message follows. For `eachCall`. */
const RUN_LOOK_MS = 1000
/** Delay of the first snapshot while the store is overloaded. The commit of the call that woke the process makes it needless. */
const OVERLOADED_FIRST_MS = 10_000

export interface ScheduledProcess extends CommittingProcess {
  readonly sworm: string
  readonly workload: Workload
  readonly isFree: boolean
  readonly isYetToStart: boolean
  readonly isServing: boolean
  readonly isEnding: boolean
  readonly hasRun: boolean
}

interface ScheduledSnapshots {
  readonly plan: SnapshotPlan
  readonly isEachCall: boolean
  readonly isFirstDue: boolean
  readonly packed: PackedState | undefined
  readonly lastImage: Image | undefined
  readonly row: RowCursor
  readonly storage: StorageOwner<ScheduledProcess>
  readonly commit: Effect.Effect<CommitOutcome>
  readonly commitPresent: Effect.Effect<CommitOutcome>
  schedule(inMs: number): void
}

export class SnapshotCadence {
  readonly #process: ScheduledProcess
  readonly #snapshots: ScheduledSnapshots
  /** Whether a periodic snapshot became due while a message was being handled. */
  #isDue = false
  /** Whether a warning was logged that the state can't be encoded. */
  #isUnfit = false
  #isChanged = false

  constructor(process: ScheduledProcess, snapshots: ScheduledSnapshots) {
    this.#process = process
    this.#snapshots = snapshots
  }

  /** Called when the present image is taken. */
  taken(): void {
    this.#isDue = false
  }

  /** Called for a loose change (`looseChanges.ts`). */
  changed(): void {
    this.#isChanged = true
    if (this.#process.isServing) this.#snapshots.schedule(RUN_LOOK_MS)
  }

  /** Called when a move takes the present image along. */
  packed(): void {
    this.#isChanged = false
  }

  /** Whether a loose change may have yet to be stored. */
  get hasLooseChange(): boolean {
    const [process, last] = [this.#process, this.#snapshots.lastImage]
    return this.#isChanged &&= process.isEnding || last?.agenda !== agendaOf(process) ||
      !Object.is(last?.state, Ref.getUnsafe(process.state)) ||
      last?.streamed?.get(process) !== streamedOf(process)?.get(process)
  }

  /** Called after each message of a process with periodic snapshots. */
  handled(): void {
    // taken before the next message starts: with a busy mailbox the process is never idle
    if (this.#isDue) Effect.runForkWith(this.#process.type.context)(this.#commitNow(this.#snapshots.commitPresent))
    else this.#snapshots.schedule(this.#snapshots.plan.everyMs)
  }

  /** Called when the process begins to serve. Schedules the first snapshot of a given state, or of changes by `run`. */
  serves(): void {
    if (
      this.#snapshots.packed !== undefined || agendaOf(this.#process) !== undefined ||
      this.#snapshots.row.orders.length > 0
    ) {
      const mayWait = this.#snapshots.isEachCall && this.#snapshots.isFirstDue && !this.#process.hasRun
      this.#snapshots.schedule(mayWait && this.#process.workload.store.isOverloaded ? OVERLOADED_FIRST_MS : 0)
    } else if (this.#process.type.implementation?.run !== undefined) this.#snapshots.schedule(this.#lookMs)
  }

  /** Called when a turn is undone. A periodic snapshot may have come due during it, and no reply follows to take that. */
  undone(): void {
    if (this.#snapshots.isEachCall) this.serves()
    else this.#snapshots.schedule(0)
  }

  get #lookMs(): number {
    return this.#snapshots.isEachCall ? RUN_LOOK_MS : this.#snapshots.plan.everyMs
  }

  /** Runs when the scheduled time comes. During a message, the new state is replicated when that has been handled. */
  readonly due: Effect.Effect<void> = Effect.suspend(() => {
    const { isFree, isYetToStart, status } = this.#process
    if (status !== "running" && status !== "passive" && !isYetToStart) return Effect.void
    if (!isFree) this.#isDue = true
    return this.#commitNow(this.#snapshots.commit)
  })

  #commitNow(commit: Effect.Effect<CommitOutcome>): Effect.Effect<void> {
    return Effect.flatMap(commit, (outcome) => {
      const { name, sworm } = this.#process
      // asking the store of names begins the merge with a copy that only the store knows
      if (outcome === SUPERSEDED) {
        return Effect.map(
          this.#snapshots.storage.isOutdated(this.#process),
          (is) => this.#snapshots.schedule(is ? REFUSED_RETRY_MS : RETRY_MS)
        )
      }
      const unfit = outcome._tag === "Unfit" ? outcome.detail : undefined
      const isNew = unfit !== undefined && !this.#isUnfit
      this.#isUnfit = unfit !== undefined
      if (outcome === FAILED) this.#snapshots.schedule(RETRY_MS)
      else if (outcome._tag === "Refused") this.#snapshots.schedule(REFUSED_RETRY_MS)
      else if (this.hasLooseChange || this.#process.hasRun) this.#snapshots.schedule(this.#lookMs)
      return isNew ? warn(`The state of "${name}" of "${sworm}" is not kept elsewhere: ${unfit}`) : Effect.void
    })
  }
}
