/**
 * Decides how long a pass stays parked. The execution of a parked pass is stored as `Suspended`, but its branches keep waiting in
 * memory, so the next result needs no replay. A parked pass is only a cache: after its loss, the execution replays as usual.
 */
import { Context, Effect } from "effect"
import { Process } from "../../mod.ts"
import type { ExecutionSelf } from "./turns.ts"

/** A smaller pass is cheap to replay, and is never parked. Tests lower this size. */
export const MinParkedSize: Context.Reference<number> = Context.Reference("sworm/workflow/MinParkedSize", {
  defaultValue: (): number => 100
})

/**
 * The time in memory grows with the cost of a replay, so replays take a constant share of the time between two results.
 */
const PARKED_MS_PER_ENTRY = 100
/**
 * This limit is shorter than the time until a parent first checks its children, so a parent that gets no results leaves
 * memory.
 */
const MAX_PARKED_MS = 5 * 60_000
/** This interval is below the `idleTimeout` of an execution. */
const KEEP_AWAKE_MS = 3000

export interface ParkedPass {
  /** The length of the journal when the pass was parked. */
  readonly entries: number
  /** The number of entries plus the number of awaited results, which estimates the cost of a replay. */
  readonly size: number
  /**
   * The keys that have been stored since the pass was parked. The branches get these results when the pass continues.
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
