/**
 * Tracks and commits the changes that a reply stream makes to its process. The stream runs beside the handlers, and
 * changes the same data. Before its next element or its end, an empty turn commits its pending changes. If a rollback
 * has removed any of them, the stream fails instead.
 */
import { Effect, Exit, Fiber, type Ref } from "effect"
import { CallError } from "../../SwormError.ts"
import { isUninterruptible } from "../../util/effect/effectInternals.ts"
import type { OwnerOf } from "../owner.ts"
import type { ProcessBase } from "../processBase.ts"
import { rejectIfUnindexable } from "../state/indexKeyCheck.ts"
import { type ProcessImage, STATE, Writer } from "../state/processImage.ts"
import { asOutcomeUnknown, callError, type Envelope } from "./envelope.ts"
import { runExplicitCommit } from "./explicitCommits.ts"

/** How long a stream waits for the commit of its changes. */
export const COMMIT_TIMEOUT_MS = 30_000

const DISCARDED_DETAIL = "its last changes were discarded"
const ADVICE = ". The rollback of a concurrent turn can cause this. In a finalizer, make changes with Process.commit"

export interface StreamingProcess extends ProcessBase {
  readonly owner: Pick<OwnerOf<this>, "deadlines">
  readonly handlers: { beginNested(envelope: Envelope): void }
  readonly mailbox: { addCommit(envelope: Envelope, isFirst: boolean): void }
}

/**
 * Applies the changes of a stream in a process that doesn't store each turn. The changes count immediately, so no
 * rollback can remove them.
 */
export class ImmediateWriter extends Writer {
  readonly kind = "stream"
  readonly isOpen = true
  readonly isVoid = false
  readonly #handlers: { commitPartially(): void }

  constructor(image: ProcessImage, handlers: { commitPartially(): void }) {
    super(image)
    this.#handlers = handlers
  }

  write<A>(change: () => A): A {
    const result = change()
    this.#handlers.commitPartially()
    return result
  }

  onRolledBack(): void {}
}

/** Tracks the changes of one reply stream of an `"eachCall"` process, and commits them before each element. */
export class StreamWriter extends Writer {
  readonly kind = "stream"
  readonly #process: StreamingProcess
  /** The `Ref` of the state when the stream started. A restart gives the process a new `Ref`. */
  readonly #stateAtStart: Ref.Ref<unknown>
  /**
   * If the stream was opened by a reentrant call, the message of the outer handler, which may be waiting for the
   * stream's elements.
   */
  readonly #reentrantCaller: Envelope | undefined
  /** The stream's changes since its last commit. Once a change is discarded, all following changes are ignored. */
  #pendingChanges: "none" | "state" | "entries" | "discarded" = "none"
  /** The version of the process's data before the stream's first change that has not been rolled back. */
  #versionBeforeChanges = Infinity
  #hasStopped = false
  #isOpen = true

  constructor(process: StreamingProcess, envelope: Envelope) {
    super(process.image)
    this.#process = process
    this.#reentrantCaller = process.currentEnvelope === envelope ? undefined : process.currentEnvelope
    this.#stateAtStart = process.state
  }

  get isOpen(): boolean {
    return this.#isOpen
  }

  get isVoid(): boolean {
    return this.isOpen && (this.#isCutOff || this.#isDiscarded)
  }

  /** Whether the stream has pending writes to collections. Otherwise the stream reads only stored entries. */
  get hasWrittenEntries(): boolean {
    return this.#pendingChanges === "entries"
  }

  get hasStopped(): boolean {
    return this.#hasStopped
  }

  /** Whether the stream has made any change that has not been rolled back. */
  get hasEffect(): boolean {
    return this.#versionBeforeChanges < Infinity
  }

  /**
   * Whether the stream has failed, so that its further changes are ignored. The changes of finalizers still count if
   * the stream has made a change that they may have to clean up.
   */
  get #isCutOff(): boolean {
    return this.error !== undefined && !(this.hasEffect && isUninterruptible())
  }

