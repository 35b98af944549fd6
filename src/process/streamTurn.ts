/**
 * The changes of a reply stream of an `"eachCall"` process. The stream runs beside the handlers, and changes the same image.
 * Before its next element or its end, an empty turn commits them. A turn that ends earlier commits those made so far.
 *
 * The image has the number of each stream's last change (`Image.streamed`). Whatever takes the image back also takes that number
 * back, so the stream finds that its changes are discarded. It ignores further ones, and fails instead of its next element.
 */
import { Effect, Exit, Fiber, type Ref } from "effect"
import { CallError } from "../SwormError.ts"
import { isUninterruptible } from "../util/effectInternals.ts"
import { callError, type Envelope } from "./envelope.ts"
import { capture, type Image, setStreamed, streamedOf } from "./image/image.ts"
import type { OwnerOf } from "./owner.ts"
import { commitOwnTurn, type TurnTaker } from "./ownTurns.ts"
import { Turn, type TurnOwner } from "./turn.ts"
import { refuseIfUnindexable } from "./indexedTurn.ts"

/** How long a stream waits for the commit of its changes. */
const COMMIT_MS = 30_000

export interface StreamingProcess extends TurnOwner, TurnTaker {
  readonly owner: Pick<OwnerOf<this>, "deadlines">
  readonly snapshots: TurnTaker["snapshots"]
  readonly handlers: TurnTaker["handlers"] & { beginNested(envelope: Envelope): void }
  readonly mailbox: { addCommit(envelope: Envelope, isFirst: boolean): void }
}

const isSame = (a: Image, b: Image | undefined): boolean =>
  a.state === b?.state && a.agenda === b?.agenda && a.ledger === b?.ledger && a.lastWrite === b?.lastWrite

let lastChange = 0

export class StreamTurn extends Turn {
  /** The state at the stream's start. A restart of the process replaces it. */
  readonly state: Ref.Ref<unknown>
  readonly #process: StreamingProcess
  /** The message whose handler has called for this stream reentrantly, and may wait for its elements. */
  readonly #reader: Envelope | undefined
  /** The number of its last change, until its commit begins. */
  #pending: number | undefined
  /** The image after that change, if only this stream has changed the stored one. */
  #ownImage: Image | undefined
  #hasWrites = false
  #hasCommitted = false
  #hasStopped = false
  #isOver = false

  constructor(process: StreamingProcess, envelope: Envelope) {
    super(process)
    this.#process = process
    this.#reader = process.atHand === envelope ? undefined : process.atHand
    this.state = process.state
  }

  override get isOfStream(): boolean {
    return true
  }

  override get isOpen(): boolean {
    return !this.#isOver
  }

  override get isVoid(): boolean {
    return this.isOpen && (this.#isCutOff || this.#isDiscarded)
  }

  override get seesPendingWrites(): boolean {
    return this.#hasWrites
  }

  get hasStopped(): boolean {
    return this.#hasStopped
  }

  /** Whether any of its changes is stored, or is still in the image. */
  get hasEffect(): boolean {
    return this.#hasCommitted || streamedOf(this.#process)?.has(this) === true
  }

  /** Whether it has failed, and its running code is ignored. Finalizers count if there is a change for them to clean up. */
  get #isCutOff(): boolean {
    return this.isOverloaded && !(this.hasEffect && isUninterruptible())
  }

  get #isDiscarded(): boolean {
    const process = this.#process
    return process.status === "restarting" || process.state !== this.state ||
      (this.#pending !== undefined && streamedOf(process)?.get(this) !== this.#pending)
  }

