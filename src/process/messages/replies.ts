/** The reply that the sender of a message gets, and the timing of its call. */
import { Cause, Effect, type Exit } from "effect"
import { describe } from "../../util/describe.ts"
import { repeatWhile } from "../../util/time/pollingLoops.ts"
import type { SelfDeletion } from "../lifecycle/selfDeletion.ts"
import type { Timing, Timings } from "../load/callLatency.ts"
import type { ProcessBase } from "../processBase.ts"
import { callError, type Envelope, type Failed, rejectedCall } from "./envelope.ts"
import { POLL_MS } from "./explicitCommits.ts"
import { exitForCaller } from "./notRunErrors.ts"

/** How long a reply waits for the deletion of a process that has called `stop` during a move. */
const DELETION_AFTER_MOVE_MS = 2000

const FENCED_DETAIL =
  "its node has lost the quorum, or its lease: it is cut off, or was stalled. The call was not executed: repeat it"
const DRAINING_DETAIL =
  "it is ending, and stays only to settle its sends or to store its last changes. The call was not executed"

type ReplyExit = Exit.Exit<unknown, unknown>

export interface RejectingProcess extends ProcessBase {
  readonly owner: { readonly timings: Timings }
  readonly awaitsShutdown: boolean
}

export interface ReplyingProcess extends RejectingProcess {
  readonly selfDeletion: Pick<SelfDeletion<never>, "awaitStored" | "holdResponse" | "stop">
}

/** Begins to time a call, or the message of a timer. Casts are not timed: they may queue for long by design. */
export const beginTiming = (process: RejectingProcess, envelope: Envelope): void => {
  const { expectsResponse, message, timer, timing, waitedMs = 0 } = envelope
  if ((expectsResponse === false && timer === undefined) || timing !== undefined) return
  envelope.timing = process.owner.timings.begin(message, waitedMs, timer !== undefined)
}

export const endTiming = (process: RejectingProcess, { message }: Envelope, timing: Timing): void => {
  const { name, owner, snapshots, sworm } = process
  owner.timings.end(timing, { sworm, type: message.type, name }, message, snapshots?.row?.storeMs ?? 0)
}

/** Rejects a message because the process is draining, is shutting down, or has lost its quorum or lease. */
export const rejectAsStopped = (process: RejectingProcess, envelope: Envelope): void =>
  envelope.answer(
    rejectedCall(
      process,
      "Stopped",
      process.isDraining ? DRAINING_DETAIL : process.awaitsShutdown ? "Shutdown" : FENCED_DETAIL
    )
  )

/** Converts the exit of a handler to the reply for its sender. */
export const replyOf = (process: ReplyingProcess, envelope: Envelope, exit: ReplyExit): ReplyExit => {
  if (exit._tag === "Success") return exit
  const hasDied = Cause.hasDies(exit.cause)
  if (!hasDied && Cause.hasFails(exit.cause)) return exitForCaller(exit, envelope.refusal)
  const isTimerMessage = envelope.timer !== undefined
  // An interrupted call is counted by its caller, but a timer has no caller.
  const isCounted = isTimerMessage || (hasDied && envelope.expectsResponse !== false)
  if (isCounted) process.owner.timings.failed(process.sworm, envelope.message, isTimerMessage)
  if (hasDied) return callError(process, "Crashed", describe(exit))
  const isRunning = process.status === "running" || (process.status === "frozen" && !process.isDraining)
  return callError(process, isRunning && !process.awaitsShutdown ? "Timeout" : "OutcomeUnknown", "it was interrupted")
}

/**
 * Replies to the sender. A crash or `stop` is carried out first: the sender may call again synchronously, and that call
 * must not see the state that the process is about to lose.
 */
export const answer = (
  process: ReplyingProcess,
  envelope: Envelope,
  exit: ReplyExit,
  crash: Failed | undefined
): void => {
  envelope.from?.waits.waitFor(undefined)
  if (envelope.timing !== undefined) endTiming(process, envelope, envelope.timing)
  const reply = replyOf(process, envelope, exit)
  if (crash !== undefined && process.status !== "closed" && process.status !== "restarting") {
    process.crash(crash, envelope)
  } else if (process.isStopDue && process.status === "running" && process.isFree) {
    process.selfDeletion.stop()
    const awaitStoredDeletion = process.selfDeletion.awaitStored()
    if (awaitStoredDeletion !== undefined) return replyAfterDeletion(process, awaitStoredDeletion, envelope, reply)
  } else if (process.isStopDue && process.status === "frozen" && process.isFree && process.isAtomic) {
    if (!process.isDraining) return replyAfterDeletion(process, awaitDeletionAfterMove(process), envelope, reply)
  }
  envelope.answer(reply)
}

/**
 * Waits for the deletion of a process that has called `stop` during a move. The move is then abandoned, and the process
 * is deleted on this node. The `stop` is stored, so the reply is valid in any case.
 */
const awaitDeletionAfterMove = (process: ReplyingProcess): Effect.Effect<boolean> =>
  repeatWhile(() => process.isStopDue && process.status !== "closed", () => Effect.sleep(POLL_MS)).pipe(
    Effect.andThen(() => process.selfDeletion.awaitStored() ?? Effect.void),
    Effect.timeoutOption(DELETION_AFTER_MOVE_MS),
    Effect.as(true)
  )

/**
 * Replies once the deletion of the process is stored, since a caller whose message has stopped a process relies on
 * finding it deleted afterwards.
 */
const replyAfterDeletion = (
  process: ReplyingProcess,
  end: Effect.Effect<boolean>,
  envelope: Envelope,
  reply: ReplyExit
): void => {
  process.selfDeletion.holdResponse(envelope.record?.(reply))
  Effect.runForkWith(process.type.context)(end).addObserver((exit) => {
    process.selfDeletion.holdResponse(undefined)
    const isStored = exit._tag === "Success" && exit.value
    envelope.answer(isStored ? reply : callError(process, "OutcomeUnknown", "it has ended, but that is not stored"))
  })
}