  get #isDiscarded(): boolean {
    return this.#pendingChanges === "discarded" || this.#process.status === "restarting" ||
      this.#process.state !== this.#stateAtStart
  }

  write<A>(change: () => A): A | undefined {
    if (this.#isCutOff) return undefined
    const { isFree, lifecycle, status } = this.#process
    // The change is discarded if the process is frozen, since a move may have captured some of the process's data
    // already.
    const isTooLate = status === "frozen" && isFree && lifecycle.step !== "streams"
    if (isTooLate || this.#isDiscarded) return void (this.#pendingChanges = "discarded")
    if (this.#pendingChanges === "none") this.advance()
    this.#versionBeforeChanges = Math.min(this.#versionBeforeChanges, this.checkpoint.version)
    const { lastWrite } = this.image.parts
    const result = change()
    this.#pendingChanges = this.hasWrittenEntries || lastWrite !== this.image.parts.lastWrite ? "entries" : "state"
    return result
  }

  onRolledBack(version: number): void {
    if (this.#pendingChanges !== "none") this.#pendingChanges = "discarded"
    if (this.#versionBeforeChanges >= version) this.#versionBeforeChanges = Infinity
  }

  /**
   * Fails the stream, and rolls its pending changes back. They are not rolled back if other code has built on them, or
   * if a commit already includes some of them.
   */
  override abort(error: CallError): void {
    super.abort(error)
    const { checkpoint: { version }, image } = this
    if (
      this.#pendingChanges === "none" || this.#isDiscarded || !this.#process.isFree ||
      image.history.isSealedSince(version)
    ) return
    if (image.history.authorsSinceVersion(version).some((author) => author !== this)) return
    image.rollBack(this)
    this.#pendingChanges = "none"
    this.onRolledBack(version)
  }

  /**
   * Called when the stream begins a commit. The stream has an effect from then on, since even a failed commit may be
   * stored.
   */
  noteCommit(): void {
    this.#versionBeforeChanges = -1
  }

  /**
   * Commits the stream's pending changes, and `stop` if it is given. An error fails the stream, and is also logged,
   * since the reader may have left by then.
   */
  #commit(stop?: Effect.Effect<void>): Effect.Effect<void, CallError> {
    const [process, isStop] = [this.#process, stop !== undefined]
    const turn = Effect.suspend(() => {
      const isDiscarded = this.#isDiscarded
      if (this.hasEffect || isStop) this.noteCommit()
      this.#pendingChanges = "none"
      return isDiscarded ? callError(process, "OutcomeUnknown", DISCARDED_DETAIL) : stop ?? Effect.void
    })
    const committed = runExplicitCommit(process, turn, COMMIT_TIMEOUT_MS, (envelope) => {
      if (this.#reentrantCaller !== undefined && process.currentEnvelope === this.#reentrantCaller) {
        process.handlers.beginNested(envelope)
      } // A `stop` goes first, or it would delete changes that the waiting calls have reported as stored.
      else if (process.status === "running") process.mailbox.addCommit(envelope, isStop)
      else process.receive(envelope)
    })
    return Effect.tapError(committed, (error) => {
      const advice = error.detail === DISCARDED_DETAIL ? ADVICE : ""
      process.warn(`The last changes of a stream of "${process.name}" may be lost: ${error.detail}${advice}`, "stream")
      return Exit.succeed(super.abort(error))
    })
  }

  /**
   * Commits a `stop` immediately, since the stream may never have another element. The commit continues even if the
   * stream's reader leaves.
   */
  commitStop(stop: Effect.Effect<void>): Effect.Effect<void> {
    if (this.#hasStopped || this.#isCutOff) return Effect.void
    this.#hasStopped = true
    return Effect.asVoid(Fiber.await(Effect.runForkWith(this.#process.type.context)(this.#commit(stop))))
  }

  /** Delays the next elements, the end or the error of the stream until the stream's changes are stored. */
  stored<A>(exit: Exit.Exit<A, unknown>): Effect.Effect<A, unknown> {
    if (this.#pendingChanges !== "none") rejectIfUnindexable(this.#process, this)
    const outcome: Effect.Effect<A, unknown> = this.error === undefined ? exit : Exit.fail(this.error)
    return this.#pendingChanges === "none" ? outcome : Effect.andThen(this.#commit(), outcome)
  }

  /** Commits the last changes of a stream whose reader has left, without holding that reader up. */
  end(): void {
    const process = this.#process
    this.#isOpen = false
    if (this.#pendingChanges === "none") return
    // A frozen process can't run a turn. The changes are therefore recorded as made outside a turn, and the move or the
    // shutdown commits them.
    if (process.lifecycle.step === "streams" && !this.#isDiscarded) return this.image.write(undefined, STATE, () => {})
    Effect.runForkWith(process.type.context)(this.#commit())
  }

  /** Returns the error for the reader. Once the stream has changed something, no error may say that a retry is safe. */
  errorOf(error: unknown): unknown {
    const isMisleading = error instanceof CallError && error.name === this.#process.name && error.code !== "Crashed"
    const isChanged = this.hasEffect || this.#pendingChanges !== "none"
    return isMisleading && isChanged ? asOutcomeUnknown(error, "its stream") : error
  }
}
