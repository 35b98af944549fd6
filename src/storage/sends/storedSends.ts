/**
 * Stored sends on one node (`protocol/rules/sends.ts` has the algorithm). A process gets an `Office` with its first send or
 * delivery, and is tended until its ledger is empty and its mark is removed:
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
 * A name ends only after that: so no pending send is lost, and no handled one is repeated to a later process of the name.
 */
import { Context, Effect, Exit, Tracer } from "effect"
import { Deliver, type DoneQuery, IsDone, type Pin, PinAlias, type Return } from "../../messaging/calls/sendMessages.ts"
import type { DurableNames } from "../names/durableNames.ts"
import type { Hosted } from "../../model/hosted/hosted.ts"
import type { Envelope } from "../../process/envelope.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import type { SendArguments, SendsOwner } from "../../process/owner.ts"
import { takesLedger } from "../../process/processSnapshots.ts"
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
import { whyLogsAreRefused, whySendsAreRefused, whyUnfit } from "./requirements.ts"
import { Senders } from "./senders.ts"
import { polling } from "../../util/loops.ts"
import { getOrInsert } from "../../util/getOrInsert.ts"

const TEND_MS = 250
/** How often a process in steady traffic is tended: its commits deliver its sends and store its receipts. */
const STEADY_MS = 1000
/** How often a process is tended whose end waits for that. */
const URGENT_MS = 20
/** How long receipts and forgotten senders wait for the next change of their process, before they get a write of their own. */
const WRITE_AFTER_MS = 3000
/** How soon a process is stored that has got another epoch, if nothing else does that. */
const STORE_AFTER_MS = 1000
/** How long the mark stays after that, since the next send would have to store it again. */
const UNMARK_AFTER_MS = 5000
/** How long one attempt to unregister waits for the sends of the process. */
const SETTLE_MS = 2000
/** Looks without a pause on a single node with its stores in memory, whose clock may be a test's, and stand still. */
const INSTANT_LOOKS = 100

const beginLedger = (process: LocalProcess): void => {
  if (process.image.parts.ledger === undefined) process.image.changeLedger(() => Rules.firstLedger(process.wallMs()))
}

/** The parts that handle the sends of one process. */
class Office {
  readonly outbox: Outbox
  readonly senders: Senders
  readonly lanes = new Map<string, SendLane>()
  /** When the process last stored a ledger that was in use, or emptied it. */
  storedMs: number
  wasInUse = false
  isUnmarking = false
  /** Number of receivers that wait for an answer which takes no turn. */
  answering = 0
  /** Number of attempts to unregister the process that wait for its sends. */
  settling = 0
  /** When the last of them gave up. Another may follow within `SETTLE_MS`. */
  settledMs = -Infinity
  /** Sends whose `returned` has changed the state since the process began to end. */
  refunds: { readonly first: Rules.StoredSend; readonly count: number } | undefined

  constructor(process: LocalProcess, post: Post, series: string) {
    this.outbox = new Outbox(process, series)
    this.senders = new Senders(process, post)
    this.storedMs = process.nowMs()
  }

