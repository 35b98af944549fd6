/**
 * Delivers the stored sends of one process to one name, in order.
 *
 * Normal case: one delivery, whose receipt says that all its sends are stored at the receiver.
 *
 * Faults:
 * - No receipt comes: the delivery is repeated with growing pauses, for as long as it takes. A fenced write goes before each
 *   repetition, so an outdated copy repeats nothing.
 * - The handler fails, or dies `MAX_TRIES` times, or nobody has the name: the send comes back, in a turn of the sender.
 * - The receiver's own outbox is full: the send waits, unless full outboxes wait for each other in a circle.
 * - The receiver is stopping: a send with `start` waits for the deletion, unless that deletion waits for the sender's own.
 * - The receiver can't read the send, or `returned` dies: the send is kept and reported, and those after it wait.
 */
import { Effect, Exit } from "effect"
import { Deliver, type LedgerMessage, PinAlias, TakeBack } from "../../messaging/calls/sendMessages.ts"
import type { Reports } from "../../node/reports.ts"
import * as Rules from "../../protocol/rules/sends.ts"
import { MAX_TRIES } from "./deaths.ts"
import type { Outbox } from "./outbox.ts"
import type { Post } from "./post.ts"

/** A send that waits for this long is reported. */
const LONG_MS = 10_000

/** Why a send has to wait; `undefined` if the next step can follow at once. */
type LaneStep = Effect.Effect<string | undefined>

const proceed: LaneStep = Exit.succeed(undefined)
const wait = (why: string): LaneStep => Exit.succeed(why)

/** The attempts with the first pending send. */
class Attempts {
  readonly send: Rules.StoredSend
  readonly sinceMs: number
  failures = 0
  deaths = 0
  /** Starts and doubts since the last pause. The first of each needs none: the receiver might be replaced during it. */
  starts = 0
  doubts = 0
  failedStarts = 0
  /** From the last receipt; empty unless that was `Full` or `Ending`. */
  wait: Rules.SendWait = Rules.NO_WAIT
  why: string | undefined

  constructor(send: Rules.StoredSend, sinceMs: number) {
    this.send = send
    this.sinceMs = sinceMs
  }
}

export interface LaneParts {
  readonly post: Post
  readonly reports: Pick<Reports, "emit" | "warnAbout">
}

export class SendLane {
  readonly #parts: LaneParts
  readonly #outbox: Outbox
  readonly #to: Rules.SendAddress
  #attempts: Attempts | undefined
  /** The receiver's ticket, and whether a fenced write has followed it. */
  #proof: Rules.Proof | undefined
  #isProofConfirmed = true

  constructor(parts: LaneParts, outbox: Outbox, { name, sworm }: Rules.SendAddress) {
    this.#parts = parts
    this.#outbox = outbox
    this.#to = { sworm, name }
  }

  /** Describes a send that has waited for long. */
  get trouble(): string | undefined {
    const { name, sworm } = this.#outbox.process
    const attempts = this.#attempts
    if (attempts?.why === undefined || this.#outbox.process.nowMs() - attempts.sinceMs < LONG_MS) return undefined
    return `The send "${attempts.send.tag}" of "${name}" of "${sworm}" to "${this.#to.name}" of "${this.#to.sworm}" ` +
      `is pending: ${attempts.why}`
  }

  get #isLate(): boolean {
    return this.trouble !== undefined
  }

  /** Why the last attempt with this send has failed. */
  whyPending(send: Rules.SendId): string | undefined {
    return this.#attempts !== undefined && Rules.isSameSend(this.#attempts.send, send) ? this.#attempts.why : undefined
  }

  /** The full outboxes and the deletions that this lane waits for. */
  get wait(): Rules.SendWait {
    return this.#attempts?.wait ?? Rules.NO_WAIT
  }

