/**
 * Delivers the stored sends of one process to one name, in order.
 *
 * Normally one delivery is enough, and its receipt says that the receiver has stored all of its sends.
 *
 * Failures:
 * - No receipt arrives: the delivery is retried with growing pauses, for as long as it takes. A fenced write precedes
 *   each retry, so an outdated instance retries nothing.
 * - The handler fails, or dies `MAX_TRIES` times, or no process has the name: the send is returned, in a turn of the
 *   sender.
 * - The receiver's own outbox is full: the send waits, unless full outboxes wait for each other in a cycle.
 * - The receiver is being deleted: a send with the option `start` waits for that deletion, unless the deletion itself
 *   waits for the deletion of the sender.
 * - The receiver can't decode the send, or `returned` dies: the send stays pending and is reported, and later sends
 *   wait behind it.
 */
import { Effect, Exit } from "effect"
import { Deliver, type LedgerMessage, PinAlias, TakeBack } from "../../messaging/calls/storedSendMessages.ts"
import type { EventReporter } from "../../node/eventReporter.ts"
import * as Rules from "./rules.ts"
import { MAX_TRIES } from "./defectCounts.ts"
import type { DeliveryPacer } from "./deliveryPacer.ts"
import type { Outbox } from "./outbox.ts"
import type { SendRouter } from "./sendRouter.ts"

/** A send that has been pending for this long is reported in the log. */
const REPORT_AFTER_MS = 10_000

/**
 * One step of a delivery. It returns why the send has to wait, or `undefined` if the next step can follow immediately.
 */
type LaneStep = Effect.Effect<string | undefined>

const proceed: LaneStep = Exit.succeed(undefined)
const wait = (why: string): LaneStep => Exit.succeed(why)

/** The history of the attempts to deliver the first pending send. */
class DeliveryAttempts {
  readonly send: Rules.StoredSend
  readonly sinceMs: number
  failures = 0
  deaths = 0
  /**
   * How often, since the last pause between attempts, the receiver had to be started (`starts`), and has demanded proof
   * that the sender is the latest instance (`doubts`). The first of each is retried without a pause, because the
   * receiver might be replaced during a pause.
   */
  starts = 0
  doubts = 0
  failedStarts = 0
  /**
   * What the receiver waits for, according to its last receipt. The value is empty unless that receipt reported a full
   * outbox (`Full`) or a pending deletion (`Ending`).
   */
  wait: Rules.SendWait = Rules.NO_WAIT
  why: string | undefined

  constructor(send: Rules.StoredSend, sinceMs: number) {
    this.send = send
    this.sinceMs = sinceMs
  }
}

export interface LaneParts {
  readonly router: SendRouter
  readonly pacer: DeliveryPacer
  readonly reports: Pick<EventReporter, "emit" | "warnAbout">
}

/** Delivers the stored sends of one process to one receiver, in order, and retries them until they have a receipt. */
export class SendLane {
  readonly #parts: LaneParts
  readonly #outbox: Outbox
  readonly #to: Rules.SendAddress
  #attempts: DeliveryAttempts | undefined
  /**
   * The receiver's lineage, with any ticket that the receiver has issued to check that this sender is the latest instance.
   * The proof counts as confirmed once a conditional write of the sender has succeeded afterwards.
   */
  #proof: Rules.Proof | undefined
  #isProofConfirmed = true
  /** Releases the pacer's permit, if the current delivery still has one. */
  #releasePermit: (() => void) | undefined

  constructor(parts: LaneParts, outbox: Outbox, { name, sworm }: Rules.SendAddress) {
    this.#parts = parts
    this.#outbox = outbox
    this.#to = { sworm, name }
  }

