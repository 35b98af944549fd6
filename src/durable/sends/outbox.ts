/**
 * The sends of one instance of a process. The outbox adds sends to turns, and tracks their receipts and rejections. A
 * receipt is stored with the next change of the process, so it costs no write of its own. That is safe because a
 * redelivery after a crash has no effect.
 */
import { Effect, Exit, Fiber } from "effect"
import type { DoneQuery, Pin, Return } from "../../messaging/calls/storedSendMessages.ts"
import { decodeSpan } from "../../process/load/tracing.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { withForkedSends } from "../../process/state/forkedSends.ts"
import { withIndexCheck } from "../../process/state/indexKeyCheck.ts"
import type { Turn, Writer } from "../../process/state/processImage.ts"
import { checkUnknownFields } from "../../process/messages/unknownFields.ts"
import * as Rules from "./rules.ts"
import { CallError } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { isTestClock } from "../../util/time/clocks.ts"
import { decodeReturned } from "./payloads.ts"
import { type RefundVerdict, watchForRefund } from "./refunds.ts"
import { TurnSteps } from "./turnSteps.ts"

/**
 * What this instance knows about a send that it has made. The facts hold only within one epoch, during which no other
 * instance can have had the send.
 */
export interface OwnSend {
  readonly epoch: number
  /** The id of the receiver's lineage before the send was stored, if this node knew that id. */
  readonly continuity: number | undefined
  isTried: boolean
  mayHaveArrived: boolean
}

type OnRefund = (send: Rules.StoredSend, verdict: RefundVerdict) => void

type UnnumberedSend = Omit<Rules.StoredSend, keyof Rules.SendId>

/**
 * The delay of a conditional write, for each pending send, once a process has `MIN_SENDS_FOR_SHARED_WRITE`. Each such
 * write contains all pending sends, so the delay lets the retries to several receivers share one write.
 */
const CONFIRM_DELAY_MS_PER_SEND = 0.1
const MIN_SENDS_FOR_SHARED_WRITE = 16

/** Whether a process delivers its sends, stores their receipts, and forgets its senders. That work runs no user code. */
export const settlesSends = ({ isServing, snapshots }: LocalProcess): boolean =>
  isServing || snapshots?.commitsOnlyLedger === true

/** The pending sends of one instance of a process, with their receipts and rejections. */
export class Outbox {
  /** The delayed conditional write that callers of `confirm` share, until that write begins. */
  #scheduledConfirmWrite: Fiber.Fiber<boolean> | undefined
  readonly process: LocalProcess
  readonly #series: string
  /** The number of the last send. It never decreases, even after a rollback, because that turn may have been stored. */
  #lastNumber = 0
  readonly #ownSends = new Map<number, OwnSend>()
  /**
   * The ids of the sends that have a receipt, but are still pending in the process's stored, current or rollback data.
   */
  readonly #confirmedIds = new Set<number | string>()
  /** The sends that their receivers have rejected, each with the `instanceId` under which the rejection arrived. */
  readonly #rejections = new Map<
    number | string,
    { readonly refusal: Rules.SendRejection; readonly instanceId: string }
  >()
  /**
   * The requests to return a send to this sender that have had no response. The turns that handle these requests may
   * still commit, so the sends must not be delivered.
   */
  readonly #pendingReturnRequests = new Map<number | string, Return>()
  /** The turns that run the `returned` handler. */
  readonly #returningTurns = new WeakSet<Writer>()

  constructor(process: LocalProcess, series: string) {
    this.process = process
    this.#series = series
  }

