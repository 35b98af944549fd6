/**
 * Ends a process at its own request. The process's code calls `stop`, which takes effect after the current message. A
 * process with pending sends then _drains_: it handles only the internal messages of those sends. Finally, the end is
 * committed if another instance could have changes that this instance lacks. A `permanent` process starts again from
 * its args instead of ending.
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
  /** The fiber that commits the end after a `stop`. Its result says whether the store has accepted the end. */
  #commitFiber: Fiber.Fiber<boolean> | undefined
  #heldResponse: MovedCall | undefined

  constructor(process: P) {
    this.#process = process
  }

  /** Ends the process normally after the current message. */
  stopSoon(): void {
    // A passive process stops immediately, since it has no current message to wait for.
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
    if (!this.delayEndForSends()) {
      const commitEnd = this.#hasStoredStop && !process.owner.storage!.hasLife(process) ? undefined : this.commit()
      if (commitEnd === undefined) return process.owner.ended(process, "Ended", "")
      if (this.#commitFiber === undefined) this.#endAfterCommit(commitEnd)
    }
    process.code.stopRun()
    process.pump()
  }

  /**
   * Cancels a `stop` after the process has loaded the row of another instance, since the `stop` was based on outdated
   * data.
   */
  invalidate(): void {
    this.#process.image.setStopDue(false)
    this.#commitFiber?.interruptUnsafe()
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
   * Whether the process may handle a message. A process that awaits its shutdown handles no timers or sends. A draining
   * process handles only the internal messages of sends, and no message while its end is being committed.
   */
  admits(envelope: Envelope | undefined): boolean {
    const isOfSends = envelope?.message.isOfSends === true
    if (this.#awaitsShutdown && (isOfSends || envelope?.firing !== undefined)) return false
    return !this.#isDraining || (!this.isCommitting && isOfSends)
  }

  // ---- pending sends

  /**
   * Delays the end of a process that has unsettled sends, and returns whether the end is delayed. The `stop` is stored,
   * so the process ends after those sends on whichever node runs it.
   */
  delayEndForSends(): boolean {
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

  /**
   * Whether a reset would drop the records of senders. A reset drops them only to let the process end, since a sender
   * without a record may deliver a send twice.
   */
  get forgetsSenders(): boolean {
    return (this.#process.image.parts.ledger?.senders.length ?? 0) > 0 &&
      this.#process.owner.sends?.hasDelayedEnd(this.#process) === true
  }

  // ---- the commit

  get isCommitting(): boolean {
    return this.#commitFiber !== undefined
  }

  /** Whether the process has decided to end, but the store may still reject that end. */
  get isUnconfirmed(): boolean {
    return this.isCommitting || (this.#process.image.isStopping && !this.#hasStoredStop)
  }

  /**
   * The reply that waits until the end is stored. Each write of the row includes it, or a failover would repeat its
   * call.
   */
  get heldResponse(): MovedCall | undefined {
    return this.#heldResponse
  }

  holdResponse(answer: MovedCall | undefined): void {
    this.#heldResponse = answer
  }

  /**
   * Commits an end that the process has decided, and returns whether the store has accepted it. Returns `undefined` if
   * the end needs no commit.
   */
  commit(): Effect.Effect<boolean> | undefined {
    const attempt = this.#process.snapshots && this.#process.owner.storage!.commitEnd(this.#process)
    if (attempt === undefined) return undefined
    const isUndecided = (outcome: CommitOutcome): boolean =>
      outcome !== STORED && outcome !== SUPERSEDED && this.#process.status !== "closed"
    const settled = Effect.repeat(attempt, { while: isUndecided, schedule: Schedule.spaced(RETRY_MS) })
    return Effect.map(settled, (outcome) => outcome === STORED)
  }

  get #hasStoredStop(): boolean {
    return this.#process.image.stored?.image.agenda?.isStopping === true
  }

  /** Rejects messages until the end of the process is committed or cancelled. */
  #endAfterCommit(commitEnd: Effect.Effect<boolean>): void {
    const process = this.#process
    const ended = Effect.tap(
      commitEnd,
      (isStored) => Effect.sync(() => isStored && process.owner.ended(process, "Ended", ""))
    )
    this.#commitFiber = Effect.runForkWith(process.type.context)(ended)
    this.drain(true)
    this.#commitFiber.addObserver(() => {
      this.#commitFiber = undefined
      this.drain(this.#hasStoredStop)
      if (process.status === "waking") process.lifecycle.wake()
    })
  }

  /**
   * Waits for the end of the process to be stored, and returns whether that has succeeded. Returns `undefined` if there
   * is nothing to wait for.
   */
  awaitStored(): Effect.Effect<boolean> | undefined {
    const process = this.#process
    const commitFiber = this.#commitFiber
    if (commitFiber === undefined) return process.status === "closed" ? process.owner.awaitEnd?.(process) : undefined
    const awaitDeletion = (isCommitted: boolean) =>
      (isCommitted ? process.owner.awaitEnd?.(process) : undefined) ?? Exit.succeed(isCommitted)
    return Effect.flatMap(Fiber.join(commitFiber), awaitDeletion)
  }
}
