/**
 * Keeps a failover on gossip above the epochs that it can't see, in a sworm with a quorum. Before a cut-off side has to
 * stop, it may restart and move a process, which raises the epoch. A failover therefore skips some epochs, and no side
 * uses that many without a quorum's knowledge. A strict backend skips epochs itself.
 */
import { Effect, Schedule } from "effect"
import type { Hosted } from "../model/hosted/hostedSworm.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import type { Core } from "./core.ts"
import { Quorum } from "./placement/quorum.ts"

/** A restart or a move enters the next block of this many epochs only once a quorum has the claim of the process. */
const EPOCHS_PER_BLOCK = 100
/**
 * A failover skips two blocks, since a rarer cause than a restart or a move may enter one block unconfirmed. The number
 * must stay small: a new cluster begins its epochs at the time in milliseconds, so epochs must not outrun the clock.
 */
const SKIPPED_EPOCHS = 2 * EPOCHS_PER_BLOCK
const RETRY_MS = 100

const blockOf = (epoch: number): number => Math.floor(epoch / EPOCHS_PER_BLOCK)

/** Returns the number of epochs that a failover skips in a sworm. */
export const skippedEpochsOf = ({ parts: { authority } }: Core, hosted: Hosted | undefined): number =>
  authority === undefined && hosted !== undefined && Quorum.usesQuorum(hosted) ? SKIPPED_EPOCHS : 0

/**
 * Returns the confirmation that must succeed before a process takes its next epoch, if it needs one. A claim that isn't
 * brand new is usually confirmed without a wait.
 */
export const confirmBeforeNextEpoch = (core: Core, process: LocalProcess): Effect.Effect<boolean> | undefined => {
  const { epoch, hosted, name, sworm } = process
  const isNeeded = skippedEpochsOf(core, hosted) > 0 && blockOf(core.names.nextEpoch(sworm, name)) > blockOf(epoch)
  return isNeeded ? Effect.suspend(() => core.claimConfirmations.confirm(hosted, name)) : undefined
}

/** Repeats that confirmation for a restart. Without a quorum, the process stops after `stopWithin`, which ends the wait. */
export const awaitNextEpoch = (core: Core, process: LocalProcess): Effect.Effect<unknown> | undefined =>
  confirmBeforeNextEpoch(core, process)?.pipe(
    Effect.repeat({ until: (isConfirmed) => isConfirmed, schedule: Schedule.spaced(RETRY_MS) })
  )