  override change<A>(change: () => A): A | undefined {
    if (this.#isOver) return change()
    if (this.#isCutOff) return undefined
    const process = this.#process
    // a move may have taken a part of the image
    const isTooLate = process.status === "frozen" && process.isFree && process.lifecycle.step !== "streams"
    if (isTooLate || this.#isDiscarded) return void (this.#pending = ++lastChange)
    const before = capture(process)
    const isAlone = isSame(before, this.#pending === undefined ? process.snapshots!.lastImage : this.#ownImage)
    if (this.#pending === undefined) this.advance()
    setStreamed(process, this, this.#pending = ++lastChange)
    const result = change()
    const after = capture(process)
    this.#hasWrites ||= after.lastWrite !== before.lastWrite
    this.#ownImage = isAlone ? after : undefined
    return result
  }

  /** Undoes the pending changes, unless other code has built on them, or has stored some. */
  override overload(error: CallError): void {
    super.overload(error)
    const { isFree, snapshots } = this.#process
    const isUnstored = snapshots!.isSettled && snapshots!.lastImage?.streamed?.has(this) !== true
    if (!isFree || !isUnstored || !isSame(capture(this.#process), this.#ownImage)) return
    snapshots!.rollBack()
    this.#clearPending()
  }

  override noteCommit(): void {
    this.#hasCommitted = true
  }

  #clearPending(): void {
    this.#hasWrites = false
    setStreamed(this.#process, this, this.#pending = this.#ownImage = undefined)
  }

  /** Commits the pending changes and a `stop`. An error fails the stream. */
  #commit(stop?: Effect.Effect<void>): Effect.Effect<void, CallError> {
    const [process, isStop] = [this.#process, stop !== undefined]
    const turn = Effect.suspend(() => {
      const isDiscarded = this.#isDiscarded
      this.#hasCommitted = this.hasEffect || isStop
      this.#clearPending()
      return isDiscarded ? callError(process, "OutcomeUnknown", "its last changes were discarded") : stop ?? Effect.void
    })
    const committed = commitOwnTurn(process, turn, process.owner.deadlines, COMMIT_MS, (envelope) => {
      if (this.#reader !== undefined && process.atHand === this.#reader) process.handlers.beginNested(envelope)
      // a `stop` goes first, or it would delete what the waiting calls are told is stored
      else if (process.status === "running") process.mailbox.addCommit(envelope, isStop)
      else process.receive(envelope)
    })
    return Effect.tapError(committed, (error) => Exit.succeed(super.overload(error)))
  }

  /** Commits a `stop` at once, since the stream may never have another element. The commit outlasts the reader. */
  commitStop(stop: Effect.Effect<void>): Effect.Effect<void> {
    if (this.#hasStopped || this.#isCutOff) return Effect.void
    this.#hasStopped = true
    return Effect.asVoid(Fiber.await(Effect.runForkWith(this.#process.type.context)(this.#commit(stop))))
  }

  /** Holds back the outcome of a step of the stream until its changes are stored. */
  stored<A>(exit: Exit.Exit<A, unknown>): Effect.Effect<A, unknown> {
    if (this.#pending !== undefined) refuseIfUnindexable(this.#process, this)
    const outcome: Effect.Effect<A, unknown> = this.isOverloaded ? Exit.fail(this.overloadError) : exit
    return this.#pending === undefined ? outcome : Effect.andThen(this.#commit(), outcome)
  }

  /** Commits what a stream has changed whose reader has left, without holding that up. */
  end(): void {
    const process = this.#process
    this.#isOver = true
    if (this.#pending === undefined) return this.#clearPending()
    if (process.lifecycle.step === "streams" && !this.#isDiscarded) {
      // a frozen process takes no turn, so the changes become loose ones, listed under the process itself
      setStreamed(process, process, this.#pending)
      process.snapshots!.cadence.changed()
      return this.#clearPending()
    }
    const warn = ({ detail }: CallError): void =>
      process.warn(`The last changes of a stream of "${process.name}" may be lost: ${detail}`, "stream")
    Effect.runForkWith(process.type.context)(Effect.mapError(this.#commit(), warn))
  }

  /** Returns the error for the reader. Once the stream has changed something, none may say that a repetition is safe. */
  errorOf(error: unknown): unknown {
    const { name } = this.#process
    const isMisleading = error instanceof CallError && error.name === name && error.reason !== "Crashed"
    if (!isMisleading || (!this.#hasCommitted && this.#pending === undefined)) return error
    const why = error.detail.replace(/(\. This message|\. The call|: call again).*/, "")
    return new CallError({ name, reason: "OutcomeUnknown", detail: `its stream has failed after a change: ${why}` })
  }
}
