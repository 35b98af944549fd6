/**
 * Runs the stored sends of one node (`durable/sends/rules.ts` has the algorithm). A process gets a `SendState` with
 * its first send or delivery. The process is then checked periodically, until its ledger is empty, and the `hasSends`
 * flag is removed from its claim:
 *
 * ```text
 *   outbox.ts      a handler adds a send to its turn
 *   hasSendsFlags.ts       the claim is marked, before the snapshot is stored
 *   sendLane.ts        the stored send is delivered, or comes back
 *   deliveryPacer.ts   on a slow store, only a few receivers are woken or started at a time
 *   receiving.ts   the receiver handles it, and records its sender
 *   defectCounts.ts      its node counts the deaths of the handler
 *   senderCleanup.ts     the receiver forgets senders that are done
 * ```
 *
 * A process is deleted only after that, so no pending send is lost, and no handled send is redelivered to a later
 * process with the same name.
 */
import { Context, Effect, Exit, Tracer } from "effect"
import {
  Deliver,
  type DoneQuery,
  isDeliveryFrom,
  IsDone,
  type Pin,
  PinAlias,
  type Return
} from "../../messaging/calls/storedSendMessages.ts"
import type { Hosted } from "../../model/hosted/hostedSworm.ts"
import { encodeSpan } from "../../process/load/tracing.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { type Envelope, rejectedCall } from "../../process/messages/envelope.ts"
import type { SendArguments, SendsOwner, Settlement } from "../../process/owner.ts"
import { CurrentWriter } from "../../process/state/processImage.ts"
import { mayCommitLedger } from "../../process/state/processSnapshots.ts"
import { RETRY_MS } from "../../process/state/storage.ts"
import type { Claim } from "../../protocol/rules/claims.ts"
import { isTransactional } from "../../protocol/rules/lives.ts"
import { keyOf } from "../../protocol/table/keyOf.ts"
import { InvalidInput } from "../../SwormError.ts"
import { polling } from "../../util/time/pollingLoops.ts"
import type { DurableNames } from "../names/durableNames.ts"
import { DefectCounts } from "./defectCounts.ts"
import { DeliveryPacer } from "./deliveryPacer.ts"
import { HasSendsFlags } from "./hasSendsFlags.ts"
import { Outbox, settlesSends } from "./outbox.ts"
import { encodeSend, invalidSend } from "./payloads.ts"
import { receive, repeatedReceipt } from "./receiving.ts"
import { describeCancellation, describeDiscarded, type RefundVerdict } from "./refunds.ts"
import { whyCannotUseSends, whyFeaturesAreRefused, whySendsAreRefused } from "./requirements.ts"
import { isOnOtherServer } from "./sameServer.ts"
import { SenderCleanup } from "./senderCleanup.ts"
import { SendLane } from "./sendLane.ts"
import { SendRouter, type SendRouterParts } from "./sendRouter.ts"
import * as Rules from "./rules.ts"

const CHECK_INTERVAL_MS = 250
/**
 * How often the sends of a process in steady traffic are checked. The process's own commits already deliver its sends
 * and store its receipts.
 */
const STEADY_CHECK_INTERVAL_MS = 1000
/** How often the sends of a process are checked while its deletion waits for them. */
const URGENT_CHECK_INTERVAL_MS = 20
/**
 * How long new receipts and the removal of senders wait to be stored with the next change of their process, before they
 * get a write of their own.
 */
const WRITE_AFTER_MS = 3000
/** A process with sends is stored this long after its epoch has changed, unless another commit comes first. */
const STORE_AFTER_MS = 1000
/**
 * How long a process keeps its `hasSends` flag after it last had pending sends or remembered senders. The delay saves
 * writes, since the next send would have to store the flag again.
 */
const REMOVE_FLAG_AFTER_MS = 5000
/** How long one attempt to unregister waits for the sends of the process. */
const UNREGISTER_WAIT_MS = 2000
/**
 * How often a deletion checks the sends of its process without a pause, on a single node with its store in memory,
 * where a test clock may stand still.
 */