  get #sends(): ReadonlyArray<Rules.StoredSend> {
    return this.#outbox.deliverableTo(this.#to)
  }

  /** Delivers until nothing is left that may leave, and calls `onEnd` in that moment. */
  run(onEnd: () => void): Effect.Effect<void> {
    const { post, reports } = this.#parts
    return Effect.gen({ self: this }, function* () {
      for (let [first] = this.#sends; first !== undefined; [first] = this.#sends) {
        if (this.#attempts === undefined || !Rules.isSameSend(this.#attempts.send, first)) {
          this.#attempts = new Attempts(first, this.#outbox.process.nowMs())
        }
        const attempts = this.#attempts
        const why = yield* post.inLine(this.#to, Effect.suspend(() => this.#attempt(attempts)))
        if (why === undefined) continue
        attempts.why = why
        if (this.trouble !== undefined) {
          reports.warnAbout(this.#outbox.process, this.trouble, `pending send ${this.#to.sworm}`)
        }
        yield* post.pause(attempts.failures++)
        attempts.starts = attempts.doubts = 0
      }
      onEnd()
    })
  }

  #attempt(attempts: Attempts): LaneStep {
    if (this.#isProofConfirmed && this.#outbox.own(attempts.send)?.isTried === false) return this.#deliver(attempts)
    return Effect.flatMap(this.#outbox.confirm, (isLatest) => {
      if (!isLatest) return wait("the snapshot store has not confirmed that this is the latest copy of the sender")
      this.#isProofConfirmed = true
      return this.#deliver(attempts)
    })
  }

  #deliver(attempts: Attempts): LaneStep {
    const outbox = this.#outbox
    const sends = Rules.nextBatch(this.#sends)
    const [first] = sends
    if (first === undefined || !Rules.isSameSend(first, attempts.send)) return proceed
    const { copy, process: { name, sworm } } = outbox
    const open = outbox.openReturnOf(first)
    if (open !== undefined) return this.#takeBack(first, open.refusal, open.copy)
    const refusal = outbox.refusalOf(first)
    if (refusal !== undefined) return this.#takeBack(first, refusal, copy)
    const owns = sends.flatMap((send) => outbox.own(send) ?? [])
    for (const own of owns) own.isTried = true
    const continuity = outbox.own(first)?.continuity
    const delivery: Rules.SendBatch = {
      from: { sworm, name },
      series: first.series,
      to: first.name,
      name: first.pinned ?? first.name,
      type: first.type,
      sends,
      proof: this.#proof ?? (continuity === undefined ? undefined : { continuity, ticket: undefined }),
      isLastTry: attempts.deaths >= MAX_TRIES - 1
    }
    const called = this.#parts.post.call({ sworm: first.sworm, name: delivery.name }, Deliver, delivery, this.#isLate)
    return Effect.flatMap(called, (reached) => {
      attempts.wait = Rules.NO_WAIT
      switch (reached._tag) {
        case "Absent":
          return this.#absent(attempts, first, copy, reached.isAdopted)
        case "Unknown":
          for (const own of owns) own.mayHaveArrived = true
          return wait(reached.detail)
        case "Replied": {
          const { handled, obstacle } = reached.reply
          outbox.noteHandled(sends.slice(0, handled))
          const next = sends[handled]
          if (obstacle === undefined || next === undefined) return proceed
          if (handled > 0) this.#attempts = new Attempts(next, outbox.process.nowMs())
          return this.#meet(this.#attempts!, next, obstacle, copy)
        }
      }
    })
  }

  #meet(attempts: Attempts, send: Rules.StoredSend, obstacle: Rules.SendObstacle, copy: string): LaneStep {
    const gone = (detail: string): LaneStep => this.#takeBack(send, { reason: "NotRegistered", detail }, copy)
    switch (obstacle._tag) {
      case "Refused":
        if (obstacle.refusal.reason === "NotRegistered") {
          return this.#unlessEndedWith(send, copy, () => gone(obstacle.refusal.detail))
        }
        this.#outbox.noteRefused(send, obstacle.refusal, copy)
        return this.#takeBack(send, obstacle.refusal, copy)
      case "Died":
        // a death is progress: long pauses between its steps would starve a send whose receiver is often replaced
        attempts.failures = attempts.deaths++
        return wait(`its handler has died: ${obstacle.detail}`)
      case "Later":
        return wait(obstacle.detail)
      case "Full":
        attempts.wait = { depth: obstacle.depth, ends: [] }
        return wait("its receiver has no room for the sends that its handler makes")
      case "Doubted": {
        const isAgain = attempts.doubts++ > 1
        this.#parts.post.noteLineage({ sworm: send.sworm, name: send.pinned ?? send.name }, obstacle.proof.continuity)
        return this.#unlessEndedWith(send, copy, () => {
          this.#proof = obstacle.proof
          this.#isProofConfirmed = false
          // without leaving the line, or the ticket would expire
          return isAgain ? wait("its receiver asks for another fenced write") : this.#attempt(attempts)
        })
      }
      case "Alias":
        return send.pinned === undefined
          ? this.#inTurn(PinAlias, { ...this.#to, pinned: obstacle.name })
          : this.#unlessEndedWith(send, copy, () => gone(`"${send.pinned}" has become an alias`))
      case "Ending":
        if (send.start === undefined) return this.#unlessEndedWith(send, copy, () => gone("it has called stop"))
        if (this.#outbox.process.image.isStopping && Rules.mayWaitFor(obstacle.wait, copy)) {
          const detail = "it has called stop, and its deletion may be waiting for the deletion of the sender"
          return this.#unlessEndedWith(send, copy, () => gone(detail))
        }
        attempts.wait = obstacle.wait ?? Rules.NO_WAIT
        return wait("its receiver is ending, and is started again after that")
    }
  }

  #absent(attempts: Attempts, send: Rules.StoredSend, copy: string, isAdopted: boolean): LaneStep {
    return this.#unlessEndedWith(send, copy, () => {
      const mayStart = send.start !== undefined && send.pinned === undefined && !isAdopted
      if (!mayStart || attempts.failedStarts >= MAX_TRIES) {
        const detail = mayStart ? attempts.why ?? "" : "no process has this name"
        return this.#takeBack(send, { reason: "NotRegistered", detail }, copy)
      }
      return Effect.matchEffect(this.#parts.post.start(send), {
        onSuccess: () => ++attempts.starts === 1 ? proceed : wait("its receiver ends before it gets the send"),
        onFailure: (error) => {
          // another sender has started it first: long pauses would let one of them through in each
          if (error._tag === "NameTaken") attempts.failures = Math.min(attempts.failures, 1)
          if (error._tag === "StartFailed" || error._tag === "InvalidInput") attempts.failedStarts++
          return wait(`it can't be started: ${error.message}`)
        }
      })
    })
  }

  /** Goes on with a receiver that has no record of this sender, unless an earlier process of its name may have had the send. */
  #unlessEndedWith(send: Rules.StoredSend, copy: string, goOn: () => LaneStep): LaneStep {
    if (this.#outbox.own(send)?.mayHaveArrived === false) return goOn()
    const detail = "the receiver was deleted or reset, and this send may have arrived before that"
    return Effect.matchEffect(this.#parts.post.mayHaveEndedWith(send), {
      onFailure: wait,
      onSuccess: (mayHave) => mayHave ? this.#takeBack(send, { reason: "OutcomeUnknown", detail }, copy) : goOn()
    })
  }

  /** `copy`: the sender as it was before the delivery. */
  #takeBack({ series, name, number, sworm, tag }: Rules.StoredSend, refusal: Rules.Refusal, copy: string): LaneStep {
    const request = { series, number, refusal, copy }
    this.#outbox.beginReturn(request)
    return Effect.map(this.#inTurn(TakeBack, request, () => this.#outbox.endReturn(request)), (why) => {
      if (why !== undefined) return why
      const { detail, reason } = refusal
      const { ref } = this.#outbox.process
      this.#parts.reports.emit({ _tag: "SendReturned", ref, to: { sworm, name }, tag, reason, detail })
      return undefined
    })
  }

  /** Has the sender do something in a turn. */
  #inTurn<Payload>(
    message: LedgerMessage<Payload, string | undefined>,
    payload: Payload,
    onResponse?: () => void
  ): LaneStep {
    return Effect.map(this.#parts.post.call(this.#outbox.process, message, payload, this.#isLate), (reached) => {
      if (reached._tag !== "Replied") {
        return `the sender has not stored its outcome${reached._tag === "Unknown" ? `: ${reached.detail}` : ""}`
      }
      onResponse?.()
      return reached.reply
    })
  }
}
