/** The steps of a wake that depend on the kind of backend. `waker.ts` has the order of all steps. */
import { type Effect, Exit } from "effect"
import type { WakeResult } from "../../kinds/sleepingNames.ts"
import type { Core } from "../../node/core.ts"
import { claimToWake } from "../../protocol/rules/durableNames.ts"
import type { SectionId } from "../../protocol/rules/ids.ts"
import { SHUTTING_DOWN, type Sleeping } from "./nameLookups.ts"

export const absentResult: Exit.Exit<WakeResult> = Exit.succeed("absent")
export const comingResult: Exit.Exit<WakeResult> = Exit.succeed("coming")
export const failedResult = (lookupError: string): Exit.Exit<WakeResult> => Exit.succeed({ lookupError })
export const shutdownResult: Exit.Exit<WakeResult> = failedResult(SHUTTING_DOWN)

/** `wakeOnGossip.ts` and `wakeOnStrictBackend.ts` implement these steps. */
export interface WakeBackend {
  /**
   * Runs beside the lookup for a call through `ensure`, which registers a process of this type if the name is absent.
   * Returns the function that undoes the step.
   */
  readonly reserve?: (sworm: string, name: string, type: string) => (() => void) | undefined
  /** Makes the process start that the lookup has found. The result doesn't wait for `init`. */
  readonly wake: (sworm: string, sleeping: Sleeping) => Effect.Effect<WakeResult>
  /** Wakes a process that another node has found, and that is to run on this node. */
  readonly wakeOwn?: (sworm: string, name: string) => Effect.Effect<WakeResult>
  /** Waits until the claim counts that `restoreClaim` has just written. */
  readonly awaitRestoredClaim: () => Effect.Effect<unknown>
}

/**
 * Publishes a sleeping process's stored claim from this node, so that `successor`, or else the home node, starts the
 * process.
 */
export const restoreClaim = (
  core: Core,
  sworm: string,
  { claim, name, record }: Sleeping,
  successor?: SectionId
): void => {
  const { directory, processes, wallMs } = core.parts
  if (directory.isClaimed(sworm, name) || processes.get(sworm, name) !== undefined) return
  const epoch = Math.max(record.epoch + 1, core.names.nextEpoch(sworm, name))
  const { registrations } = claim
  const from = claimToWake(claim, record.dueMs, wallMs())
  core.names.attempt(sworm, name, { _tag: "Decline", from, epoch, registrations, successor })
}