  /** Describes the oldest send to this receiver if that send has been pending for a long time. */
  get overdueMessage(): string | undefined {
    const { name, sworm } = this.#outbox.process
    const attempts = this.#attempts
    if (attempts?.why === undefined || this.#outbox.process.nowMs() - attempts.sinceMs < REPORT_AFTER_MS) {
      return undefined
    }
    return `The send "${attempts.send.tag}" of "${name}" of "${sworm}" to "${this.#to.name}" of "${this.#to.sworm}" ` +
      `is pending: ${attempts.why}`
  }

  get #isLate(): boolean {
    return this.overdueMessage !== undefined
  }

  /** Returns why the last attempt to deliver this send has failed. */
  whyPending(send: Rules.SendId): string | undefined {
    return this.#attempts !== undefined && Rules.isSameSend(this.#attempts.send, send) ? this.#attempts.why : undefined
  }

  /** What the receiver of these sends is waiting for: the full outboxes and the deletions of other processes. */
  get wait(): Rules.SendWait {
    return this.#attempts?.wait ?? Rules.NO_WAIT
  }

  get #deliverableSends(): ReadonlyArray<Rules.StoredSend> {
    return this.#outbox.sendsDeliverableToAddress(this.#to)
  }

  /** Delivers sends until no deliverable send is left, and then calls `onEnd` synchronously. */
  run(onEnd: () => void): Effect.Effect<void> {
    const { router, reports } = this.#parts
    return Effect.gen({ self: this }, function* () {
      for (let [first] = this.#deliverableSends; first !== undefined; [first] = this.#deliverableSends) {
        if (this.#attempts === undefined || !Rules.isSameSend(this.#attempts.send, first)) {
          this.#attempts = new DeliveryAttempts(first, this.#outbox.process.nowMs())
        }
        const attempts = this.#attempts
        const why = yield* router.withDeliveryPermit(this.#to, Effect.suspend(() => this.#attempt(attempts)))
        if (why === undefined) continue
        attempts.why = why
        if (this.overdueMessage !== undefined) {
          reports.warnAbout(this.#outbox.process, this.overdueMessage, `pending send ${this.#to.sworm}`)
        }
        yield* router.pause(attempts.failures++)
        attempts.starts = attempts.doubts = 0
      }
      onEnd()
    })
  }

  #attempt(attempts: DeliveryAttempts): LaneStep {
    if (this.#isProofConfirmed && this.#outbox.own(attempts.send)?.isTried === false) {
      return this.#deliverPaced(attempts)
    }
    return Effect.flatMap(this.#outbox.confirm, (isLatest) => {
      if (!isLatest) return wait("the snapshot store has not confirmed that this is the latest copy of the sender")
      this.#isProofConfirmed = true
      return this.#deliverPaced(attempts)
    })
  }

  #useProof(proof: Rules.Proof): void {
    this.#proof = proof
    this.#isProofConfirmed = false
  }

  #deliverPaced(attempts: DeliveryAttempts): LaneStep {
    const { name, pinned = name, sworm } = attempts.send
    return this.#parts.pacer.pace({ sworm, name: pinned }, (releasePermit) => {
      this.#releasePermit = releasePermit
      return this.#deliver(attempts)
    })
  }

  #deliver(attempts: DeliveryAttempts): LaneStep {
    const outbox = this.#outbox
    const sends = Rules.nextBatch(this.#deliverableSends)
    const [first] = sends
    if (first === undefined || !Rules.isSameSend(first, attempts.send)) return proceed
    const { instanceId, process: { name, sworm } } = outbox
    const openReturn = outbox.pendingReturnOfSend(first)
    if (openReturn !== undefined) return this.#returnToSender(first, openReturn.refusal, openReturn.copy)
    const refusal = outbox.refusalOf(first)
    if (refusal !== undefined) return this.#returnToSender(first, refusal, instanceId)
    const ownSends = sends.flatMap((send) => outbox.own(send) ?? [])
    for (const ownSend of ownSends) ownSend.isTried = true
    const continuity = outbox.own(first)?.continuity
    const delivery: Rules.SendBatch = {
      from: { sworm, name },
      boundTo: this.#parts.router.boundServerOf(outbox.process),
      series: first.series,
      to: first.name,
      name: first.pinned ?? first.name,
      type: first.type,
      sends,
      proof: this.#proof ?? (continuity === undefined ? undefined : { continuity, ticket: undefined }),
      isLastTry: attempts.deaths >= MAX_TRIES - 1
    }
    const call = this.#parts.router.call({ sworm: first.sworm, name: delivery.name }, Deliver, delivery, this.#isLate)
    return Effect.flatMap(call, (outcome) => {
      attempts.wait = Rules.NO_WAIT
      switch (outcome._tag) {
        case "Absent":
          return this.#handleAbsentReceiver(attempts, first, instanceId, outcome.isAdopted)
        case "Unknown":
          for (const ownSend of ownSends) ownSend.mayHaveArrived = true
          return wait(outcome.detail)
        case "Replied": {
          const { handled, obstacle } = outcome.reply
          outbox.recordReceipts(sends.slice(0, handled))
          const next = sends[handled]
          if (obstacle === undefined || next === undefined) return proceed
          if (handled > 0) this.#attempts = new DeliveryAttempts(next, outbox.process.nowMs())
          return this.#handleObstacle(this.#attempts!, next, obstacle, instanceId)
        }
      }
    })
  }

  #handleObstacle(
    attempts: DeliveryAttempts,
    send: Rules.StoredSend,
    obstacle: Rules.SendObstacle,
    instanceId: string
  ): LaneStep {
    const returnAsNotRegistered = (detail: string): LaneStep =>
      this.#returnToSender(send, { reason: "NotRegistered", detail }, instanceId)
    switch (obstacle._tag) {
      case "Refused":
        if (obstacle.refusal.reason === "NotRegistered") {
          return this.#unlessOutcomeUnknown(send, instanceId, () => returnAsNotRegistered(obstacle.refusal.detail))
        }
        this.#outbox.recordRejection(send, obstacle.refusal, instanceId)
        return this.#returnToSender(send, obstacle.refusal, instanceId)
      case "Died":
        // The pause between attempts grows only with the number of handler deaths, since each death is progress towards
        // `MAX_TRIES`. Long pauses would starve a send whose receiver is often replaced.
        attempts.failures = attempts.deaths++
        return wait(`its handler has died: ${obstacle.detail}`)
      case "Later":
        return wait(obstacle.detail)
      case "Full":
        attempts.wait = { depth: obstacle.depth, ends: [] }
        return wait("its receiver has no room for the sends that its handler makes")
      case "Doubted": {
        const isRepeatedProofRequest = attempts.doubts++ > 1
        this.#parts.router.recordLineage(
          { sworm: send.sworm, name: send.pinned ?? send.name },
          obstacle.proof.continuity
        )
        return this.#unlessOutcomeUnknown(send, instanceId, () => {
          this.#useProof(obstacle.proof)
          // The first retries follow immediately, without giving up the delivery permit, because the receiver's ticket
          // would expire during a wait.
          return isRepeatedProofRequest ? wait("its receiver asks for another fenced write") : this.#attempt(attempts)
        })
      }
      case "Alias":
        return send.pinned === undefined
          ? this.#callSender(PinAlias, { ...this.#to, pinned: obstacle.name })
          : this.#unlessOutcomeUnknown(send, instanceId, () =>
            returnAsNotRegistered(`"${send.pinned}" has become an alias`))
      case "Ending":
        if (send.start === undefined) {
          return this.#unlessOutcomeUnknown(send, instanceId, () => returnAsNotRegistered("it has called stop"))
        }
        if (this.#outbox.process.image.isStopping && Rules.mayWaitForSender(obstacle.wait, instanceId)) {
          const detail = "it has called stop, and its deletion may be waiting for the deletion of the sender"
          return this.#unlessOutcomeUnknown(send, instanceId, () => returnAsNotRegistered(detail))
        }
        attempts.wait = obstacle.wait ?? Rules.NO_WAIT
        return wait("its receiver is ending, and is started again after that")
    }
  }

  #handleAbsentReceiver(
    attempts: DeliveryAttempts,
    send: Rules.StoredSend,
    instanceId: string,
    isAdopted: boolean
  ): LaneStep {
    return this.#unlessOutcomeUnknown(send, instanceId, () => {
      const mayStart = send.start !== undefined && send.pinned === undefined && !isAdopted
      if (!mayStart || attempts.failedStarts >= MAX_TRIES) {
        const detail = mayStart ? attempts.why ?? "" : "no process has this name"
        return this.#returnToSender(send, { reason: "NotRegistered", detail }, instanceId)
      }
      return Effect.matchEffect(this.#parts.router.start(send), {
        onSuccess: (continuity) => {
          // The next attempt begins with a fenced write anyway. That write confirms this proof, so the receiver needn't
          // demand another one.
          if (continuity !== undefined) this.#useProof({ continuity, ticket: undefined })
          return ++attempts.starts === 1 ? proceed : wait("its receiver ends before it gets the send")
        },
        onFailure: (error) => {
          // `NameTaken` means that another sender has started the receiver first. The pause then stays short, or only
          // one of the competing senders would get through per pause.
          if (error._tag === "NameTaken") attempts.failures = Math.min(attempts.failures, 1)
          if (error._tag === "StartFailed" || error._tag === "InvalidInput") attempts.failedStarts++
          return wait(`it can't be started: ${error.message}`)
        }
      })
    })
  }

  /**
   * Calls `proceedWith` for a receiver that doesn't remember this sender. If an earlier process with the receiver's
   * name may have handled the send, the send is returned with `OutcomeUnknown` instead.
   */
  #unlessOutcomeUnknown(send: Rules.StoredSend, instanceId: string, proceedWith: () => LaneStep): LaneStep {
    if (this.#outbox.own(send)?.mayHaveArrived === false) return proceedWith()
    const detail = "the receiver was deleted or reset, and this send may have arrived before that"
    return Effect.matchEffect(this.#parts.router.mayHaveBeenDeletedSince(send), {
      onFailure: wait,
      onSuccess: (mayHaveBeenHandled) =>
        mayHaveBeenHandled
          ? this.#returnToSender(send, { reason: "OutcomeUnknown", detail }, instanceId)
          : proceedWith()
    })
  }

  /** Returns a send to its sender. `instanceId` identifies the sender's instance as it was before the delivery. */
  #returnToSender(
    { series, name, number, sworm, tag }: Rules.StoredSend,
    refusal: Rules.SendRejection,
    instanceId: string
  ): LaneStep {
    const request = { series, number, refusal, copy: instanceId }
    this.#outbox.beginReturn(request)
    return Effect.map(this.#callSender(TakeBack, request, () => this.#outbox.endReturn(request)), (why) => {
      if (why !== undefined) return why
      const { detail, reason } = refusal
      const { ref } = this.#outbox.process
      this.#parts.reports.emit({ _tag: "SendReturned", ref, to: { sworm, name }, tag, reason, detail })
      return undefined
    })
  }

  /** Calls the sending process with an internal message, which the process handles in a turn. */
  #callSender<Payload>(
    message: LedgerMessage<Payload, string | undefined>,
    payload: Payload,
    onResponse?: () => void
  ): LaneStep {
    // The call waits behind the sender's handlers, which may hang.
    this.#releasePermit?.()
    return Effect.map(this.#parts.router.call(this.#outbox.process, message, payload, this.#isLate), (outcome) => {
      if (outcome._tag !== "Replied") {
        return `the sender has not stored its outcome${outcome._tag === "Unknown" ? `: ${outcome.detail}` : ""}`
      }
      onResponse?.()
      return outcome.reply
    })
  }
}
