/**
 * Runs the stored sends of one node (`protocol/rules/sends.ts` has the algorithm). A process gets a `SendState` with
 * its first send or delivery. It is then _tended_, that is, checked periodically, until its ledger is empty and the
 * mark in its claim is removed:
 *
 * ```text
 *   outbox.ts      a handler adds a send to its turn
 *   marks.ts       the claim is marked, before the snapshot is stored
 *   lane.ts        the stored send is delivered, or comes back
 *   receiving.ts   the receiver handles it, and records its sender
 *   deaths.ts      its node counts the deaths of the handler
 *   senders.ts     the receiver forgets senders that are done
 * ```
 *
 * A process is deleted only after that, so no pending send is lost, and no handled send is redelivered to a later
 * process with the same name.
 */
import { Context, Effect, Exit, Tracer } from "effect"
import { Deliver, type DoneQuery, IsDone, type Pin, PinAlias, type Return } from "../../messaging/calls/sendMessages.ts"
import type { DurableNames } from "../names/durableNames.ts"
import type { Hosted } from "../../model/hosted/hosted.ts"
import type { Envelope } from "../../process/envelope.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { SendArguments, SendsOwner } from "../../process/owner.ts"
import { mayCommitLedger } from "../../process/processSnapshots.ts"
import { encodeSpan } from "../../process/tracing.ts"
import { CurrentWriter } from "../../process/processImage.ts"
import * as Rules from "../../protocol/rules/sends.ts"
import { InvalidInput } from "../../SwormError.ts"
import { keyOf } from "../../util/keyOf.ts"
import { SendDeaths } from "./deaths.ts"
import { SendLane } from "./lane.ts"
import { Marks } from "./marks.ts"
import { Outbox } from "./outbox.ts"
import { encodeSend, invalidSend } from "./payloads.ts"
import { Post, type PostParts } from "./post.ts"
import { receive } from "./receiving.ts"
import { whyCannotUseSends, whyLogsAreRefused, whySendsAreRefused } from "./requirements.ts"
import { Senders } from "./senders.ts"
import { polling } from "../../util/loops.ts"
import { getOrInsert } from "../../util/getOrInsert.ts"

const TEND_INTERVAL_MS = 250
/**
 * How often a process in steady traffic is tended. Its own commits already deliver its sends and store its receipts.
 */
const STEADY_TEND_INTERVAL_MS = 1000
/** How often a process is tended while its deletion waits for its sends. */
const URGENT_TEND_INTERVAL_MS = 20
/**
 * How long receipts and forgotten senders wait for the next change of their process, before they get a write of their
 * own.
 */
const WRITE_AFTER_MS = 3000
/** A process whose epoch has changed is stored after this delay, unless another commit comes first. */
const STORE_AFTER_MS = 1000
/** How long the mark stays after the ledger was last in use, since the next send would have to store the mark again. */
const UNMARK_AFTER_MS = 5000
/** How long one attempt to unregister waits for the sends of the process. */
const SETTLE_MS = 2000
/** The number of checks without a pause on a single node with in-memory stores, where a test clock may stand still. */
const MAX_INSTANT_CHECKS = 100

const beginLedger = (process: LocalProcess): void => {
  if (process.image.parts.ledger === undefined) process.image.changeLedger(() => Rules.firstLedger(process.wallMs()))
}

/** The parts that handle the sends of one process. */
class SendState {
  readonly outbox: Outbox
  readonly senders: Senders
  readonly lanes = new Map<string, SendLane>()
  /** When the process last stored a ledger that was in use, or emptied it. */
  storedMs: number
  wasInUse = false
  isUnmarking = false
  /** The number of receivers that wait for an `IsDone` response that is computed outside a turn. */
  pendingQueryCount = 0
  /** Number of attempts to unregister the process that wait for its sends. */
  unregisterAttemptCount = 0
  /** When the last of those attempts ended. Another attempt may follow within `SETTLE_MS`. */
  lastUnregisterMs = -Infinity
  /** The returned sends whose `returned` handler has changed the state since the deletion of the process began. */
  refunds: { readonly first: Rules.StoredSend; readonly count: number } | undefined

