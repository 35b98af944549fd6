/** The part of a kind that an exit uses (`exits.ts`). */
import type { Effect } from "effect"
import type { PackedState } from "../process/image/packedState.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import type { Snapshot } from "../protocol/rules/snapshots.ts"
import type { ClosePolicy } from "./closePolicies.ts"
import type { Backup, Loss, Survivor } from "./stateLoss.ts"

/** The target node of a move, and the snapshot that it has received, if any. */
export interface Departure {
  readonly target: SectionId
  readonly snapshot: Snapshot | undefined
}

/** Keeps the states of instances that close while their processes continue elsewhere or later. */
export interface FinalStateKeeper {
  /** Returns how much of a state would survive its instance. `packed` is the result of `finalImage`. */
  backupOf(process: LocalProcess, packed?: PackedState, survivor?: Survivor): Backup
  /** Is called just before an instance closes. */
  keep(process: LocalProcess, policy: ClosePolicy, move?: Departure): void
  /** Is called when a process has become passive. */
  onPassive(process: LocalProcess): void
  /** Whether this node keeps a state of the sworm from which no later instance has continued, but one still can. */
  hasUnclaimedStates(sworm: string): boolean
  /** Saves the state of a process that no other node can decode, before this node leaves. */
  entrust(process: LocalProcess): Effect.Effect<void>
  /**
   * Passes the states that this node keeps for a sworm, or for all sworms, to other hosts. The effect waits for silent
   * hosts without a limit, and is `undefined` if there is no such state.
   */
  bequeath(sworm?: string): Effect.Effect<void> | undefined
  /** Drops the states that this node keeps for a sworm, or for all sworms, and returns those that are lost. */
  abandon(sworm?: string): ReadonlyArray<Loss>
  /** Waits, for a limited time, until a leaving node has passed on the states that it keeps for other nodes. */
  readonly passOn: Effect.Effect<void>
}
