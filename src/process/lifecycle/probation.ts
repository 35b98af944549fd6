/**
 * An _attempt_ is work that Sworm repeats by itself after a failover: a timer, a send or `run`. That work may have
 * killed the previous node, so a process that was taken over is on _probation_: a monitor decides when each of its
 * attempts may begin.
 */
import { Deferred, Effect, Exit, Ref } from "effect"
import type { ErasedImplementation } from "../../model/hosted/hostedSworm.ts"
import type { Self } from "../../Process.ts"
import {
  EMPTY_LEDGER,
  isRepeated,
  type Receipt,
  RETURNED_BY_OPERATOR,
  type SendBatch
} from "../../durable/sends/rules.ts"
import type { Attachments } from "../image/image.ts"
import { callError, type Envelope, rejectedCall } from "../messages/envelope.ts"
import { selfEnvelope } from "../messages/explicitCommits.ts"
import type { ProcessBase } from "../processBase.ts"

/**
 * How long messages wait while the start of `run` is delayed after a failover. Usually `run` waits only until the
 * process's claim is stored.
 */
const MAX_WAIT_FOR_RUN_MS = 500

export interface Attempt {
  /** The description of the work in logs and errors, such as "its run". */
  readonly label: string
  /** Whether the work is a `run` that reports no progress and is not expected to end. */
  readonly isEndless?: boolean
  /**
   * Runs the work, and calls `onEnded` afterwards. `hasRunNoCode` says that no user code has run, so that the attempt
   * doesn't prove the work harmless. `isMarked` means that a death of the node would be blamed on this attempt.
   */
  readonly begin: (onEnded: (hasRunNoCode?: boolean) => void, isMarked?: boolean) => void
  /**
   * Called in place of `begin` to return a send to its sender unhandled. `onReturned` is called once that is stored.
   * Only the attempts of sends have this callback.
   */
  readonly returnUnhandled?: ((onReturned: () => void) => void) | undefined
  /** Called if the attempt never begins, because its process has stopped serving or a retry has replaced it. */
  readonly dropped?: () => void
  /**
   * Called in place of `begin` during a quarantine. Without this callback, the attempt waits until the quarantine ends.
   */
  readonly quarantined?: ((quarantineReason: string, release: () => void) => void) | undefined
  /**
   * Whether the state that was just stored shows that `run` has made progress beyond the work that this attempt covers.
   * Only attempts of `run` have this check.
   */
  readonly isOver?: () => boolean
}

/** The result of an operator's request to return a send. `send` describes the send. */
export type ReturnOutcome =
  | { readonly ok: true; readonly send: string }
  | { readonly ok: false; readonly detail: string }

const SEND_LABEL = "a send from "

/** Whether the label of an attempt describes the delivery of a send. */
export const isLabelOfSend = (label: string): boolean => label.startsWith(SEND_LABEL)

const labelOfDelivery = ({ from, sends: [first] }: SendBatch): string =>
  `${SEND_LABEL}"${from.name}" of "${from.sworm}" (message "${first!.tag}", number ${first!.number})`

const isReturnedByOperator = (receipt: Receipt | undefined): boolean =>
  receipt?.obstacle?._tag === "Refused" && receipt.obstacle.refusal.detail === RETURNED_BY_OPERATOR

/**
 * Monitors the timers, sends and `run` of a process after a failover, since that work may have killed the previous
 * node. See `supervisor/probations.ts`.
 */
export interface Probation {
  attempt(attempt: Attempt): void
  /** Whether the process has proved harmless, so that its work needs no more monitoring. */
  readonly isOver: boolean
  /** The reason for the quarantine of the process, or `undefined` if the process is not in quarantine. */
  readonly quarantine: string | undefined
  /** Ends the quarantine. */
  release(): void
  /** Returns the send that has caused the quarantine when its sender next delivers it, and then ends the quarantine. */
  returnSuspectedSend(): Effect.Effect<ReturnOutcome>
  stored(): void
  onStoppedServing(): void
  onServing(): void
}

