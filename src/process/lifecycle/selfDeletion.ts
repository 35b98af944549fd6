/**
 * Deletes a process at its own request. The process's code calls `stop`, which takes effect after the current message.
 * A process with pending sends then _drains_: it handles only the internal messages of those sends. Finally, the
 * deletion of a durable process is committed to the store. A `permanent`
 * process starts again from its args instead of being deleted.
 */
import { Effect, Exit, Fiber, Schedule } from "effect"
import type { MovedCall } from "../../protocol/rules/calls.ts"
import { emptiedLedger } from "../../durable/sends/rules.ts"
import type { Envelope } from "../messages/envelope.ts"
import type { OwnerOf } from "../owner.ts"
import type { ProcessBase } from "../processBase.ts"
import { type CommitOutcome, RETRY_MS, STORED, SUPERSEDED } from "../state/storage.ts"

interface EndingProcess<P> extends ProcessBase {
  readonly owner: Pick<OwnerOf<P>, "awaitEnd" | "droppedState" | "ended" | "sends">
  readonly code: { readonly hasRun: boolean; startRun(): void; stopRun(): Effect.Effect<void> }
  readonly lifecycle: ProcessBase["lifecycle"] & { startOver(): void }
}

/** Carries out `self.stop` for one process, from the call until the process is deleted. */
export class SelfDeletion<P extends EndingProcess<P>> {
  readonly #process: P
  #isDraining = false
  #awaitsShutdown = false
  /** Whether the process resumes once a commit has withdrawn its `stop`. */
  #isCancelled = false
  /**
   * The fiber that stores the deletion of the process after a `stop`. Its result says whether the store has accepted
   * the deletion.
   */
  #commitFiber: Fiber.Fiber<boolean> | undefined
  #heldResponse: MovedCall | undefined

  constructor(process: P) {
    this.#process = process
  }

