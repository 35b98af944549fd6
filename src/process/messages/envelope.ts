/** A message on its way through a process: what senders give to a mailbox, and how they get the reply. */
import { Exit, type Tracer } from "effect"
import type { Headers } from "effect/http"
import type { Message } from "../../model/hosted/hostedSworm.ts"
import type { MovedCall } from "../../protocol/rules/calls.ts"
import type { Timer } from "../../protocol/rules/claims.ts"
import type { Forwarded, Numbered } from "../../protocol/wire/callFrames.ts"
import { type CallCode, CallError } from "../../SwormError.ts"
import type { Timing } from "../load/callLatency.ts"
import type { Turn } from "../state/processImage.ts"
import { notRun } from "./notRunErrors.ts"

/** A process as a node of the wait-for graph, in which a cycle is a deadlock. */
export interface WaitingProcess {
  readonly name: string
  readonly waits: {
    /** The process on this node for whose response this process is waiting. */
    readonly waitingFor: WaitingProcess | undefined
    waitFor(process: WaitingProcess | undefined): void
  }
}

/** The exit with which a process crashed. */
export type Failed = Exit.Failure<unknown, unknown>

/** A message in the mailbox, with its sender and the way to reply. */
export interface Envelope {
  readonly message: Message
  readonly payload: unknown
  /** The process that has sent the message, if that process runs on this node. */
  readonly from: WaitingProcess | undefined
  /** The processes on any node that wait for the reply, with the sender last. Only the last `MAX_CHAIN` are listed. */
  readonly chain: ReadonlyArray<string>
  /** Sends the reply to the sender. It is called exactly once. */
  readonly answer: (exit: Exit.Exit<unknown, unknown>) => void
  /** Returns the message as plain data for the node that takes it over. */
  readonly forward: () => Forwarded
  /** Builds the entry of the deduplication table for a remote call with this reply. */
  readonly record?: ((exit: Exit.Exit<unknown, unknown>) => MovedCall) | undefined
  /** If the message is a cast with a sequence number, the cast as it was received. */
  readonly cast?: Numbered | undefined
  /** The sender's span, if the message is part of a trace. */
  readonly span?: Tracer.AnySpan | undefined
  /** The sender's headers, for a message with middleware. */
  readonly headers?: Headers.Headers | undefined
  /** Whether the sender waits for a reply: `false` for casts. Default `true`. */
  readonly expectsResponse?: boolean | undefined
  /** Id of the process's own timer that sent the message. */
  readonly timer?: string | undefined
  readonly firedMs?: number | undefined
  /** The timer that this message consumes. */
  readonly firing?: Timer | undefined
  /**
   * The time at which the timer's handler began, in ms since 1970. A repeated timer's next run is computed from this
   * time.
   */
  firingSinceMs?: number | undefined
  /**
   * The exit of the handler that has consumed the timer in `firing`. The exit is needed because the reply doesn't show
   * whether a `CallError` came from the handler itself or from Sworm.
   */
  firingExit?: Exit.Exit<unknown, unknown> | undefined
  /** The turn of the message while its handler runs, if the handler's changes can be rolled back. */
  turn?: Turn | undefined
  /** Whether the message was queued at the source of a move, and came with the process. */
  readonly isMoved?: boolean | undefined
  /** The time that the message has waited in the inbox of the node. */
  readonly waitedMs?: number | undefined
  /** The time limit of a call. A call arrives with one of the two fields, and gets the other when it is queued. */
  deadlineMs?: number | undefined
  timeoutMs?: number | undefined
  /**
   * Whether this read-only message has already waited for a turn that stores the state, so that it needn't wait again.
   */
  hasWaitedForStore?: boolean | undefined
  /**
   * Whether this send may be handled although the receiver's work is being monitored after a failover (see
   * `Probation`).
   */
  readonly isAdmitted?: boolean | undefined
  /** Whether the reply waits for a commit while later messages may be handled. */
  isHeld?: boolean | undefined
  /**
   * Whether this is a local call or cast that has not been queued. Its handler then begins in the sender's
   * `AsyncLocalStorage` context.
   */
  isDirect?: boolean | undefined
  /** The latency measurement of this call, if the call was sampled. */
  timing?: Timing | undefined
  /**
   * The error with which the message was rejected before its handler ran. No other error of the turn reaches the caller
   * with `mayHaveRun: false`.
   */
  refusal?: CallError | undefined
  /** Set if the handler hasn't run, because an earlier process with this name has executed the message. */
  isSpent?: true
}

/** The `chain` of a message for whose reply no process is waiting. */
export const NO_CHAIN: ReadonlyArray<string> = []

/**
 * Whether a message is read-only, and so runs concurrently with other messages. The message of a timer never is, since
 * it has to consume its timer.
 */
export const isRead = ({ firing, message }: Envelope): boolean => message.isRead === true && firing === undefined

/** The reply to a message whose handler may have begun. */
export const callError = (
  process: { readonly name: string },
  code: CallCode,
  detail: string
): Exit.Exit<never, CallError> => Exit.fail(new CallError({ name: process.name, code, detail }))

/** The reply to a message whose handler has not begun. */
export const rejectedCall: typeof callError = ({ name }, code, detail) => Exit.fail(notRun(name, code, detail))

/** Fails a message that has reached its turn, without running its handler. */
export const rejectInTurn = (envelope: Pick<Envelope, "refusal">, error: CallError): Exit.Exit<never, CallError> => {
  envelope.refusal = error
  return Exit.fail(error)
}

/** The error detail for the retry of a call that was interrupted after some of its changes had been committed. */
export const HALF_DONE_DETAIL =
  "its handler was cut short after a reentrant call or a stream had committed some of its changes"

/**
 * Converts the error of code that has already changed something to `OutcomeUnknown`, since a retry is no longer safe.
 */
export const asOutcomeUnknown = ({ detail, name }: CallError, subject: string): CallError => {
  const cause = detail.replace(/(\. This message|\. The call|: call again).*/, "")
  return new CallError({ name, code: "OutcomeUnknown", detail: `${subject} has failed after a change: ${cause}` })
}