  /**
   * Returns a map key for a send. Nearly all sends were numbered by this instance (its `series`), so their number alone
   * is enough.
   */
  #idOf({ number, series }: Rules.SendId): number | string {
    return series === this.#series ? number : `${number} ${series}`
  }

  /** Identifies this instance at its current epoch. */
  get instanceId(): string {
    return `${this.#series}@${this.process.epoch}`
  }

  /** Adds a send to the running turn. Returns an error if the outbox has no room for the send. */
  add(turn: Writer, newSend: UnnumberedSend, continuity: number | undefined): CallError | undefined {
    const { process } = this
    this.applyReceipts()
    const ledger = process.image.parts.ledger ?? Rules.EMPTY_LEDGER
    const number = this.#lastNumber = Rules.nextNumber(Math.max(this.#lastNumber, ledger.lastNumber), process.wallMs())
    const send = { series: this.#series, number, ...newSend }
    const fits = (otherSends: Rules.SendLedger): boolean =>
      Rules.hasRoomFor(otherSends, send, this.#returningTurns.has(turn))
    if (!fits(ledger)) {
      const lastNumberBeforeTurn = turn.checkpoint.image.ledger?.lastNumber ?? 0
      const sendsOfTurn = Rules.withoutSends(ledger, ({ number }) => number <= lastNumberBeforeTurn)
      return fits(sendsOfTurn) ? outboxFullError(process.name, ledger) : tooManySendsError(process.name)
    }
    this.#ownSends.set(number, { epoch: process.epoch, continuity, isTried: false, mayHaveArrived: false })
    process.image.changeLedger(() => Rules.withSend(ledger, send))
    return undefined
  }

  own({ series, number }: Rules.SendId): OwnSend | undefined {
    const own = series === this.#series ? this.#ownSends.get(number) : undefined
    return own?.epoch === this.process.epoch ? own : undefined
  }

  get #storedSends(): ReadonlyArray<Rules.StoredSend> {
    return this.process.image.stored?.image.ledger?.pending ?? []
  }

  /** The stored sends that have no receipt. */
  get pending(): ReadonlyArray<Rules.StoredSend> {
    return this.hasReceipts
      ? this.#storedSends.filter((send) => !this.#confirmedIds.has(this.#idOf(send)))
      : this.#storedSends
  }

  /**
   * The pending sends that may be delivered now. The list is empty unless the process settles its sends, and has stored
   * them in its current epoch.
   */
  get deliverable(): ReadonlyArray<Rules.StoredSend> {
    return settlesSends(this.process) && this.process.snapshots?.isStoredInEpoch === true ? this.pending : []
  }

  sendsDeliverableToAddress(to: Rules.SendAddress): ReadonlyArray<Rules.StoredSend> {
    const stored = settlesSends(this.process) && this.process.snapshots?.isStoredInEpoch === true
      ? this.#storedSends
      : []
    return stored.filter((send) => Rules.isAddressedTo(send, to) && !this.#confirmedIds.has(this.#idOf(send)))
  }

  /**
   * Stores the process with a conditional write that begins after this call. The result `true` proves that this
   * instance is the latest one.
   */
  readonly confirm: Effect.Effect<boolean> = Effect.suspend(() => {
    const { snapshots, type } = this.process
    if (!settlesSends(this.process)) return Exit.succeed(false)
    const pending = this.#storedSends.length
    if (pending < MIN_SENDS_FOR_SHARED_WRITE) return snapshots!.confirm
    // A test clock may stand still, so the pause is replaced by a yield.
    const pause = Effect.clockWith((clock) =>
      isTestClock(clock) ? Effect.yieldNow : Effect.sleep(pending * CONFIRM_DELAY_MS_PER_SEND)
    )
    const sharedConfirm = Effect.flatMap(pause, () => {
      this.#scheduledConfirmWrite = undefined
      return settlesSends(this.process) ? snapshots!.confirm : Exit.succeed(false)
    })
    return Fiber.join(this.#scheduledConfirmWrite ??= Effect.runForkWith(type.context)(sharedConfirm))
  })

  recordReceipts(sends: ReadonlyArray<Rules.StoredSend>): void {
    for (const send of sends) this.#confirmedIds.add(this.#idOf(send))
  }

  recordRejection(send: Rules.StoredSend, refusal: Rules.SendRejection, instanceId: string): void {
    this.#rejections.set(this.#idOf(send), { refusal, instanceId })
  }

  /**
   * Returns the receiver's rejection of a send, if any. A rejected send must not be delivered again, since its receiver
   * may have forgotten the send.
   */
  readonly refusalOf = (send: Rules.StoredSend): Rules.SendRejection | undefined => {
    const rejection = this.#rejections.get(this.#idOf(send))
    return send.refusal ??
      (rejection !== undefined && rejection.instanceId === this.instanceId ? rejection.refusal : undefined)
  }

  beginReturn(request: Return): void {
    this.#pendingReturnRequests.set(this.#idOf(request), request)
  }

  endReturn(send: Rules.SendId): void {
    this.#pendingReturnRequests.delete(this.#idOf(send))
  }

  pendingReturnOfSend(send: Rules.SendId): Return | undefined {
    return this.#pendingReturnRequests.size === 0 ? undefined : this.#pendingReturnRequests.get(this.#idOf(send))
  }

  get hasReceipts(): boolean {
    return this.#confirmedIds.size > 0
  }

  readonly #withReceipts = (ledger: Rules.SendLedger): Rules.SendLedger => {
    const remainingLedger = Rules.withoutSends(ledger, (send) => this.#confirmedIds.has(this.#idOf(send)))
    return this.#rejections.size === 0 ? remainingLedger : Rules.withRefusals(remainingLedger, this.refusalOf)
  }

  /**
   * Updates the process's in-memory list of pending sends: removes the sends that have a receipt, and records the
   * rejections.
   */
  applyReceipts(): void {
    if (this.hasReceipts || this.#rejections.size > 0) this.process.image.changeLedger(this.#withReceipts)
  }

  /**
   * Forgets the receipts and other facts about sends that are no longer pending anywhere: not in the process's stored
   * data, its current data, or data that a rollback would restore.
   */
  forgetFinishedSends(): void {
    const { image } = this.process
    const referencedIds = new Set<number | string>()
    const collect = (ledger: Rules.SendLedger | undefined): void =>
      ledger?.pending.forEach((send) => referencedIds.add(this.#idOf(send)))
    collect(image.stored?.image.ledger)
    collect(image.parts.ledger)
    for (const writer of [...image.history.turns, ...image.history.authorsSinceVersion(0)]) {
      if (typeof writer !== "string") collect(writer.checkpoint.image.ledger)
    }
    for (const id of this.#confirmedIds) if (!referencedIds.has(id)) this.#confirmedIds.delete(id)
    for (const id of this.#rejections.keys()) if (!referencedIds.has(id)) this.#rejections.delete(id)
    for (const id of this.#pendingReturnRequests.keys()) {
      if (!referencedIds.has(id)) this.#pendingReturnRequests.delete(id)
    }
    for (const number of this.#ownSends.keys()) if (!referencedIds.has(number)) this.#ownSends.delete(number)
  }

  /** Whether this instance has made the send. If not, the instance may be outdated, with data from before the send. */
  #hasMadeSend(ledger: Rules.SendLedger, { number, series }: Rules.SendId): boolean {
    return series === this.#series && ledger.lastNumber >= number
  }

  /**
   * Whether this sender will never deliver the queried send again. Unlike `isDone`, this check needs no turn. The
   * result comes from the process's stored data, after any receipts that this data lacks have been stored.
   */
  isDoneOutsideTurn(query: DoneQuery): Effect.Effect<boolean> {
    const { image, snapshots } = this.process
    const stored = (): Rules.SendLedger => image.stored?.image.ledger ?? Rules.EMPTY_LEDGER
    const isDone = (ledger: Rules.SendLedger): boolean => Rules.hasFinishedSendsUpToNumber(ledger, query.to, query)
    if (!isDone(this.#withReceipts(stored()))) return Exit.succeed(false)
    const needsProof = !this.#hasMadeSend(stored(), query)
    if (isDone(stored()) && !needsProof && snapshots!.isStoredInEpoch) return Exit.succeed(true)
    return Effect.map(
      snapshots!.commitLedger(this.#withReceipts, needsProof),
      (isStored) => isStored && isDone(stored())
    )
  }

  // ---- turns

  /**
   * Returns whether this sender will never deliver the queried send again. A receiver asks this before it forgets the
   * sender.
   */
  isDone(query: DoneQuery): boolean {
    this.applyReceipts()
    const ledger = this.process.image.parts.ledger ?? Rules.EMPTY_LEDGER
    if (!Rules.hasFinishedSendsUpToNumber(ledger, query.to, query)) return false
    if (!this.#hasMadeSend(ledger, query)) this.process.image.changeLedger(Rules.touchedLedger)
    return true
  }

  pin({ pinned, ...alias }: Pin): undefined {
    this.process.image.changeLedger((ledger) => Rules.withPin(ledger, alias, pinned))
  }

  /**
   * Runs the `returned` handler, and removes the send in the same turn. Returns `undefined` on success, or else the
   * reason for the failure.
   */
  takeBack(
    turn: Turn,
    { copy: instanceId, refusal, ...id }: Return,
    isEnding: boolean,
    onRefund: OnRefund
  ): Effect.Effect<string | undefined> {
    const { process } = this
    const send = process.image.parts.ledger?.pending.find((other) => Rules.isSameSend(other, id))
    if (send === undefined || instanceId !== this.instanceId) return Exit.succeed("another copy of the sender has it")
    const returned = process.type.implementation?.returned
    const decoded = returned === undefined
      ? Exit.fail("this program has none")
      : decodeReturned(process.type, send, refusal, isEnding)
    const keep = (reason: string): Effect.Effect<string> =>
      Exit.succeed(`it has come back, and is kept for a program whose returned can read it: ${reason}`)
    if (decoded._tag === "Failure") return keep(describe(decoded))
    const run = () => this.#runReturned(turn, send, () => returned!(decoded.value.returned, process.self), onRefund)
    const whyWait = checkUnknownFields(process, decoded.value.message, decoded.value.encoded, send.sworm)
    return whyWait === undefined ? run() : Effect.flatMap(whyWait, (why) => why === undefined ? run() : keep(why))
  }

  #runReturned(
    turn: Turn,
    send: Rules.StoredSend,
    returned: () => Effect.Effect<unknown, unknown>,
    onRefund: OnRefund
  ): Effect.Effect<string | undefined> {
    const { process } = this
    const verdict = watchForRefund(process)
    this.#returningTurns.add(turn)
    return new TurnSteps(process, turn).run(() => {
      process.image.changeLedger((ledger) => Rules.withoutReturned(ledger, send))
      const handled = withIndexCheck(process, withForkedSends(process, returned()))
      const span = decodeSpan(send.span)
      return span === undefined ? handled : Effect.withParentSpan(handled, span)
    }, (exit) => {
      if (exit._tag === "Failure") return `it has come back, and returned has died: ${describe(exit)}`
      onRefund(send, verdict())
      return undefined
    })
  }
}

/** Returns the error for a turn whose sends alone exceed the limits, so that no retry can succeed. */
const tooManySendsError = (name: string): CallError => {
  const detail = `one turn may make ${Rules.MAX_PENDING_SENDS} sends, of ${Rules.MAX_PENDING_BYTES} bytes together. ` +
    "This message has changed nothing, and would fail again: spread its sends over several turns, with a timer"
  return new CallError({ name, code: "Encoding", detail })
}

const outboxFullError = (name: string, { pending }: Rules.SendLedger): CallError => {
  const [first] = pending
  const detail =
    `it has ${pending.length} pending sends, and no room for more: ${Rules.MAX_PENDING_SENDS} are allowed, of ` +
    `${Rules.MAX_PENDING_BYTES} bytes together. The oldest is to "${first?.name}" of "${first?.sworm}". This message has ` +
    "changed nothing: repeat it later, unless its own sends exceed that"
  return new CallError({ name, code: "Overloaded", detail })
}
