/** A message on its way through a process: what senders give to a mailbox, and how they get the reply. */
import { Exit, type Tracer } from "effect"
import type { Headers } from "effect/http"
import type { Message } from "../model/hosted/hosted.ts"
import type { MovedCall } from "../protocol/rules/calls.ts"
import type { Timer } from "../protocol/rules/claims.ts"
import type { Forwarded, Numbered } from "../protocol/wire/callFrames.ts"
import { CallError } from "../SwormError.ts"
import type { Timing } from "./callLatency.ts"
import type { Turn } from "./processImage.ts"
import { notRun } from "./untaken.ts"

/** A process as a node of the wait-for graph, in which a cycle is a deadlock. */
export interface WaitingProcess {
  readonly name: string
  readonly waits: {
    /** The process on this node that has a pending call of this one. */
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
  /** The process that sent it, when it is on this node. */
  readonly from: WaitingProcess | undefined
  /** The processes that wait for the reply, on any node, the sender last. Limited to `MAX_CHAIN`: the first are dropped. */
  readonly chain: ReadonlyArray<string>
  /** Replies to the sender; called once. */
  readonly answer: (exit: Exit.Exit<unknown, unknown>) => void
  /** Returns the message as plain data for the node that takes it over. */
  readonly forward: () => Forwarded
  /** Builds the entry of the deduplication table for a remote call with this reply. */
  readonly record?: ((exit: Exit.Exit<unknown, unknown>) => MovedCall) | undefined
  /** The received form of a numbered cast. */
  readonly cast?: Numbered | undefined
  /** The sender's span, if the message is part of a trace. */
  readonly span?: Tracer.AnySpan | undefined
  /** The sender's headers, for a message with middleware. */
  readonly headers?: Headers.Headers | undefined
  /** Whether the sender waits for a reply: `false` for casts. Default `true`. */
  readonly isAnswered?: boolean | undefined
  /** Id of the process's own timer that sent the message. */
  readonly timer?: string | undefined
  readonly firedMs?: number | undefined
  /** The timer that this message consumes. */
  readonly firing?: Timer | undefined
  /** When the handler of that timer began, in ms since 1970. The next run of a repeated timer follows this time. */
  firingSinceMs?: number | undefined
  /** The exit of the handler that has consumed that timer. The reply doesn't show whether a `CallError` is the handler's own. */
  firingExit?: Exit.Exit<unknown, unknown> | undefined
  /** Set while its handler runs, if that can be undone. */
  turn?: Turn | undefined
  /** Whether the message was queued at the source of a move, and came with the process. */
  readonly isMoved?: boolean | undefined
  /** The time that the message has waited in the inbox of the node. */
  readonly waitedMs?: number | undefined
  /** The time limit of a call. It has one of the two, and gets the other when it is queued. */
  deadlineMs?: number | undefined
  timeoutMs?: number | undefined
  /** Set for a message that only reads, once a turn has stored the state for it. */
  hasWaitedForStore?: boolean | undefined
  /** Set for a send to a process on probation, once it may begin. */
  readonly isAdmitted?: boolean | undefined
  /** Set while its reply waits for a commit, and later messages may be handled. */
  isHeld?: boolean | undefined
  /** Set for a local call or cast until it waits: its handler begins in its sender's `AsyncLocalStorage` context. */
  isDirect?: boolean | undefined
  /** Set if the call is timed. */
  timing?: Timing | undefined
  /** The error that took the place of the handler. No other error of the turn reaches the caller with `mayHaveRun: false`. */
  refusal?: CallError | undefined
}

/** The chain of a message for which no process waits. */
export const NO_CHAIN: ReadonlyArray<string> = []

/** Whether a message is handled beside the others. A timer's message is not: it has to consume the timer, whatever its handler does. */
export const isRead = ({ firing, message }: Envelope): boolean => message.isRead === true && firing === undefined

/** The reply to a message whose handler may have begun. */
export const callError = (
  process: { readonly name: string },
  reason: CallError["reason"],
  detail: string
): Exit.Exit<never, CallError> => Exit.fail(new CallError({ name: process.name, reason, detail }))

/** The reply to a message whose handler has not begun. */
export const refusedCall: typeof callError = ({ name }, reason, detail) => Exit.fail(notRun(name, reason, detail))

/** Fails a message in its turn, in place of its handler. */
export const refuseInTurn = (envelope: Envelope, error: CallError): Exit.Exit<never, CallError> => {
  envelope.refusal = error
  return Exit.fail(error)
}

/** The reply to a repetition of a call that was cut short after a part of it had been committed. */
export const HALF_DONE =
  "its handler was cut short after a reentrant call or a stream had committed some of its changes"

/** Converts an error of code that has had an effect. The advice that the message is safe to repeat no longer holds. */
export const afterChange = ({ detail, name }: CallError, subject: string): CallError => {
  const cause = detail.replace(/(\. This message|\. The call|: call again).*/, "")
  return new CallError({ name, reason: "OutcomeUnknown", detail: `${subject} has failed after a change: ${cause}` })
}