  /** Schedules the `stop` of the process for after the current message. */
  stopSoon(): void {
    // A passive process stops immediately, since it has no current message to wait for.
    if (this.#process.status === "passive") return this.stop()
    this.#process.image.setStopDue(true)
    if (this.#process.isFree) this.#process.processQueued()
  }

  /** Deletes the process after its code has called `stop`. A `permanent` process restarts from its args instead. */
  stop(): void {
    const process = this.#process
    this.#process.image.setStopDue(false)
    if (process.spec.restart === "permanent") {
      if (process.type.hasState) process.owner.droppedState?.(process)
      return process.lifecycle.startOver()
    }
    if (!this.delayDeletionForSends()) {
      const writeDeletion = this.commit("Ended")
      if (writeDeletion === undefined) return process.owner.ended(process, "Ended", "")
      if (this.#commitFiber === undefined) this.#deleteAfterCommit(writeDeletion)
    }
    process.code.stopRun()
    process.processQueued()
  }

  // ---- admission

  /** Whether the process serves only until the processes that depend on it have shut down. */
  get awaitsShutdown(): boolean {
    return this.#awaitsShutdown
  }

  /**
   * Stops handling timers and sends because the node is shutting down, and leaves them to the next instance. A turn
   * would otherwise consume a timer or a send even if a process that the turn calls had already closed.
   */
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
   * process handles only the internal messages of sends, and no message while its deletion is being stored.
   */
  admits(envelope: Envelope | undefined): boolean {
    const isStoredSendsMessage = envelope?.message.isStoredSendsMessage === true
    if (this.#awaitsShutdown && (isStoredSendsMessage || envelope?.firing !== undefined)) return false
    return !this.#isDraining || (!this.isCommitting && isStoredSendsMessage)
  }

  // ---- pending sends

  /**
   * Delays the deletion of a process that has pending sends, and returns whether the deletion is delayed. The `stop` is
   * stored, so the process is deleted after those sends on whichever node runs it. The crash of a `temporary` process
   * becomes a `stop` here, and so spends its keys too.
   */
  delayDeletionForSends(): boolean {
    const process = this.#process
    if (!process.isAtomic || process.owner.sends?.delaysDeletion(process) !== true) return false
    this.drain(true)
    process.image.markStopping()
    process.snapshots?.schedule(0)
    return true
  }

  /** Withdraws a delayed `stop`, as a change of the running turn. */
  cancel(): void {
    if (!this.#process.image.isStopping) return
    this.#process.image.setTimerState({ isStopping: false })
    this.#isCancelled = true
  }

  /** Whether the process has a `stop` that no commit has withdrawn. */
  get hasStop(): boolean {
    return this.#process.image.isStopping || this.#hasStoredStop
  }

  /** Called after each commit. */
  stored(): void {
    if (!this.#isCancelled || this.hasStop) return
    const { code, status } = this.#process
    this.#isCancelled = false
    this.drain(false)
    if (status === "running" && !code.hasRun) code.startRun()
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
   * Whether a reset would drop the process's list of senders, which detects duplicate sends. A reset drops that list
   * only to let a delayed deletion finish, since a forgotten sender may deliver a send twice.
   */
  get forgetsSenders(): boolean {
    return (this.#process.image.parts.ledger?.senders.length ?? 0) > 0 &&
      this.#process.owner.sends?.hasDelayedDeletion(this.#process) === true
  }

  // ---- the commit

  get isCommitting(): boolean {
    return this.#commitFiber !== undefined
  }

  /** Whether the process has decided to delete itself, but the store may still reject the deletion. */
  get isUnconfirmed(): boolean {
    return this.isCommitting || (this.#process.image.isStopping && !this.#hasStoredStop)
  }

  /**
   * The response to the call that has stopped the process, while it waits until the deletion is stored. Each snapshot
   * includes the response, or the call would run again after a failover.
   */
  get heldResponse(): MovedCall | undefined {
    return this.#heldResponse
  }

  holdResponse(answer: MovedCall | undefined): void {
    this.#heldResponse = answer
  }

  /**
   * Stores the deletion that the process has requested, and returns whether the store has accepted it. Returns
   * `undefined` for a process in memory.
   */
  commit(reason: "Ended" | "Crashed"): Effect.Effect<boolean> | undefined {
    const attempt = this.#process.snapshots?.committer.store?.writeDeletion(this.#process, reason === "Ended")
    if (attempt === undefined) return undefined
    const isUndecided = (outcome: CommitOutcome): boolean =>
      outcome !== STORED && outcome !== SUPERSEDED && this.#process.status !== "closed"
    const settled = Effect.repeat(attempt, { while: isUndecided, schedule: Schedule.spaced(RETRY_MS) })
    return Effect.map(settled, (outcome) => outcome === STORED)
  }

  /** Stores the keys of a durable `permanent` process as spent, before it starts over, unless `isDue` turns false first. */
  spendKeys(isDue: () => boolean): Effect.Effect<void> {
    const { image, snapshots, type } = this.#process
    const cursor = snapshots?.row
    if (cursor === undefined || type.hasKeys !== true || image.stored === undefined) return Exit.void
    cursor.spendsKeys = true
    const retries = { while: (isStored: boolean) => !isStored && isDue(), schedule: Schedule.spaced(RETRY_MS) }
    return Effect.ensuring(
      Effect.asVoid(Effect.repeat(snapshots!.confirm, retries)),
      Effect.sync(() => cursor.spendsKeys = false)
    )
  }

  get #hasStoredStop(): boolean {
    return this.#process.image.stored?.image.timerState?.isStopping === true
  }

  /**
   * Deletes the process once the store has accepted the deletion. The process handles no messages until the commit has
   * finished.
   */
  #deleteAfterCommit(writeDeletion: Effect.Effect<boolean>): void {
    const process = this.#process
    const ended = Effect.tap(
      writeDeletion,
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
   * Waits until the deletion of the process is stored, and returns whether that has succeeded. Returns `undefined` if
   * there is nothing to wait for.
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