  get isEnding(): boolean {
    const { process } = this.outbox
    return process.isDraining || process.nowMs() < this.settledMs + SETTLE_MS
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
  readonly #offices = new WeakMap<LocalProcess, Office>()
  /** Has the time before which a process needs no tending. */
  readonly #tended = new Map<LocalProcess, number>()
  readonly #poll = polling(TEND_MS, () => this.#tended.size > 0, () => {
    const nowMs = this.#parts.core.parts.nowMs()
    for (const process of [...this.#tended.keys()]) if (this.#tended.get(process)! <= nowMs) this.#tend(process)
  })
  #lastSeries = 0

  constructor(parts: StoredSendsParts) {
    this.#parts = parts
    this.#post = new Post(parts)
    this.#marks = new Marks(parts.core, parts.durable)
    // a record with the mark is due, and would stay so
    parts.durable.onMarkPreserved.connect((sworm, name) => {
      const process = parts.core.parts.processes.get(sworm, name)
      if (process !== undefined) this.#beginTending(process)
    })
  }

  /** Called before this node hosts a sworm. Dies if that, or one that it hosts already, declares a send that can't be kept. */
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
    return [...this.#tended.keys()].flatMap((process) => this.of(process) ?? [])
  }

  /** Returns `undefined` for a process that is not tended. */
  of(process: LocalProcess): SendsOfProcess | undefined {
    if (!this.#tended.has(process) || process.status === "closed") return undefined
    const { lanes, outbox } = this.#officeOf(process)
    const why = (send: Rules.StoredSend): string | undefined =>
      whyUnfit(process, this.#parts.isFenced) ??
        (process.isServing
          ? lanes.get(keyOf(send.sworm, send.name))?.whyPending(send)
          : "its sender is moving, restarting or paused")
    return { process, pending: outbox.pending, why }
  }

  #officeOf(process: LocalProcess): Office {
    const nextSeries = (): string => `${this.#parts.core.parts.node.section}/${++this.#lastSeries}`
    return getOrInsert(this.#offices, process, () => new Office(process, this.#post, nextSeries()))
  }

  // ---- turns

  send(process: LocalProcess, request: SendArguments): Effect.Effect<void> {
    return Effect.withFiber((fiber) => {
      const writer = fiber.getRef(CurrentWriter)
      // A void writer ignores the send, but must learn of it: a stream that has lost a change fails.
      if (writer?.isVoid === true) return Exit.succeed(writer.write(() => {}))
      const turn = process.image.ifOpen(writer)
      const span = Context.getOrUndefined(fiber.context, Tracer.ParentSpan)
      const unfit = whyUnfit(process, this.#parts.isFenced)
      if (unfit !== undefined) throw invalidSend(unfit)
      if (turn === undefined) {
        const why = "only a handler that may change the state can send, and only until it ends"
        // nobody may be watching the fiber that fails
        const text = `A send of "${process.name}" of "${process.sworm}" is refused: ${why}`
        process.warn(text, `late send ${process.sworm}`)
        throw invalidSend(why)
      }
      const made = encodeSend(process.type, request)
      const at = this.#parts.core.parts.directory.find(made.sworm, made.name)
      const pinned = at?.name === made.name ? undefined : at?.name
      const overload = process.image.write(turn, "send", () => {
        beginLedger(process)
        const send = { pinned, span: span === undefined ? null : encodeSpan(span), ...made }
        const lineage = this.#post.lineageOf({ sworm: made.sworm, name: pinned ?? made.name })
        return this.#officeOf(process).outbox.add(turn, send, lineage)
      })
      if (overload === undefined) return Effect.void
      turn.abort(overload)
      // a cast has no caller that would get the error
      const text = `A turn of "${process.name}" of "${process.sworm}" is undone: ${overload.detail}`
      process.warn(text, `full outbox ${process.sworm}`)
      return Effect.interrupt
    })
  }

  handle(process: LocalProcess, envelope: Envelope): Effect.Effect<unknown> {
    const { message, payload, turn } = envelope
    const unfit = whyUnfit(process, this.#parts.isFenced)
    if (unfit === undefined) beginLedger(process)
    if (message === Deliver) {
      const continuity = this.#parts.core.names.entry(process.sworm, process.name)?.claim?.continuity ?? 0
      const copy = (): string => this.#officeOf(process).outbox.copy
      const waits = (): ReadonlyArray<Rules.SendWait> => this.#officeOf(process).waits
      const facts = { continuity, unfit, copy, waits, deaths: this.#deaths }
      return receive(process, facts, envelope, payload as Rules.SendBatch)
    }
    if (message === IsDone) {
      const query = payload as DoneQuery
      return Effect.sync(() =>
        unfit === undefined
          ? this.#officeOf(process).outbox.isDone(query)
          : Rules.isDoneWith(process.image.parts.ledger ?? Rules.EMPTY_LEDGER, query.to, query)
      )
    }
    if (unfit !== undefined) return Exit.succeed(`the sender can't take part in sends: ${unfit}`)
    const office = this.#officeOf(process)
    return Effect.suspend(() => {
      if (message === PinAlias) return Exit.succeed(office.outbox.pin(payload as Pin))
      const onRefund = (send: Rules.StoredSend): void => this.#noteRefund(office, send)
      return office.outbox.takeBack(turn!, payload as Return, office.isEnding ? onRefund : undefined)
    })
  }

  /** The deletion of a receiver waits for `IsDone`, so that must not wait for a handler, which may be waiting for the deletion. */
  answersBesideTurns(process: LocalProcess, envelope: Envelope): boolean {
    if (!this.#needsNoTurn(process, envelope)) return false
    const office = this.#officeOf(process)
    office.answering++
    this.#parts.core.parts.fork(Effect.map(office.outbox.isDoneBesideTurns(envelope.payload as DoneQuery), (isDone) => {
      office.answering--
      envelope.answer(Exit.succeed(isDone))
    }))
    return true
  }

  #needsNoTurn(process: LocalProcess, { message }: Envelope): boolean {
    return message === IsDone && takesLedger(process) && whyUnfit(process, this.#parts.isFenced) === undefined &&
      this.#officeOf(process).answering < Rules.MAX_PENDING_SENDS
  }

  rolledBack(process: LocalProcess): void {
    this.#offices.get(process)?.outbox.applyReceipts()
  }

  beforeCommit(process: LocalProcess): void {
    const office = this.#offices.get(process)
    office?.outbox.applyReceipts()
    office?.senders.applyAnswers()
  }

  /** Called before a snapshot with a ledger that is in use is stored. */
  mark(process: LocalProcess): Effect.Effect<boolean> {
    if (!this.#tended.has(process)) this.#beginTending(process)
    return this.#marks.set(process)
  }

  stored(process: LocalProcess): void {
    if (!this.#tended.has(process)) return
    const office = this.#officeOf(process)
    const isUsed = Rules.isInUse(process.image.stored?.image.ledger)
    if (isUsed || office.wasInUse) office.storedMs = process.nowMs()
    office.wasInUse = isUsed
    if (office.senders.isCrowded) {
      for (const question of office.senders.due(false)) {
        this.#parts.core.parts.fork(Effect.andThen(Effect.yieldNow, question))
      }
    }
    this.#deliver(office)
  }

  /** Called when a process begins to handle messages. */
  serves(process: LocalProcess): void {
    // a merge may have replaced the image that had called `stop`
    const isEnding = process.image.isStopping || (this.#offices.get(process)?.settling ?? 0) > 0
    if (process.isDraining && !isEnding && !process.isEnding) process.ending.drain(false)
    if (this.#hasWork(process)) this.#beginTending(process)
    if (process.waiting < 2) return
    // Messages that have arrived during the start would now wait for a handler.
    for (const envelope of process.queued.slice(1)) {
      if (this.#needsNoTurn(process, envelope) && process.cancel(envelope)) this.answersBesideTurns(process, envelope)
    }
  }

  hasDelayedEnd(process: LocalProcess): boolean {
    return process.isDraining || (this.#offices.get(process)?.settledMs ?? -Infinity) > -Infinity
  }

  dropped(process: LocalProcess): void {
    this.#offices.get(process)?.outbox.applyReceipts()
    this.#parts.core.reports.sendsReset(process.ref, process.image.parts.ledger?.pending.length ?? 0)
  }

  #deliver({ lanes, outbox }: Office): void {
    const { core, isFenced } = this.#parts
    const { deliverable } = outbox
    if (deliverable.length === 0 || whyUnfit(outbox.process, isFenced) !== undefined) return
    for (const send of deliverable) {
      const key = keyOf(send.sworm, send.name)
      if (lanes.has(key)) continue
      const lane = new SendLane({ post: this.#post, reports: core.reports }, outbox, send)
      lanes.set(key, lane)
      // not at once: the turn that has stored the send is still ending
      core.parts.fork(Effect.andThen(Effect.yieldNow, lane.run(() => lanes.delete(key))))
    }
  }

  // ---- ends

  #hasWork(process: LocalProcess): boolean {
    return this.#tended.has(process) || Rules.isInUse(process.image.parts.ledger) || this.#marks.has(process)
  }

  isBound(process: LocalProcess): boolean {
    return this.#hasWork(process) || this.#marks.mayLinger(process)
  }

  delaysEnd(process: LocalProcess): boolean {
    if (!this.isBound(process)) return false
    this.#beginTending(process)
    this.#parts.core.parts.fork(this.#tendUntilSettled(process))
    return true
  }

  settle(process: LocalProcess): Effect.Effect<boolean> | undefined {
    if (!this.isBound(process)) return void this.#reportRefunds(this.#offices.get(process))
    const office = this.#officeOf(process)
    return Effect.suspend(() => {
      if (!office.isEnding) office.refunds = undefined
      office.settling++
      process.ending.drain(true)
      this.#beginTending(process)
      const resume = Effect.sync(() => {
        office.settledMs = process.nowMs()
        if (--office.settling === 0 && !process.image.isStopping) process.ending.drain(false)
      })
      return Effect.map(Effect.ensuring(this.#tendUntilSettled(process), resume), () => !this.isBound(process))
    })
  }

  /** A `stop` is final, so its loss is reported before the turn is stored. An `unregister` may yet fail. */
  #noteRefund(office: Office, send: Rules.StoredSend): void {
    office.refunds = { first: office.refunds?.first ?? send, count: (office.refunds?.count ?? 0) + 1 }
    if (office.outbox.process.image.isStopping) this.#reportRefunds(office)
  }

  /** Reports the refunds of a process that ends for certain. */
  #reportRefunds(office: Office | undefined): void {
    if (office?.refunds === undefined || !office.isEnding) return
    const { count, first: { name, sworm, tag } } = office.refunds
    office.refunds = undefined
    const detail =
      `"${tag}" to "${name}" of "${sworm}"${count === 1 ? "" : ` and ${count - 1} more`} came back while ` +
      "it was ending, and the changes of returned are deleted with its state. Let returned pass them on if isEnding is set"
    this.#parts.core.reports.emit({ _tag: "SendsDropped", ref: office.outbox.process.ref, detail })
  }

  /** Tends a process often, until that is over or for `SETTLE_MS`. */
  #tendUntilSettled(process: LocalProcess): Effect.Effect<void> {
    const untilMs = process.nowMs() + SETTLE_MS
    let looks = 0
    return Effect.whileLoop({
      while: () => this.#tended.has(process) && process.nowMs() < untilMs,
      body: () => this.#parts.durable.isPrivate && looks++ < INSTANT_LOOKS ? Effect.yieldNow : Effect.sleep(URGENT_MS),
      step: () => this.#tend(process)
    })
  }

  // ---- tending

  #beginTending(process: LocalProcess): void {
    this.#tended.set(process, -Infinity)
    this.#poll(this.#parts.core.parts.fork)
  }

  #tend(process: LocalProcess): void {
    if (process.status === "closed") this.#tended.delete(process)
    if (!this.#tended.has(process) || !process.isServing) return
    const { core, isFenced } = this.#parts
    const office = this.#officeOf(process)
    const { outbox, senders } = office
    const unfit = Rules.isInUse(process.image.parts.ledger) ? whyUnfit(process, isFenced) : undefined
    if (unfit !== undefined) {
      const text =
        `"${process.name}" of "${process.sworm}" keeps its sends and senders, and can't go on with them: ${unfit}`
      return core.reports.warnAbout(process, text, `unfit sender ${process.sworm}`)
    }
    this.#deliver(office)
    senders.due(process.isDraining).forEach((question) => core.parts.fork(question))
    outbox.tidy()
    if (!process.isFree) return
    const { snapshots } = process
    // sends leave, and the mark goes, only after a write in the present epoch
    if (snapshots?.packed !== undefined && !snapshots.isStoredInEpoch) return snapshots.schedule(STORE_AFTER_MS)
    const quietMs = process.isDraining ? Infinity : process.nowMs() - office.storedMs
    if (quietMs + STEADY_MS < WRITE_AFTER_MS && senders.areFew) this.#tended.set(process, process.nowMs() + STEADY_MS)
    if (outbox.hasReceipts || senders.hasAnswers) {
      if (quietMs < WRITE_AFTER_MS) return
      const before = process.image.parts.ledger
      this.beforeCommit(process)
      if (process.image.parts.ledger !== before) process.snapshots?.schedule(0)
    } else if (quietMs >= UNMARK_AFTER_MS && !office.isUnmarking && this.#isEmpty(process)) {
      this.#unmark(process, office)
    }
  }

  /** Whether the store is known to have no ledger of the process that is in use. */
  #isEmpty(process: LocalProcess): boolean {
    const { snapshots } = process
    if (Rules.isInUse(process.image.parts.ledger)) return false
    return snapshots?.packed === undefined ||
      (snapshots.isSettled && !Rules.isInUse(process.image.stored?.image.ledger))
  }

  #unmark(process: LocalProcess, office: Office): void {
    office.isUnmarking = true
    this.#parts.core.parts.fork(Effect.map(this.#marks.remove(process), (isRemoved) => {
      office.isUnmarking = false
      if (!isRemoved || this.#marks.has(process) || !process.isFree || !process.isServing) return
      this.#tended.delete(process)
      if (process.isDraining && process.image.isStopping) process.ending.stop()
    }))
  }
}
