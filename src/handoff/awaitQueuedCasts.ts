/** Lets a move or a closing node wait for the casts that `publish` has queued for members that are not running. */
import { Effect, Exit } from "effect"
import type { PublishedCasts } from "../messaging/calls/castQueues.ts"
import type { Core } from "../node/core.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { repeatWhile } from "../util/time/pollingLoops.ts"
import type { WithinLeaveBudget } from "./leaveBudget.ts"
import { RECHECK_INTERVAL_MS } from "./stopProcesses.ts"

/**
 * Waits for the casts of a process that is about to move, since its casts from the next node could overtake them. The
 * process serves meanwhile. The limit leaves a closing node the time to move the process.
 */
export const awaitCastsOfPublisher = (
  { parts: { dispatch, options } }: Core,
  process: LocalProcess
): Effect.Effect<unknown> => {
  const hasCasts = (): boolean => dispatch.castQueues.hasCastsOf(process)
  if (!hasCasts()) return Exit.void
  const limitMs = Math.min(options.handoffTimeoutMs, options.standstillMs) / 2
  return Effect.timeoutOption(repeatWhile(hasCasts, () => Effect.sleep(RECHECK_INTERVAL_MS)), limitMs)
}

const describeCasts = (): string => "the members of groups to which this node has published casts"

/** Waits for the casts whose members may still start on other nodes. This node has handed off its own processes. */
export const awaitCastsToOtherHosts = ({ parts }: Core, withinBudget: WithinLeaveBudget): Effect.Effect<unknown> => {
  const queues = parts.dispatch.castQueues.published().filter(({ sworm }) =>
    !parts.closingSworms.isClosedEverywhere(sworm)
  )
  return queues.length === 0
    ? Exit.void
    : withinBudget(describeCasts, () => Effect.forEach(queues, ({ awaitSettled }) => awaitSettled), 0)
}

/**
 * Waits until the members have handled their casts, before the last host closes the sworm `closing`, or all sworms. No
 * member can start afterwards. This wait delays the last commits, so it gets only half of the time, and skips the
 * members that are overdue.
 */
export const awaitCastsAsLastHost = (
  { parts: { closingSworms, dispatch, processes } }: Core,
  withinBudget: WithinLeaveBudget,
  closing: string | undefined
): Effect.Effect<unknown> => {
  const queues = dispatch.castQueues.published().filter(({ isOverdue, sworm }) =>
    sworm === (closing ?? sworm) && !isOverdue && processes.hosted(sworm) !== undefined &&
    closingSworms.isLastHost(sworm)
  )
  if (queues.length === 0) return Exit.void
  const hasMessages = ({ name, sworm }: PublishedCasts): boolean => {
    const process = processes.get(sworm, name)
    return process !== undefined && (process.queued.length > 0 || process.currentEnvelope !== undefined)
  }
  const awaitHandled = (queue: PublishedCasts): Effect.Effect<void> =>
    Effect.andThen(queue.awaitSettled, repeatWhile(() => hasMessages(queue), () => Effect.sleep(RECHECK_INTERVAL_MS)))
  return withinBudget(
    describeCasts,
    (limitMs) => Effect.timeoutOption(Effect.forEach(queues, awaitHandled), limitMs / 2),
    0
  )
}
