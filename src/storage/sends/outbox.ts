/**
 * The sends of one copy of a process: adds them to its turns, and keeps what it has learnt about them since. A receipt is
 * stored with the next change of the process, so it costs no write of its own: a repetition after a crash changes nothing.
 */
import { Effect, Exit, Fiber, Ref } from "effect"
import type { DoneQuery, Pin, Return } from "../../messaging/calls/sendMessages.ts"
import { equal } from "../../process/image/packedState.ts"
import type { LocalProcess } from "../../process/localProcess.ts"
import { decodeSpan } from "../../process/tracing.ts"
import type { Turn, Writer } from "../../process/processImage.ts"
import * as Rules from "../../protocol/rules/sends.ts"
import { CallError, Overloaded } from "../../SwormError.ts"
import { describe } from "../../util/describe.ts"
import { decodeReturned, toBytes } from "./payloads.ts"
import { TurnSteps } from "./steps.ts"
import { isTestClock } from "../../util/clocks.ts"
import { withIndexCheck } from "../../process/indexedTurn.ts"

/** This copy's knowledge of a send that it has made. It holds while the epoch stays: then no other copy has had the send. */
export interface OwnSend {
  readonly epoch: number
  /** The receiver's lineage before the send was stored, if this node knew it. */
  readonly continuity: number | undefined
  isTried: boolean
  mayHaveArrived: boolean
}

type UnnumberedSend = Omit<Rules.StoredSend, keyof Rules.SendId>

/** A fenced write has all pending sends. With many, it waits this long for each of them, so that their lanes share it. */
const CONFIRM_MS_PER_SEND = 0.1
const MANY_SENDS = 16

export class Outbox {
  /** The fenced write that has not begun yet. */
  #nextConfirm: Fiber.Fiber<boolean> | undefined
  readonly process: LocalProcess
  readonly #series: string
  /** Never goes back, even if a turn is undone: that turn may have been stored. */
  #lastNumber = 0
  readonly #own = new Map<number, OwnSend>()
  /** Sends with a receipt, which an image of the process still has. */
  readonly #handled = new Set<number | string>()
  /** Sends that their receivers have refused, each with the `copy` that has learnt that. */
  readonly #refused = new Map<number | string, { readonly refusal: Rules.Refusal; readonly copy: string }>()
  /** The returns that have got no response. Their turns may still commit, so these sends must not be delivered. */
  readonly #openReturns = new Map<number | string, Return>()
  /** The turns of `returned`. */
  readonly #returning = new WeakSet<Writer>()

  constructor(process: LocalProcess, series: string) {
    this.process = process
    this.#series = series
  }