  constructor(process: LocalProcess, post: Post, series: string) {
    this.outbox = new Outbox(process, series)
    this.senders = new Senders(process, post)
    this.storedMs = process.nowMs()
  }

  get isEnding(): boolean {
    const { process } = this.outbox
    return process.isDraining || process.nowMs() < this.lastUnregisterMs + SETTLE_MS
  }

  /** The `wait` of the lane of each pending send. */
  get waits(): ReadonlyArray<Rules.SendWait> {
    this.outbox.applyReceipts()
    const { pending } = this.outbox.process.image.parts.ledger ?? Rules.EMPTY_LEDGER
    return pending.map(({ name, sworm }) => this.lanes.get(keyOf(sworm, name))?.wait ?? Rules.NO_WAIT)
  }
}

export interface StoredSendsParts extends PostParts {
  readonly durable: DurableNames
  /** Whether the snapshot store has conditional writes. */
  readonly isFenced: boolean
}

/** The sends of a process, for operators. */
export interface SendsOfProcess {
  readonly process: LocalProcess
  readonly pending: ReadonlyArray<Rules.StoredSend>
  /** Why the first send to a receiver waits; `undefined` until an attempt has failed. */
  readonly why: (send: Rules.StoredSend) => string | undefined
}

export class StoredSends implements SendsOwner<LocalProcess> {
  readonly #parts: StoredSendsParts
  readonly #post: Post
  readonly #marks: Marks
  readonly #deaths = new SendDeaths()
  readonly #sendStates = new WeakMap<LocalProcess, SendState>()
  /** The tended processes, each with the time before which it needs no tending. */
  readonly #nextTendMs = new Map<LocalProcess, number>()
  readonly #poll = polling(TEND_INTERVAL_MS, () => this.#nextTendMs.size > 0, () => {
    const nowMs = this.#parts.core.parts.nowMs()
    for (const process of [...this.#nextTendMs.keys()]) if (this.#nextTendMs.get(process)! <= nowMs) this.#tend(process)
  })
  #lastSeries = 0

  constructor(parts: StoredSendsParts) {
    this.#parts = parts
    this.#post = new Post(parts)
    this.#marks = new Marks(parts.core, parts.durable)
    // A record with the mark is due, and would stay due unless the process is tended until the mark is removed.
    parts.durable.onMarkPreserved.connect((sworm, name) => {
      const process = parts.core.parts.processes.get(sworm, name)
      if (process !== undefined) this.#beginTending(process)
    })
  }

  /**
   * Checks a sworm before this node hosts it. Dies if any hosted sworm declares a send whose requirements aren't met.
   */
  check(hosted: Hosted): Effect.Effect<void> {
    return Effect.suspend(() => {
      const { core, isFenced } = this.#parts
      const detail = whySendsAreRefused([hosted, ...core.parts.processes.sworms()], isFenced) ??
        whyLogsAreRefused(hosted, isFenced)
      return detail === undefined ? Effect.void : Effect.die(new InvalidInput({ what: `sworm "${hosted.id}"`, detail }))
    })
  }