const MAX_INSTANT_CHECKS = 100

const beginLedger = (process: LocalProcess): void => {
  if (process.image.parts.ledger === undefined) process.image.changeLedger(() => Rules.firstLedger(process.wallMs()))
}

/**
 * Whether a delivery can be handled with an empty ledger, which demands no ticket. A lineage that has never stored a state
 * has forgotten no sender, and a process whose stored state is lost or reset begins a new lineage. A delivery without a
 * proof is doubted in any case, so it begins the ledger as usual.
 */
const needsNoTicket = (process: LocalProcess, claim: Claim | undefined, { message, payload }: Envelope): boolean =>
  message === Deliver && (payload as Rules.SendBatch).proof !== undefined &&
  process.snapshots?.packed === undefined && isTransactional(claim)

/** The parts that handle the sends of one process. */
class SendState {
  readonly outbox: Outbox
  readonly senders: SenderCleanup
  readonly lanes = new Map<string, SendLane>()
  /** When the process last stored pending sends or remembered senders, or stored that none are left. */
  storedMs: number
  wasInUse = false
  isUnmarking = false
  /** The number of receivers that wait for this sender's response to `IsDone`, which is computed outside a turn. */
  pendingQueryCount = 0
  /** Number of attempts to unregister the process that wait for its sends. */
  unregisterAttemptCount = 0
  /** When the last attempt to unregister the process ended. Another attempt may follow within `UNREGISTER_WAIT_MS`. */
  lastUnregisterMs = -Infinity
  /** The refunds that the pending deletion will discard (`refunds.ts`). */
  refunds: { readonly first: Rules.StoredSend; readonly count: number } | undefined

  constructor(process: LocalProcess, router: SendRouter, series: string) {
    this.outbox = new Outbox(process, series)
    this.senders = new SenderCleanup(process, router)
    this.storedMs = process.nowMs()
  }

  get isEnding(): boolean {
    const { process } = this.outbox
    return process.isDraining || process.nowMs() < this.lastUnregisterMs + UNREGISTER_WAIT_MS
  }

  /** For each pending send, what its receiver is waiting for. */
  get waits(): ReadonlyArray<Rules.SendWait> {
    this.outbox.applyReceipts()
    const { pending } = this.outbox.process.image.parts.ledger ?? Rules.EMPTY_LEDGER
    return pending.map(({ name, sworm }) => this.lanes.get(keyOf(sworm, name))?.wait ?? Rules.NO_WAIT)
  }
}

export interface StoredSendsParts extends SendRouterParts {
  readonly durable: DurableNames
}

/** The sends of a process, for operators. */
export interface SendsOfProcess {
  readonly process: LocalProcess
  readonly pending: ReadonlyArray<Rules.StoredSend>
  /** Returns why the oldest send to a receiver is still pending, or `undefined` until a delivery attempt has failed. */
  readonly why: (send: Rules.StoredSend) => string | undefined
}

/** Delivers the sends of this node's processes, and delays the deletion of a process until its sends are done. */
export class StoredSends implements SendsOwner<LocalProcess> {
  readonly #parts: StoredSendsParts
  readonly #router: SendRouter
  readonly #pacer: DeliveryPacer
  readonly #marks: HasSendsFlags
  readonly #defectCounts = new DefectCounts()
  readonly #sendStates = new WeakMap<LocalProcess, SendState>()
  /** The processes whose sends are checked periodically, each with the earliest time of its next check. */
  readonly #nextCheckMs = new Map<LocalProcess, number>()
  readonly #poll = polling(CHECK_INTERVAL_MS, () => this.#nextCheckMs.size > 0, () => {
    const nowMs = this.#parts.core.parts.nowMs()
    for (const process of [...this.#nextCheckMs.keys()]) {
      if (this.#nextCheckMs.get(process)! <= nowMs) this.#checkSends(process)
    }
  })
  #lastSeries = 0