/** Returns the attempt for the delivery or the return of a send, or `undefined` if the message runs no user code. */
export const attemptOfSend = (
  process: { readonly name: string; readonly image: { readonly parts: Attachments } },
  envelope: Envelope,
  receive: (envelope: Envelope) => void
): Attempt | undefined => {
  const { message: { tag }, payload } = envelope
  if (tag !== "Deliver" && tag !== "TakeBack") return undefined
  // A send that was delivered before is not monitored, because its delivery only fetches the receipt. Without that
  // receipt, a process in quarantine could not be deleted.
  if (tag === "Deliver" && isRepeated(process.image.parts.ledger ?? EMPTY_LEDGER, payload as SendBatch)) {
    return undefined
  }
  const admit = (admitted: unknown, onAnswered: (receipt: Receipt | undefined) => void): void => {
    const answer: Envelope["answer"] = (exit) => {
      envelope.answer(exit)
      onAnswered(exit._tag === "Success" ? exit.value as Receipt : undefined)
    }
    receive({ ...envelope, payload: admitted, answer, forward: () => envelope.forward(), isAdmitted: true })
  }
  const delivery = payload as SendBatch
  // The sender delivers the other sends again. In a batch, the first send could be blamed for a later one.
  const firstSendOnly = (): SendBatch => ({ ...delivery, sends: delivery.sends.slice(0, 1) })
  const work: Pick<Attempt, "begin" | "label" | "returnUnhandled"> = tag === "TakeBack"
    ? { label: "the return of a send", begin: (onEnded) => admit(payload, () => onEnded(false)) }
    : {
      label: labelOfDelivery(delivery),
      begin: (onEnded, isMarked) =>
        admit(isMarked === true ? firstSendOnly() : delivery, (receipt) => onEnded((receipt?.handled ?? 0) === 0)),
      returnUnhandled: (onReturned) =>
        admit(
          { ...firstSendOnly(), isReturnedByOperator: true },
          (receipt) => void (isReturnedByOperator(receipt) && onReturned())
        )
    }
  return {
    ...work,
    dropped: () => envelope.answer(rejectedCall(process, "Stopped", "Superseded")),
    quarantined: (quarantineReason) =>
      envelope.answer(callError(process, "Crashed", `it is in quarantine: ${quarantineReason}`))
  }
}

export interface RunningProcess extends ProcessBase {
  readonly self: Self<unknown, never>
  readonly timerScheduler: { readonly isBusy: boolean }
  readonly waiting: number
  readonly mailbox: { addCommit(envelope: Envelope, isFirst: boolean): void }
}

/**
 * Returns the `run` effect of a process that is monitored after a failover, since `run` may have killed the previous
 * node.
 */
export const runOnProbation = (
  process: RunningProcess,
  probation: Probation,
  implementation: ErasedImplementation
): Effect.Effect<unknown, unknown> =>
  Effect.flatten(Effect.suspend(() => {
    const [quarantineReason, duringQuarantine] = [probation.quarantine, implementation.quarantine?.during]
    const admittedRun = admitRun(process, probation, implementation)
    if (quarantineReason === undefined || duringQuarantine === undefined) return admittedRun
    const awaitRelease = Effect.map(Effect.suspend(() => duringQuarantine(quarantineReason, process.self)), () =>
      probation.release())
    return Effect.raceFirst(admittedRun, Effect.andThen(awaitRelease, Effect.never))
  }))

/** Waits until the probation lets `run` begin, and returns the effect to run. */
const admitRun = (process: RunningProcess, probation: Probation, { quarantine, run }: ErasedImplementation) =>
  Effect.callback<Effect.Effect<unknown, unknown>>((resume) => {
    const userRun = Effect.suspend(() => run!(process.self))
    const wasBusy = process.timerScheduler.isBusy
    const currentLabel = (): string | undefined =>
      quarantine !== undefined ? quarantine.attempt(Ref.getUnsafe(process.self.state)) : "its run"
    const label = currentLabel()
    if (label === undefined) return resume(Effect.succeed(userRun))
    const begun = Deferred.makeUnsafe<void>()
    let isWaiting = true
    const continueWith = (next: Effect.Effect<unknown, unknown>): void => {
      isWaiting = false
      resume(Effect.succeed(next))
      Deferred.doneUnsafe(begun, Exit.void)
    }
    const insteadOfRun = quarantine?.instead
    probation.attempt({
      label,
      isEndless: quarantine === undefined && !wasBusy,
      begin: (onEnded) => isWaiting ? continueWith(Effect.ensuring(userRun, Effect.sync(onEnded))) : onEnded(),
      isOver: () => currentLabel() !== label || (wasBusy && !process.timerScheduler.isBusy),
      quarantined: insteadOfRun &&
        ((quarantineReason, release) =>
          continueWith(Effect.andThen(Effect.map(insteadOfRun(quarantineReason, process.self), release), userRun)))
    })
    if (isWaiting) holdMessages(process, Deferred.await(begun))
    return Effect.sync(() => void (isWaiting = false))
  })

/** Delays the messages until `run` has begun, since a handler may publish events to which `run` subscribes. */
const holdMessages = (process: RunningProcess, runHasBegun: Effect.Effect<void>): void => {
  if (process.status !== "running") return
  // This empty turn overtakes the messages that have arrived during `init`, so it also serves as the first commit.
  if (process.snapshots?.row?.status === "exposed") process.snapshots.row.becomeLoaded()
  const turn = selfEnvelope(() => Effect.timeoutOption(runHasBegun, MAX_WAIT_FOR_RUN_MS), () => {})
  // The turn bypasses an empty mailbox, where it would take a call's place while it waits for the node's pacer.
  if (process.waiting === 0) process.receive(turn)
  else process.mailbox.addCommit(turn, true)
}