  /** Nearly all sends are of this copy's series, and need no text. */
  #idOf({ number, series }: Rules.SendId): number | string {
    return series === this.#series ? number : `${number} ${series}`
  }

  /** Identifies this copy at its present epoch. */
  get copy(): string {
    return `${this.#series}@${this.process.epoch}`
  }

  /** Adds a send to the running turn; returns the error if there is no room for it. */
  add(turn: Writer, made: UnnumberedSend, continuity: number | undefined): CallError | undefined {
    const { process } = this
    this.applyReceipts()
    const ledger = process.image.parts.ledger ?? Rules.EMPTY_LEDGER
    const number = this.#lastNumber = Rules.nextNumber(Math.max(this.#lastNumber, ledger.lastNumber), process.wallMs())
    const send = { series: this.#series, number, ...made }
    const fits = (beside: Rules.Ledger): boolean => Rules.hasRoomFor(beside, send, this.#returning.has(turn))
    if (!fits(ledger)) {
      const before = turn.checkpoint.image.ledger?.lastNumber ?? 0
      const ofTurn = Rules.withoutSends(ledger, ({ number }) => number <= before)
      return fits(ofTurn) ? overloaded(process.name, ledger) : tooMany(process.name)
    }
    this.#own.set(number, { epoch: process.epoch, continuity, isTried: false, mayHaveArrived: false })
    process.image.changeLedger(() => Rules.withSend(ledger, send))
    return undefined
  }

  own({ series, number }: Rules.SendId): OwnSend | undefined {
    const own = series === this.#series ? this.#own.get(number) : undefined
    return own?.epoch === this.process.epoch ? own : undefined
  }

  get #stored(): ReadonlyArray<Rules.StoredSend> {
    return this.process.image.stored?.image.ledger?.pending ?? []
  }

  /** The stored sends that have no receipt. */
  get pending(): ReadonlyArray<Rules.StoredSend> {
    return this.hasReceipts ? this.#stored.filter((send) => !this.#handled.has(this.#idOf(send))) : this.#stored
  }

  /** The pending sends, if they may leave now: the process serves, and has stored them itself. */
  get deliverable(): ReadonlyArray<Rules.StoredSend> {
    return this.process.isServing && this.process.snapshots?.isStoredInEpoch === true ? this.pending : []
  }

  deliverableTo(to: Rules.SendAddress): ReadonlyArray<Rules.StoredSend> {
    const stored = this.process.isServing && this.process.snapshots?.isStoredInEpoch === true ? this.#stored : []
    return stored.filter((send) => Rules.isAddressedTo(send, to) && !this.#handled.has(this.#idOf(send)))
  }

  /** Makes a fenced write that begins after this moment; `true` proves that this is the latest copy. */
  readonly confirm: Effect.Effect<boolean> = Effect.suspend(() => {
    const { isServing, snapshots, type } = this.process
    // a process that restarts still has the state that its dead handler has left
    if (!isServing) return Exit.succeed(false)
    const pending = this.#stored.length
    if (pending < MANY_SENDS) return snapshots!.confirm
    // the clock of a test may stand still
    const pause = Effect.clockWith((clock) =>
      isTestClock(clock) ? Effect.yieldNow : Effect.sleep(pending * CONFIRM_MS_PER_SEND)
    )
    const shared = Effect.flatMap(pause, () => {
      this.#nextConfirm = undefined
      return this.process.isServing ? snapshots!.confirm : Exit.succeed(false)
    })
    return Fiber.join(this.#nextConfirm ??= Effect.runForkWith(type.context)(shared))
  })

  noteHandled(sends: ReadonlyArray<Rules.StoredSend>): void {
    for (const send of sends) this.#handled.add(this.#idOf(send))
  }

  noteRefused(send: Rules.StoredSend, refusal: Rules.Refusal, copy: string): void {
    this.#refused.set(this.#idOf(send), { refusal, copy })
  }

  /** Returns the refusal of a send that must not be delivered again, since its receiver may have forgotten it. */
  readonly refusalOf = (send: Rules.StoredSend): Rules.Refusal | undefined => {
    const known = this.#refused.get(this.#idOf(send))
    return send.refusal ?? (known !== undefined && known.copy === this.copy ? known.refusal : undefined)
  }

  beginReturn(request: Return): void {
    this.#openReturns.set(this.#idOf(request), request)
  }

  endReturn(send: Rules.SendId): void {
    this.#openReturns.delete(this.#idOf(send))
  }

  openReturnOf(send: Rules.SendId): Return | undefined {
    return this.#openReturns.size === 0 ? undefined : this.#openReturns.get(this.#idOf(send))
  }

  get hasReceipts(): boolean {
    return this.#handled.size > 0
  }

  readonly #withReceipts = (ledger: Rules.Ledger): Rules.Ledger => {
    const rest = Rules.withoutSends(ledger, (send) => this.#handled.has(this.#idOf(send)))
    return this.#refused.size === 0 ? rest : Rules.withRefusals(rest, this.refusalOf)
  }

  /** Removes the sends with a receipt from the present image, and records the refusals in it. */
  applyReceipts(): void {
    if (this.hasReceipts || this.#refused.size > 0) this.process.image.changeLedger(this.#withReceipts)
  }

  /** Forgets the sends that no image has: neither the stored one, nor the present one, nor one that a rollback would restore. */
  tidy(): void {
    const { image } = this.process
    const left = new Set<number | string>()
    const collect = (ledger: Rules.Ledger | undefined): void =>
      ledger?.pending.forEach((send) => left.add(this.#idOf(send)))
    collect(image.stored?.image.ledger)
    collect(image.parts.ledger)
    for (const writer of [...image.history.turns, ...image.history.authorsSince(0)]) {
      if (typeof writer !== "string") collect(writer.checkpoint.image.ledger)
    }
    for (const id of this.#handled) if (!left.has(id)) this.#handled.delete(id)
    for (const id of this.#refused.keys()) if (!left.has(id)) this.#refused.delete(id)
    for (const id of this.#openReturns.keys()) if (!left.has(id)) this.#openReturns.delete(id)
    for (const number of this.#own.keys()) if (!left.has(number)) this.#own.delete(number)
  }

  /** Whether this copy has made the send. Otherwise it may be an outdated copy, whose image is from before the send. */
  #hasMade(ledger: Rules.Ledger, { number, series }: Rules.SendId): boolean {
    return series === this.#series && ledger.lastNumber >= number
  }

  /** Like `isDone`, but needs no turn: it answers from the stored image, and stores the receipts that this lacks. */
  isDoneBesideTurns(query: DoneQuery): Effect.Effect<boolean> {
    const { image, snapshots } = this.process
    const stored = (): Rules.Ledger => image.stored?.image.ledger ?? Rules.EMPTY_LEDGER
    const isDone = (ledger: Rules.Ledger): boolean => Rules.isDoneWith(ledger, query.to, query)
    if (!isDone(this.#withReceipts(stored()))) return Exit.succeed(false)
    const needsProof = !this.#hasMade(stored(), query)
    if (isDone(stored()) && !needsProof && snapshots!.isStoredInEpoch) return Exit.succeed(true)
    return Effect.map(snapshots!.commitLedger(this.#withReceipts, needsProof), (is) => is && isDone(stored()))
  }

  // ---- turns

  /** Answers a receiver that wants to forget this sender. */
  isDone(query: DoneQuery): boolean {
    this.applyReceipts()
    const ledger = this.process.image.parts.ledger ?? Rules.EMPTY_LEDGER
    if (!Rules.isDoneWith(ledger, query.to, query)) return false
    if (!this.#hasMade(ledger, query)) this.process.image.changeLedger(Rules.touchedLedger)
    return true
  }

  pin({ pinned, ...alias }: Pin): undefined {
    this.process.image.changeLedger((ledger) => Rules.withPin(ledger, alias, pinned))
  }

  /**
   * Runs `returned`, and removes the send in the same turn. Returns why it has not. `onRefund` is given for a process that is
   * ending, and is called if `returned` has changed its state.
   */
  takeBack(
    turn: Turn,
    { copy, refusal, ...id }: Return,
    onRefund: ((send: Rules.StoredSend) => void) | undefined
  ): Effect.Effect<string | undefined> {
    const { process } = this
    const send = process.image.parts.ledger?.pending.find((other) => Rules.isSameSend(other, id))
    if (send === undefined || copy !== this.copy) return Exit.succeed("another copy of the sender has it")
    const returned = process.type.implementation?.returned
    const decoded = returned === undefined
      ? Exit.fail("this program has none")
      : decodeReturned(process.type, send, refusal, onRefund !== undefined)
    if (decoded._tag === "Failure") {
      return Exit.succeed(
        `it has come back, and is kept for a program whose returned can read it: ${describe(decoded)}`
      )
    }
    const before = onRefund === undefined ? undefined : stateBytesOf(process)
    this.#returning.add(turn)
    return new TurnSteps(process, turn).run(() => {
      process.image.changeLedger((ledger) => Rules.withoutReturned(ledger, send))
      const handled = withIndexCheck(process, returned!(decoded.value, process.self))
      const span = decodeSpan(send.span)
      return span === undefined ? handled : Effect.withParentSpan(handled, span)
    }, (exit) => {
      if (exit._tag === "Failure") return `it has come back, and returned has died: ${describe(exit)}`
      if (before !== undefined && !equal(before, stateBytesOf(process))) onRefund!(send)
      return undefined
    })
  }
}

/** Encodes the state for a comparison, since a handler may change it in place. */
const stateBytesOf = ({ state, type }: LocalProcess): Uint8Array => {
  const bytes = toBytes(type.state, Ref.getUnsafe(state))
  return bytes._tag === "Success" ? bytes.value : new Uint8Array()
}

/** The error of a turn whose sends alone exceed the limits, so that no repetition can succeed. */
const tooMany = (name: string): CallError => {
  const detail = `one turn may make ${Rules.MAX_PENDING_SENDS} sends, of ${Rules.MAX_PENDING_BYTES} bytes together. ` +
    "This message has changed nothing, and would fail again: spread its sends over several turns, with a timer"
  return new CallError({ name, reason: "Encoding", detail })
}

const overloaded = (name: string, { pending }: Rules.Ledger): Overloaded => {
  const [first] = pending
  const detail =
    `it has ${pending.length} pending sends, and no room for more: ${Rules.MAX_PENDING_SENDS} are allowed, of ` +
    `${Rules.MAX_PENDING_BYTES} bytes together. The oldest is to "${first?.name}" of "${first?.sworm}". This message has ` +
    "changed nothing: repeat it later, unless its own sends exceed that"
  return new Overloaded({ name, reason: "MailboxFull", detail })
}