  constructor(parts: StoredSendsParts) {
    this.#parts = parts
    this.#router = new SendRouter(parts)
    this.#pacer = new DeliveryPacer(parts.core.parts)
    this.#marks = new HasSendsFlags(parts.core, parts.durable)
    // A process whose stored record has kept the `hasSends` flag is checked until the flag is removed. Otherwise, that
    // record would stay due forever.
    parts.durable.onMarkPreserved.connect((sworm, name) => {
      const process = parts.core.parts.processes.get(sworm, name)
      if (process !== undefined) this.#beginPeriodicChecks(process)
    })
  }

  /**
   * Checks a sworm before this node hosts it. Dies if any hosted sworm declares a send whose requirements aren't met.
   */
  check(hosted: Hosted): Effect.Effect<void> {
    return Effect.suspend(() => {
      const { core } = this.#parts
      const detail = whySendsAreRefused([hosted, ...core.parts.processes.sworms()]) ??
        whyFeaturesAreRefused(hosted)
      return detail === undefined ? Effect.void : Effect.die(new InvalidInput({ what: `sworm "${hosted.id}"`, detail }))
    })
  }

  /** The processes of this node that have pending sends or remembered senders. */
  get all(): ReadonlyArray<SendsOfProcess> {
    return [...this.#nextCheckMs.keys()].flatMap((process) => this.of(process) ?? [])
  }

  /** Describes the pending sends of a process. Returns `undefined` if the process is closed, or isn't using sends. */
  of(process: LocalProcess): SendsOfProcess | undefined {
    if (!this.#nextCheckMs.has(process) || process.status === "closed") return undefined
    const { lanes, outbox } = this.#sendStateOf(process)
    const why = (send: Rules.StoredSend): string | undefined =>
      whyCannotUseSends(process) ??
        (settlesSends(process)
          ? lanes.get(keyOf(send.sworm, send.name))?.whyPending(send)
          : "its sender is moving, restarting or paused")
    return { process, pending: outbox.pending, why }
  }

  #sendStateOf(process: LocalProcess): SendState {
    const nextSeries = (): string => `${this.#parts.core.parts.node.section}/${++this.#lastSeries}`
    return this.#sendStates.getOrInsertComputed(process, () => new SendState(process, this.#router, nextSeries()))
  }

  // ---- turns

  send(process: LocalProcess, request: SendArguments): Effect.Effect<void> {
    let builder = process.image.history.turns.at(-1)
    builder?.countUnstartedSends(1)
    return Effect.withFiber((fiber) => {
      builder?.countUnstartedSends(-1)
      builder = undefined
      const writer = fiber.getRef(CurrentWriter)
      // The send is ignored if the handler or stream that makes it may no longer change the process. The attempt is
      // still recorded, because a stream that has lost a change has to fail.
      if (writer?.isVoid === true) return Exit.succeed(writer.write(() => {}))
      const turn = process.image.ifOpen(writer)
      const span = Context.getOrUndefined(fiber.context, Tracer.ParentSpan)
      const unfit = whyCannotUseSends(process)
      if (unfit !== undefined) throw invalidSend(unfit)
      if (turn === undefined) {
        const why = "only a handler that may change the state can send, and only until it ends"
        // The error is also logged, since nobody may be watching the fiber that fails.
        const text = `A send of "${process.name}" of "${process.sworm}" is refused: ${why}`
        process.warn(text, `late send ${process.sworm}`)
        throw invalidSend(why)
      }
      const encodedSend = encodeSend(process.type, request)
      const receiverRef = this.#parts.core.parts.directory.find(encodedSend.sworm, encodedSend.name)
      const pinned = receiverRef?.name === encodedSend.name ? undefined : receiverRef?.name
      const overload = process.image.write(turn, "send", () => {
        beginLedger(process)
        const send = { pinned, span: span === undefined ? null : encodeSpan(span), ...encodedSend }
        const lineage = this.#router.lineageOf({ sworm: encodedSend.sworm, name: pinned ?? encodedSend.name })
        return this.#sendStateOf(process).outbox.add(turn, send, lineage)
      })
      if (overload === undefined) return Effect.void
      turn.abort(overload)
      // The error is also logged, since a cast has no caller that would receive it.
      const text = `A turn of "${process.name}" of "${process.sworm}" is undone: ${overload.detail}`
      process.warn(text, `full outbox ${process.sworm}`)
      return Effect.interrupt
    })
  }

  countPending(process: LocalProcess): number {
    this.#sendStates.get(process)?.outbox.applyReceipts()
    return process.image.parts.ledger?.pending.length ?? 0
  }

  handle(process: LocalProcess, envelope: Envelope): Effect.Effect<unknown> {
    const { message, payload, turn } = envelope
    const unfit = whyCannotUseSends(process)
    const claim = this.#parts.core.names.entry(process.sworm, process.name)?.claim
    if (unfit === undefined && !needsNoTicket(process, claim, envelope)) beginLedger(process)
    if (message === Deliver) {
      const continuity = claim?.continuity ?? 0
      const instanceId = (): string => this.#sendStateOf(process).outbox.instanceId
      const waits = (): ReadonlyArray<Rules.SendWait> => this.#sendStateOf(process).waits
      const facts = { continuity, unfit, instanceId, waits, defectCounts: this.#defectCounts }
      return receive(process, facts, envelope, payload as Rules.SendBatch)
    }
    if (message === IsDone) {
      const query = payload as DoneQuery
      return Effect.sync(() =>
        unfit === undefined
          ? this.#sendStateOf(process).outbox.isDone(query)
          : Rules.hasFinishedSendsUpToNumber(process.image.parts.ledger ?? Rules.EMPTY_LEDGER, query.to, query)
      )
    }
    if (unfit !== undefined) return Exit.succeed(`the sender can't take part in sends: ${unfit}`)
    const sendState = this.#sendStateOf(process)
    return Effect.suspend(() => {
      if (message === PinAlias) return Exit.succeed(sendState.outbox.pin(payload as Pin))
      const onRefund = (send: Rules.StoredSend, verdict: RefundVerdict): void => {
        if (verdict === "cancels") this.#cancelDeletion(sendState, send)
        if (verdict === "discarded" && sendState.isEnding) this.#recordRefund(sendState, send)
      }
      return sendState.outbox.takeBack(turn!, payload as Return, sendState.isEnding, onRefund)
    })
  }

  /**
   * Responds to a receiver's `IsDone` query outside a turn if possible, and returns whether it has done so. The
   * deletion of the receiver waits for this response, so the response must not wait for a handler, which may itself be
   * waiting for that deletion.
   */
  respondWithoutTurn(process: LocalProcess, envelope: Envelope): boolean {
    if (!this.#needsNoTurn(process, envelope)) return false
    const sendState = this.#sendStateOf(process)
    sendState.pendingQueryCount++
    this.#parts.core.parts.fork(
      Effect.map(sendState.outbox.isDoneOutsideTurn(envelope.payload as DoneQuery), (isDone) => {
        sendState.pendingQueryCount--
        envelope.answer(Exit.succeed(isDone))
      })
    )
    return true
  }

  rejectsOtherServer(process: LocalProcess, envelope: Envelope): boolean {
    if (!isOnOtherServer(this.#parts.rows, process, (envelope.payload as Partial<DoneQuery>).boundTo)) return false
    envelope.answer(rejectedCall(process, "StoreUnavailable", "the store's server has changed"))
    return true
  }

  mayKnowMoreThanRow(process: LocalProcess): boolean {
    const { currentEnvelope, image: { parts: { ledger }, stored }, queued } = process
    return ledger !== stored?.image.ledger || (ledger?.pending.length ?? 0) > 0 ||
      this.#sendStates.get(process)?.senders.hasAskedSenders === true ||
      [currentEnvelope, ...queued].some((envelope) => envelope?.message.isStoredSendsMessage === true)
  }

  #needsNoTurn(process: LocalProcess, { message }: Envelope): boolean {
    return message === IsDone && mayCommitLedger(process) &&
      whyCannotUseSends(process) === undefined &&
      this.#sendStateOf(process).pendingQueryCount < Rules.MAX_PENDING_SENDS
  }

  repeatReceipts(process: LocalProcess, sender: Rules.SendAddress): void {
    const ledger = process.image.stored?.image.ledger
    if (ledger === undefined || process.snapshots?.isStoredInEpoch !== true) return
    for (const envelope of process.queued.filter((queued) => isDeliveryFrom(queued, sender))) {
      const receipt = repeatedReceipt(ledger, envelope.payload as Rules.SendBatch)
      if (receipt !== undefined && process.cancel(envelope)) envelope.answer(Exit.succeed(receipt))
    }
  }

  rolledBack(process: LocalProcess): void {
    this.#sendStates.get(process)?.outbox.applyReceipts()
  }

  beforeCommit(process: LocalProcess): void {
    const sendState = this.#sendStates.get(process)
    sendState?.outbox.applyReceipts()
    sendState?.senders.removeDoneSenders()
  }

  /**
   * Sets the process's `hasSends` flag. This is called before a snapshot with pending sends or remembered senders is
   * stored.
   */
  mark(process: LocalProcess): Effect.Effect<boolean> {
    if (!this.#nextCheckMs.has(process)) this.#beginPeriodicChecks(process)
    return this.#marks.set(process)
  }

  stored(process: LocalProcess): void {
    if (!this.#nextCheckMs.has(process)) return
    const sendState = this.#sendStateOf(process)
    const isUsed = Rules.isInUse(process.image.stored?.image.ledger)
    if (isUsed || sendState.wasInUse) sendState.storedMs = process.nowMs()
    sendState.wasInUse = isUsed
    if (sendState.senders.hasTooManySenders) {
      for (const query of sendState.senders.due(false)) {
        this.#parts.core.parts.fork(Effect.andThen(Effect.yieldNow, query))
      }
    }
    this.#deliver(sendState)
  }

  /** Called when a process begins to handle messages. */
  serves(process: LocalProcess): void {
    // The process accepts messages again if it is no longer being deleted, because a merge has replaced the state in
    // which it had called `stop`.
    const isEnding = process.image.isStopping || (this.#sendStates.get(process)?.unregisterAttemptCount ?? 0) > 0
    if (process.isDraining && !isEnding && !process.isEnding) process.selfDeletion.drain(false)
    if (this.#hasSendsOrSenders(process)) this.#beginPeriodicChecks(process)
    if (process.waiting > 1) this.#respondToQueries(process, process.queued.slice(1))
  }

  /**
   * Takes the `IsDone` queries that have arrived during a start or a crash out of the mailbox, where they would wait
   * for a handler or a backoff.
   */
  #respondToQueries(process: LocalProcess, queued: ReadonlyArray<Envelope>): void {
    for (const envelope of queued) {
      if (this.#needsNoTurn(process, envelope) && process.cancel(envelope)) this.respondWithoutTurn(process, envelope)
    }
  }

  hasDelayedDeletion(process: LocalProcess): boolean {
    return process.isDraining || (this.#sendStates.get(process)?.lastUnregisterMs ?? -Infinity) > -Infinity
  }

  dropped(process: LocalProcess): void {
    this.#sendStates.get(process)?.outbox.applyReceipts()
    this.#parts.core.reports.sendsReset(process.ref, process.image.parts.ledger?.pending.length ?? 0)
  }

  #deliver({ lanes, outbox }: SendState): void {
    const { core } = this.#parts
    const { deliverable } = outbox
    if (deliverable.length === 0 || whyCannotUseSends(outbox.process) !== undefined) return
    for (const send of deliverable) {
      const key = keyOf(send.sworm, send.name)
      if (lanes.has(key)) continue
      const lane = new SendLane({ router: this.#router, pacer: this.#pacer, reports: core.reports }, outbox, send)
      lanes.set(key, lane)
      // The lane yields first, because the turn that has stored the send is still finishing.
      core.parts.fork(Effect.andThen(Effect.yieldNow, lane.run(() => lanes.delete(key))))
    }
  }

  // ---- deletion

  #hasSendsOrSenders(process: LocalProcess): boolean {
    return this.#nextCheckMs.has(process) || Rules.isInUse(process.image.parts.ledger) || this.#marks.has(process)
  }

  isBound(process: LocalProcess): boolean {
    return this.#hasSendsOrSenders(process) || this.#marks.mayFlagRemainInRecord(process)
  }

  delaysDeletion(process: LocalProcess): boolean {
    if (!this.isBound(process)) return false
    this.#beginPeriodicChecks(process)
    this.#parts.core.parts.fork(this.#checkUntilSendsAreDone(process))
    return true
  }

  countRefunds(process: LocalProcess): number {
    return process.image.parts.ledger?.refunds ?? 0
  }

  settle(process: LocalProcess, knownRefunds: number): Effect.Effect<Settlement> | undefined {
    const isCancelled = (): boolean => this.countRefunds(process) > knownRefunds
    if (!this.isBound(process) && !isCancelled()) return void this.#reportRefunds(this.#sendStates.get(process))
    const sendState = this.#sendStateOf(process)
    return Effect.suspend(() => {
      if (!sendState.isEnding) sendState.refunds = undefined
      sendState.unregisterAttemptCount++
      process.selfDeletion.drain(true)
      this.#beginPeriodicChecks(process)
      const resume = Effect.sync(() => {
        sendState.lastUnregisterMs = isCancelled() ? -Infinity : process.nowMs()
        if (--sendState.unregisterAttemptCount === 0 && !process.selfDeletion.hasStop) process.selfDeletion.drain(false)
      })
      // The caller learns of a refund once a read would show it.
      const awaitCommit = () => Effect.timeoutOption(process.snapshots!.awaitWrites() ?? Exit.void, UNREGISTER_WAIT_MS)
      const settlement = (): Effect.Effect<Settlement> =>
        isCancelled() ? Effect.as(awaitCommit(), "refunded") : Exit.succeed(!this.isBound(process))
      return Effect.ensuring(Effect.flatMap(this.#checkUntilSendsAreDone(process, isCancelled), settlement), resume)
    })
  }

  #cancelDeletion(sendState: SendState, send: Rules.StoredSend): void {
    const { process } = sendState.outbox
    process.image.changeLedger((ledger) => ({ ...ledger, refunds: this.countRefunds(process) + 1 }))
    if (!sendState.isEnding) return
    sendState.refunds = undefined
    process.selfDeletion.cancel()
    process.warn(describeCancellation(process, send), `refund ${process.sworm}`)
  }

  /**
   * Records a refund that the deletion of the process will discard. After a `stop`, it is reported before the turn is
   * stored. An `unregister` may still fail, so its report waits.
   */
  #recordRefund(sendState: SendState, send: Rules.StoredSend): void {
    sendState.refunds = { first: sendState.refunds?.first ?? send, count: (sendState.refunds?.count ?? 0) + 1 }
    if (sendState.outbox.process.image.isStopping) this.#reportRefunds(sendState)
  }

  /** Reports the refunds that are discarded, once the deletion of the process is certain. */
  #reportRefunds(sendState: SendState | undefined): void {
    if (sendState?.refunds === undefined || !sendState.isEnding) return
    const detail = describeDiscarded(sendState.refunds.first, sendState.refunds.count)
    sendState.refunds = undefined
    this.#parts.core.reports.emit({ _tag: "SendsDropped", ref: sendState.outbox.process.ref, detail })
  }

  /**
   * Checks the sends of a process at short intervals, until none are left to wait for or `UNREGISTER_WAIT_MS` has
   * passed.
   */
  #checkUntilSendsAreDone(process: LocalProcess, isCancelled = (): boolean => false): Effect.Effect<void> {
    const untilMs = process.nowMs() + UNREGISTER_WAIT_MS
    let checkCount = 0
    return Effect.whileLoop({
      while: () => this.#nextCheckMs.has(process) && process.nowMs() < untilMs && !isCancelled(),
      body: () =>
        this.#parts.durable.isPrivate && checkCount++ < MAX_INSTANT_CHECKS
          ? Effect.yieldNow
          : Effect.sleep(URGENT_CHECK_INTERVAL_MS),
      step: () => this.#checkSends(process)
    })
  }

  // ---- periodic checks

  #beginPeriodicChecks(process: LocalProcess): void {
    this.#nextCheckMs.set(process, -Infinity)
    this.#poll(this.#parts.core.parts.fork)
  }

  #checkSends(process: LocalProcess): void {
    if (process.status === "closed") this.#nextCheckMs.delete(process)
    if (!this.#nextCheckMs.has(process) || !settlesSends(process)) return
    if (!process.isServing) this.#respondToQueries(process, [...process.queued])
    const { core } = this.#parts
    const sendState = this.#sendStateOf(process)
    const { outbox, senders } = sendState
    const unfit = Rules.isInUse(process.image.parts.ledger) ? whyCannotUseSends(process) : undefined
    if (unfit !== undefined) {
      const text =
        `"${process.name}" of "${process.sworm}" keeps its sends and senders, and can't go on with them: ${unfit}`
      return core.reports.warnAbout(process, text, `unfit sender ${process.sworm}`)
    }
    this.#deliver(sendState)
    senders.due(process.isDraining).forEach((query) => core.parts.fork(query))
    outbox.forgetFinishedSends()
    if (!process.isFree) return
    const { snapshots } = process
    // A snapshot is scheduled if the process hasn't been stored in its current epoch. Sends are delivered, and the
    // `hasSends` flag is removed, only after such a write. Before a restart, no turn can make that write.
    if (snapshots?.packed !== undefined && !snapshots.isStoredInEpoch) {
      if (process.isServing) snapshots.schedule(STORE_AFTER_MS)
      else if (!snapshots.lock.isBusy) snapshots.schedule(RETRY_MS)
      return
    }
    const msSinceLastStore = process.isDraining ? Infinity : process.nowMs() - sendState.storedMs
    if (msSinceLastStore + STEADY_CHECK_INTERVAL_MS < WRITE_AFTER_MS && senders.hasFewSenders) {
      this.#nextCheckMs.set(process, process.nowMs() + STEADY_CHECK_INTERVAL_MS)
    }
    if (outbox.hasReceipts || senders.hasDoneSenders) {
      if (msSinceLastStore < WRITE_AFTER_MS) return
      const ledgerBefore = process.image.parts.ledger
      this.beforeCommit(process)
      if (process.image.parts.ledger !== ledgerBefore) process.snapshots?.schedule(0)
    } else if (
      msSinceLastStore >= REMOVE_FLAG_AFTER_MS && !sendState.isUnmarking && this.#isStoredLedgerEmpty(process)
    ) {
      this.#removeSendsFlag(process, sendState)
    }
  }

  /** Whether the process is known to have no pending sends and no remembered senders, in memory or in the store. */
  #isStoredLedgerEmpty(process: LocalProcess): boolean {
    const { snapshots } = process
    if (Rules.isInUse(process.image.parts.ledger)) return false
    return snapshots?.packed === undefined ||
      (snapshots.isSettled && !Rules.isInUse(process.image.stored?.image.ledger))
  }

  #removeSendsFlag(process: LocalProcess, sendState: SendState): void {
    sendState.isUnmarking = true
    this.#parts.core.parts.fork(Effect.map(this.#marks.remove(process), (isRemoved) => {
      sendState.isUnmarking = false
      if (!isRemoved || this.#marks.has(process) || !process.isFree || !settlesSends(process)) return
      this.#nextCheckMs.delete(process)
      if (process.isServing && process.isDraining && process.image.isStopping) process.selfDeletion.stop()
    }))
  }
}
