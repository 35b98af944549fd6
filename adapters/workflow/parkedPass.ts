/**
 * Decides how long a pass, which is one run of a workflow's body, stays parked. The execution of a parked pass is
 * stored as `Suspended`, but its branches keep waiting in memory, so the next result needs no replay. Parking is only
 * an optimization: if the node is lost, the execution replays as usual.
 */
import { Context, Effect } from "effect"
import { Process } from "../../mod.ts"
import type { ExecutionSelf } from "./stateChanges.ts"

/**
 * The number of journal entries and awaited results from which a waiting workflow is parked in memory. A smaller
 * workflow is cheap to replay, so it suspends instead. Tests lower this number.
 */
export const MinParkedSize: Context.Reference<number> = Context.Reference("sworm/workflow/MinParkedSize", {
  defaultValue: (): number => 100
})

/**
 * How long a waiting workflow stays in memory per journal entry. The time grows with the cost of a replay, so replays
 * take at most a constant share of the time between two results.
 */
const PARKED_MS_PER_ENTRY = 100
/**
 * The longest time that a waiting workflow stays in memory. This limit is shorter than the time until a parent first
 * checks its children (`FIRST_CHECK_MS`), so those checks don't keep an idle parent in memory.
 */
const MAX_PARKED_MS = 5 * 60_000
/**
 * The interval of the empty commits that keep a waiting execution in memory. It must be below the execution's
 * `idleTimeout`.
 */
const KEEP_AWAKE_MS = 3000

/** Describes a pass that waits in memory for a result instead of suspending. */
export interface ParkedPass {
  /** The length of the journal when the pass was parked. */
  readonly entries: number
  /** The number of entries plus the number of awaited results, which estimates the cost of a replay. */
  readonly size: number
  /**
   * The keys of the journal entries that have been stored since the pass was parked. The waiting branches get these
   * results when the pass continues.
   */
  readonly newKeys: Array<string>
}

/** Keeps the process awake with empty commits, which write nothing. Returns when the parked pass has expired. */
export const stayAwakeWhileParked = (self: ExecutionSelf, { size }: ParkedPass): Effect.Effect<void> =>
  Effect.ignore(Process.commit(self, Effect.void)).pipe(
    Effect.delay(KEEP_AWAKE_MS),
    Effect.forever,
    Effect.timeoutOption(Math.min(MAX_PARKED_MS, KEEP_AWAKE_MS + size * PARKED_MS_PER_ENTRY)),
    Effect.asVoid
  )