  /** The processes of this node that have sends or senders. */
  get all(): ReadonlyArray<SendsOfProcess> {
    return [...this.#nextTendMs.keys()].flatMap((process) => this.of(process) ?? [])
  }

  /** Returns `undefined` for a process that is not tended. */
  of(process: LocalProcess): SendsOfProcess | undefined {
    if (!this.#nextTendMs.has(process) || process.status === "closed") return undefined
    const { lanes, outbox } = this.#sendStateOf(process)
    const why = (send: Rules.StoredSend): string | undefined =>
      whyCannotUseSends(process, this.#parts.isFenced) ??
        (process.isServing
          ? lanes.get(keyOf(send.sworm, send.name))?.whyPending(send)
          : "its sender is moving, restarting or paused")
    return { process, pending: outbox.pending, why }
  }

  #sendStateOf(process: LocalProcess): SendState {
    const nextSeries = (): string => `${this.#parts.core.parts.node.section}/${++this.#lastSeries}`
    return getOrInsert(this.#sendStates, process, () => new SendState(process, this.#post, nextSeries()))
  }

  // ---- turns

  send(process: LocalProcess, request: SendArguments): Effect.Effect<void> {
    return Effect.withFiber((fiber) => {
      const writer = fiber.getRef(CurrentWriter)
      // A void writer ignores the send, but must record the attempt, because a stream that has lost a change has to
      // fail.
      if (writer?.isVoid === true) return Exit.succeed(writer.write(() => {}))
      const turn = process.image.ifOpen(writer)
      const span = Context.getOrUndefined(fiber.context, Tracer.ParentSpan)
      const unfit = whyCannotUseSends(process, this.#parts.isFenced)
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
        const lineage = this.#post.lineageOf({ sworm: encodedSend.sworm, name: pinned ?? encodedSend.name })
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

  handle(process: LocalProcess, envelope: Envelope): Effect.Effect<unknown> {
    const { message, payload, turn } = envelope
    const unfit = whyCannotUseSends(process, this.#parts.isFenced)
    if (unfit === undefined) beginLedger(process)
    if (message === Deliver) {
      const continuity = this.#parts.core.names.entry(process.sworm, process.name)?.claim?.continuity ?? 0
      const instanceId = (): string => this.#sendStateOf(process).outbox.instanceId
      const waits = (): ReadonlyArray<Rules.SendWait> => this.#sendStateOf(process).waits
      const facts = { continuity, unfit, instanceId, waits, deaths: this.#deaths }
      return receive(process, facts, envelope, payload as Rules.SendBatch)
    }
    if (message === IsDone) {
      const query = payload as DoneQuery
      return Effect.sync(() =>
        unfit === undefined
          ? this.#sendStateOf(process).outbox.isDone(query)
          : Rules.isDoneWith(process.image.parts.ledger ?? Rules.EMPTY_LEDGER, query.to, query)
      )
    }
    if (unfit !== undefined) return Exit.succeed(`the sender can't take part in sends: ${unfit}`)
    const sendState = this.#sendStateOf(process)
    return Effect.suspend(() => {
      if (message === PinAlias) return Exit.succeed(sendState.outbox.pin(payload as Pin))
      const onRefund = (send: Rules.StoredSend): void => this.#noteRefund(sendState, send)
      return sendState.outbox.takeBack(turn!, payload as Return, sendState.isEnding ? onRefund : undefined)
    })
  }

  /**
   * Responds to `IsDone` outside a turn if possible, and returns whether it does. The deletion of a receiver waits for
   * this response, so the response must not wait for a handler, which may itself be waiting for that deletion.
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

  #needsNoTurn(process: LocalProcess, { message }: Envelope): boolean {
    return message === IsDone && mayCommitLedger(process) &&
      whyCannotUseSends(process, this.#parts.isFenced) === undefined &&
      this.#sendStateOf(process).pendingQueryCount < Rules.MAX_PENDING_SENDS
  }

  rolledBack(process: LocalProcess): void {
    this.#sendStates.get(process)?.outbox.applyReceipts()
  }

  beforeCommit(process: LocalProcess): void {
    const sendState = this.#sendStates.get(process)
    sendState?.outbox.applyReceipts()
    sendState?.senders.removeDoneSenders()
  }

  /** Called before a snapshot with a ledger that is in use is stored. */
  mark(process: LocalProcess): Effect.Effect<boolean> {
    if (!this.#nextTendMs.has(process)) this.#beginTending(process)
    return this.#marks.set(process)
  }

  stored(process: LocalProcess): void {
    if (!this.#nextTendMs.has(process)) return
    const sendState = this.#sendStateOf(process)
    const isUsed = Rules.isInUse(process.image.stored?.image.ledger)
    if (isUsed || sendState.wasInUse) sendState.storedMs = process.nowMs()
    sendState.wasInUse = isUsed
    if (sendState.senders.isCrowded) {
      for (const query of sendState.senders.due(false)) {
        this.#parts.core.parts.fork(Effect.andThen(Effect.yieldNow, query))
      }
    }
    this.#deliver(sendState)
  }

  /** Called when a process begins to handle messages. */
  serves(process: LocalProcess): void {
    // A merge may have replaced the image that had called `stop`, in which case the draining ends.
    const isEnding = process.image.isStopping || (this.#sendStates.get(process)?.unregisterAttemptCount ?? 0) > 0
    if (process.isDraining && !isEnding && !process.isEnding) process.ending.drain(false)
    if (this.#hasWork(process)) this.#beginTending(process)
    if (process.waiting < 2) return
    // `IsDone` queries that arrived during the start would now wait for a handler, so they are taken out of the
    // mailbox.
    for (const envelope of process.queued.slice(1)) {
      if (this.#needsNoTurn(process, envelope) && process.cancel(envelope)) this.respondWithoutTurn(process, envelope)
    }
  }

  hasDelayedEnd(process: LocalProcess): boolean {
    return process.isDraining || (this.#sendStates.get(process)?.lastUnregisterMs ?? -Infinity) > -Infinity
  }

  dropped(process: LocalProcess): void {
    this.#sendStates.get(process)?.outbox.applyReceipts()
    this.#parts.core.reports.sendsReset(process.ref, process.image.parts.ledger?.pending.length ?? 0)
  }

  #deliver({ lanes, outbox }: SendState): void {
    const { core, isFenced } = this.#parts
    const { deliverable } = outbox
    if (deliverable.length === 0 || whyCannotUseSends(outbox.process, isFenced) !== undefined) return
    for (const send of deliverable) {
      const key = keyOf(send.sworm, send.name)
      if (lanes.has(key)) continue
      const lane = new SendLane({ post: this.#post, reports: core.reports }, outbox, send)
      lanes.set(key, lane)
      // The lane yields first, because the turn that has stored the send is still finishing.
      core.parts.fork(Effect.andThen(Effect.yieldNow, lane.run(() => lanes.delete(key))))
    }
  }

  // ---- deletion

  #hasWork(process: LocalProcess): boolean {
    return this.#nextTendMs.has(process) || Rules.isInUse(process.image.parts.ledger) || this.#marks.has(process)
  }

  isBound(process: LocalProcess): boolean {
    return this.#hasWork(process) || this.#marks.mayRemainInRecord(process)
  }

  delaysEnd(process: LocalProcess): boolean {
    if (!this.isBound(process)) return false
    this.#beginTending(process)
    this.#parts.core.parts.fork(this.#tendUntilSettled(process))
    return true
  }

  settle(process: LocalProcess): Effect.Effect<boolean> | undefined {
    if (!this.isBound(process)) return void this.#reportRefunds(this.#sendStates.get(process))
    const sendState = this.#sendStateOf(process)
    return Effect.suspend(() => {
      if (!sendState.isEnding) sendState.refunds = undefined
      sendState.unregisterAttemptCount++
      process.ending.drain(true)
      this.#beginTending(process)
      const resume = Effect.sync(() => {
        sendState.lastUnregisterMs = process.nowMs()
        if (--sendState.unregisterAttemptCount === 0 && !process.image.isStopping) process.ending.drain(false)
      })
      return Effect.map(Effect.ensuring(this.#tendUntilSettled(process), resume), () => !this.isBound(process))
    })
  }

  /**
   * Records a state change by `returned` that the deletion will discard. A `stop` is final, so the loss is reported
   * before the turn is stored. An `unregister` may still fail, so its report waits.
   */
  #noteRefund(sendState: SendState, send: Rules.StoredSend): void {
    sendState.refunds = { first: sendState.refunds?.first ?? send, count: (sendState.refunds?.count ?? 0) + 1 }
    if (sendState.outbox.process.image.isStopping) this.#reportRefunds(sendState)
  }

  /** Reports the discarded changes of `returned`, once the deletion of the process is certain. */
  #reportRefunds(sendState: SendState | undefined): void {
    if (sendState?.refunds === undefined || !sendState.isEnding) return
    const { count, first: { name, sworm, tag } } = sendState.refunds
    sendState.refunds = undefined
    const detail =
      `"${tag}" to "${name}" of "${sworm}"${count === 1 ? "" : ` and ${count - 1} more`} came back while ` +
      "it was ending, and the changes of returned are deleted with its state. Let returned pass them on if isEnding is set"
    this.#parts.core.reports.emit({ _tag: "SendsDropped", ref: sendState.outbox.process.ref, detail })
  }

  /** Tends a process at short intervals, until it needs no more tending or `SETTLE_MS` has passed. */
  #tendUntilSettled(process: LocalProcess): Effect.Effect<void> {
    const untilMs = process.nowMs() + SETTLE_MS
    let checkCount = 0
    return Effect.whileLoop({
      while: () => this.#nextTendMs.has(process) && process.nowMs() < untilMs,
      body: () =>
        this.#parts.durable.isPrivate && checkCount++ < MAX_INSTANT_CHECKS
          ? Effect.yieldNow
          : Effect.sleep(URGENT_TEND_INTERVAL_MS),
      step: () => this.#tend(process)
    })
  }

  // ---- tending

  #beginTending(process: LocalProcess): void {
    this.#nextTendMs.set(process, -Infinity)
    this.#poll(this.#parts.core.parts.fork)
  }

  #tend(process: LocalProcess): void {
    if (process.status === "closed") this.#nextTendMs.delete(process)
    if (!this.#nextTendMs.has(process) || !process.isServing) return
    const { core, isFenced } = this.#parts
    const sendState = this.#sendStateOf(process)
    const { outbox, senders } = sendState
    const unfit = Rules.isInUse(process.image.parts.ledger) ? whyCannotUseSends(process, isFenced) : undefined
    if (unfit !== undefined) {
      const text =
        `"${process.name}" of "${process.sworm}" keeps its sends and senders, and can't go on with them: ${unfit}`
      return core.reports.warnAbout(process, text, `unfit sender ${process.sworm}`)
    }
    this.#deliver(sendState)
    senders.due(process.isDraining).forEach((query) => core.parts.fork(query))
    outbox.tidy()
    if (!process.isFree) return
    const { snapshots } = process
    // Sends are delivered, and the mark is removed, only after a write in the current epoch.
    if (snapshots?.packed !== undefined && !snapshots.isStoredInEpoch) return snapshots.schedule(STORE_AFTER_MS)
    const quietMs = process.isDraining ? Infinity : process.nowMs() - sendState.storedMs
    if (quietMs + STEADY_TEND_INTERVAL_MS < WRITE_AFTER_MS && senders.hasFewSenders) {
      this.#nextTendMs.set(process, process.nowMs() + STEADY_TEND_INTERVAL_MS)
    }
    if (outbox.hasReceipts || senders.hasDoneSenders) {
      if (quietMs < WRITE_AFTER_MS) return
      const ledgerBefore = process.image.parts.ledger
      this.beforeCommit(process)
      if (process.image.parts.ledger !== ledgerBefore) process.snapshots?.schedule(0)
    } else if (quietMs >= UNMARK_AFTER_MS && !sendState.isUnmarking && this.#isStoredLedgerEmpty(process)) {
      this.#unmark(process, sendState)
    }
  }

  /** Whether the store is known to have no ledger of the process that is in use. */
  #isStoredLedgerEmpty(process: LocalProcess): boolean {
    const { snapshots } = process
    if (Rules.isInUse(process.image.parts.ledger)) return false
    return snapshots?.packed === undefined ||
      (snapshots.isSettled && !Rules.isInUse(process.image.stored?.image.ledger))
  }

  #unmark(process: LocalProcess, sendState: SendState): void {
    sendState.isUnmarking = true
    this.#parts.core.parts.fork(Effect.map(this.#marks.remove(process), (isRemoved) => {
      sendState.isUnmarking = false
      if (!isRemoved || this.#marks.has(process) || !process.isFree || !process.isServing) return
      this.#nextTendMs.delete(process)
      if (process.isDraining && process.image.isStopping) process.ending.stop()
    }))
  }
}
