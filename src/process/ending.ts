/**
 * The end that a process decides itself. Its code calls `stop`, which is due after the current message. A process with
 * unsettled sends then *drains*: it stays, and takes only their internal messages. At last the end is committed, if another
 * copy could have changes that this one lacks. A `permanent` process starts from its args instead.
 */
import { Effect, Exit, Fiber, Schedule } from "effect"
import type { MovedCall } from "../protocol/rules/calls.ts"
import { emptiedLedger } from "../protocol/rules/sends.ts"
import type { ProcessBasics } from "./basics.ts"
import type { Envelope } from "./envelope.ts"
import type { OwnerOf } from "./owner.ts"
import { type CommitOutcome, RETRY_MS, STORED, SUPERSEDED } from "./storage.ts"

interface EndingProcess<P> extends ProcessBasics {
  readonly owner: Pick<OwnerOf<P>, "awaitEnd" | "droppedState" | "ended" | "sends" | "storage">
  readonly code: { stopRun(): Effect.Effect<void> }
  readonly lifecycle: ProcessBasics["lifecycle"] & { startOver(): void }
}

export class OwnEnd<P extends EndingProcess<P>> {
  readonly #process: P
  #isDraining = false
  #awaitsShutdown = false
  /** Commits the end after a `stop`, and returns whether it holds. */
  #committing: Fiber.Fiber<boolean> | undefined
  #waitingAnswer: MovedCall | undefined

  constructor(process: P) {
    this.#process = process
  }

  /** Ends the process normally after the current message. */
  stopSoon(): void {
    // a passive process handles no message after which it could stop
    if (this.#process.status === "passive") return this.stop()
    this.#process.image.setStopDue(true)
    if (this.#process.isFree) this.#process.pump()
  }

  /** Ends the process after its code has called `stop`; a `permanent` one restarts. */
  stop(): void {
    const process = this.#process
    this.#process.image.setStopDue(false)
    if (process.spec.restart === "permanent") {
      if (process.type.hasState) process.owner.droppedState?.(process)
      return process.lifecycle.startOver()
    }
    if (!this.staysForSends()) {
      const committed = this.#hasStoredStop && !process.owner.storage!.hasLife(process) ? undefined : this.commit()
      if (committed === undefined) return process.owner.ended(process, "Ended", "")
      if (this.#committing === undefined) this.#endAfter(committed)
    }
    process.code.stopRun()
    process.pump()
  }

  /** Called when it has taken the row of another copy: an end that it has decided from its own image is void. */
  annul(): void {
    this.#process.image.setStopDue(false)
    this.#committing?.interruptUnsafe()
  }

  // ---- admission

  /** Whether the process serves only until the processes that depend on it have shut down. */
  get awaitsShutdown(): boolean {
    return this.#awaitsShutdown
  }

  /** Leaves timers and sends to the next instance, since a turn would consume them even if its callee had closed. */
  announceShutdown(): void {
    this.#awaitsShutdown = true
  }

  get isDraining(): boolean {
    return this.#isDraining
  }

  drain(isDraining: boolean): void {
    this.#isDraining = isDraining || this.isCommitting
  }

  /**
   * A process that awaits its shutdown takes no timers or sends. A process that drains takes only the internal messages of sends,
   * and none while its end is committed.
   */
  admits(envelope: Envelope | undefined): boolean {
    const isOfSends = envelope?.message.isOfSends === true
    if (this.#awaitsShutdown && (isOfSends || envelope?.firing !== undefined)) return false
    return !this.#isDraining || (!this.isCommitting && isOfSends)
  }

  // ---- its sends

  /** Makes the process stay for its sends, if it has any, and end after them wherever it runs next. */
  staysForSends(): boolean {
    const process = this.#process
    if (!process.isAtomic || process.owner.sends?.delaysEnd(process) !== true) return false
    this.drain(true)
    process.image.markStopping()
    process.snapshots?.schedule(0)
    return true
  }

  /** Drops the pending sends of a state that is reset. */
  dropSends(): void {
    const process = this.#process
    if (process.image.parts.ledger === undefined) return
    process.owner.sends?.dropped(process)
    process.image.changeLedger(this.forgetsSenders ? emptiedLedger : (ledger) => ({ ...ledger, pending: [] }))
    this.drain(false)
  }

  /** Whether a reset would forget senders. It does so only to let the process end, since they may repeat their sends. */
  get forgetsSenders(): boolean {
    return (this.#process.image.parts.ledger?.senders.length ?? 0) > 0 &&
      this.#process.owner.sends?.hasDelayedEnd(this.#process) === true
  }

  // ---- the commit

  get isCommitting(): boolean {
    return this.#committing !== undefined
  }

  /** Whether it has decided an end that the store may yet refuse. */
  get isUnconfirmed(): boolean {
    return this.isCommitting || (this.#process.image.isStopping && !this.#hasStoredStop)
  }

  /** The reply that waits for the end. Each write of the row keeps it, or a failover would repeat its call. */
  get waitingAnswer(): MovedCall | undefined {
    return this.#waitingAnswer
  }

  holdAnswer(answer: MovedCall | undefined): void {
    this.#waitingAnswer = answer
  }

  /** Commits an end that the process has decided, and returns whether it holds; `undefined` if it needs no commit. */
  commit(): Effect.Effect<boolean> | undefined {
    const attempt = this.#process.snapshots && this.#process.owner.storage!.commitEnd(this.#process)
    if (attempt === undefined) return undefined
    const isOpen = (outcome: CommitOutcome): boolean =>
      outcome !== STORED && outcome !== SUPERSEDED && this.#process.status !== "closed"
    const settled = Effect.repeat(attempt, { while: isOpen, schedule: Schedule.spaced(RETRY_MS) })
    return Effect.map(settled, (outcome) => outcome === STORED)
  }

  get #hasStoredStop(): boolean {
    return this.#process.image.stored?.image.agenda?.isStopping === true
  }

  /** Refuses messages until its end is committed, or is void. */
  #endAfter(committed: Effect.Effect<boolean>): void {
    const process = this.#process
    const ended = Effect.tap(committed, (is) => Effect.sync(() => is && process.owner.ended(process, "Ended", "")))
    this.#committing = Effect.runForkWith(process.type.context)(ended)
    this.drain(true)
    this.#committing.addObserver(() => {
      this.#committing = undefined
      this.drain(this.#hasStoredStop)
      if (process.status === "waking") process.lifecycle.wake()
    })
  }

  /** Waits until the end is stored, and returns whether it is; `undefined` if there is nothing to wait for. */
  awaitStored(): Effect.Effect<boolean> | undefined {
    const process = this.#process
    const ending = this.#committing
    if (ending === undefined) return process.status === "closed" ? process.owner.awaitEnd?.(process) : undefined
    const stored = (holds: boolean) => (holds ? process.owner.awaitEnd?.(process) : undefined) ?? Exit.succeed(holds)
    return Effect.flatMap(Fiber.join(ending), stored)
  }
}
