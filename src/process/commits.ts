/**
 * Commits of the turns of a process with `snapshot: "eachCall"`: a handler ends, its image is committed, and only then the
 * caller gets the reply. Turns that end while a commit is under way share the next one; `mailbox.ts` decides whether any begin.
 *
 * Faults:
 * - A replica or the store does not answer: the replies wait while the commit is tried again.
 * - A handler dies: the turns before it are committed first, and the process restarts from their image.
 * - The process ends or restarts otherwise: the waiting calls fail with `OutcomeUnknown`, since their effects may be lost.
 * - The store refuses the image: all turns since the last commit are undone, and their calls fail with `OutcomeUnknown`.
 */
import { Cause, Deferred, Effect, Exit } from "effect"
import { equal, type PackedState } from "./image/packedState.ts"
import { packSavepoint } from "./image/formats.ts"
import type { ImageOwner, ProcessImage, SealedImage } from "./processImage.ts"
import type { MovedCall } from "../protocol/rules/calls.ts"
import type { SectionId } from "../protocol/rules/ids.ts"
import { areSame } from "../protocol/wire/patches.ts"
import { callError, type Envelope } from "./envelope.ts"
import { type CommitOutcome, RETRY_MS, type StorageOwner, STORED, SUPERSEDED } from "./storage.ts"
import { isPending } from "../protocol/rules/collections.ts"
import * as Plain from "../util/plain.ts"

export interface CommittingProcess extends ImageOwner {
  readonly image: ProcessImage
  readonly atHand: Envelope | undefined
  cancel(envelope: Envelope): boolean
}

/** The members of `ProcessSnapshots` that a commit uses. */
interface CommittedSnapshots {
  readonly storage: StorageOwner<CommittingProcess>
  readonly isStored: boolean
  readonly packed: PackedState | undefined
  commitSealed(sealed: SealedImage, answered: ReadonlyArray<MovedCall>): Effect.Effect<CommitOutcome>
  expire(): void
  refused(): void
  noteCaller(caller: SectionId): void
}

type HandlerExit = Exit.Exit<unknown, unknown>

interface EndedTurn {
  readonly envelope: Envelope
  readonly exit: HandlerExit
  readonly goOn: (reply: HandlerExit) => void
  readonly hasDied: boolean
  /** Whether it has written entries, or its image differs from that of the waiting turn before it. */
  readonly isChange: boolean
  /** Its entry in the deduplication table, if its call is from another node. */
  readonly answered: MovedCall | undefined
  /** Completes with whether it is stored; allocated when a later handler waits for that. */
  stored?: Deferred.Deferred<boolean>
}

/** The number of turns that a commit has stored, or why none of them is. */
type Settlement = number | { readonly why: string; readonly isUndone: boolean }

const ENDED = { why: "its process ended before its changes were stored", isUndone: false }

const refusal = (why: string): Effect.Effect<Settlement> =>
  Exit.succeed({ why: `its change is not stored: ${why}`, isUndone: true })

export class TurnCommits {
  readonly #process: CommittingProcess
  readonly #snapshots: CommittedSnapshots
  #turns: Array<EndedTurn> = []
  /** The image after the turns that wait. */
  #latest: SealedImage | undefined
  /** The commit that is under way. */
  #writing: { interrupt?: Plain.Interrupter } | undefined
  #isReplying = false
  /** The answers that were stored with the last image. */
  #lastAnswers: ReadonlyArray<MovedCall> | undefined

  constructor(process: CommittingProcess, snapshots: CommittedSnapshots) {
    this.#process = process
    this.#snapshots = snapshots
  }

  get isBusy(): boolean {
    return this.#latest !== undefined
  }

  /** Waits for the turns that have ended so far, and returns whether they are stored; `undefined` if there are none. */
  get earlier(): Effect.Effect<boolean> | undefined {
    const last = this.#turns.at(-1)
    return last && Deferred.await(last.stored ??= Deferred.makeUnsafe())
  }

  /** The waiting answers that belong to the stored image. If it were stored again without them, a failover would repeat their calls. */
  get storedAnswers(): ReadonlyArray<MovedCall> {
    return this.#turns.flatMap(({ answered }) => answered ?? []).filter((answer) => this.#lastAnswers?.includes(answer))
  }

  noteStored(answers: ReadonlyArray<MovedCall>): void {
    if (this.#turns.length > 0) this.#lastAnswers = answers
  }

  /** Commits a turn that has ended with `exit`, and calls `goOn` with the reply to send. Returns whether others can follow it. */
  add(envelope: Envelope, ended: HandlerExit, goOn: (reply: HandlerExit) => void): boolean {
    const hasDied = Exit.isFailure(ended) && Cause.hasDies(ended.cause)
    const sealed = hasDied || !this.#isOpen ? undefined : this.#process.image.seal()
    if (typeof sealed !== "object") {
      const exit = hasDied
        ? ended
        : sealed === undefined
        ? callError(this.#process, "OutcomeUnknown", ENDED.why)
        : Exit.die(sealed)
      if (this.#turns.length === 0) goOn(exit)
      else this.#turns.push({ envelope, exit, goOn, hasDied: true, isChange: false, answered: undefined })
      return false
    }
    const answered = envelope.record?.(ended)
    if (answered !== undefined) this.#snapshots.noteCaller(answered.caller)
    const before = this.#latest
    const isChange = isPending(sealed.image.lastWrite) && sealed.image.lastWrite !== before?.image.lastWrite ||
      before !== undefined && (before.image.agenda !== sealed.image.agenda || !areSame(before.state, sealed.state))
    this.#latest = sealed
    this.#turns.push({ envelope, exit: ended, goOn, hasDied: false, isChange, answered })
    this.#write()
    return true
  }

  /** Fails the waiting calls with `OutcomeUnknown`. */
  giveUp(): void {
    Effect.runForkWith(this.#process.type.context)(this.#writing?.interrupt ?? Effect.void)
    this.#settle(ENDED)
  }

  get #isOpen(): boolean {
    return this.#process.status === "running" || this.#process.status === "frozen"
  }

  #write(): void {
    if (this.#writing !== undefined || this.#isReplying || this.#latest === undefined) return
    const writing: { interrupt?: Plain.Interrupter } = this.#writing = {}
    const before = this.#snapshots.isStored ? this.#snapshots.packed : undefined
    writing.interrupt = Plain.start(this.#process.type.context, this.#attempt(before), (exit) => {
      if (this.#writing === writing) this.#settle(exit._tag === "Success" ? exit.value : ENDED)
    })
  }

  /** Commits the turns that wait, and tries again until that succeeds or can't. `before` is the stored image before them. */
  #attempt(before: PackedState | undefined): Effect.Effect<Settlement> {
    const { length } = this.#turns
    const answered: Array<MovedCall> = []
    for (const turn of this.#turns) {
      if (turn.answered !== undefined) answered.push(turn.answered)
      // changes that cancel each other need a write, too: only the store can tell an outdated copy
      if (turn.isChange) this.#snapshots.expire()
    }
    const settle = (outcome: CommitOutcome): Effect.Effect<Settlement> =>
      outcome === STORED ? Exit.succeed(length) : this.#afterFailure(outcome, before)
    const awaitRecord = (outcome: CommitOutcome): Effect.Effect<Settlement> =>
      outcome === STORED ? Plain.flatMap(this.#snapshots.storage.awaitRecord(this.#process), settle) : settle(outcome)
    return Plain.flatMap(this.#snapshots.commitSealed(this.#latest!, answered), awaitRecord)
  }

  #afterFailure(outcome: CommitOutcome, before: PackedState | undefined): Effect.Effect<Settlement> {
    const { storage } = this.#snapshots
    if ("detail" in outcome) return refusal(outcome.detail)
    if (!this.#isOpen) return Exit.succeed(ENDED)
    const again = Effect.flatMap(Effect.sleep(RETRY_MS), () => this.#attempt(before))
    if (outcome !== SUPERSEDED) return again
    // conflict resolution waits for the replies of a frozen copy. The turns stay out of the merge, since their callers may have
    // repeated them at the surviving copy. Without a store, that copy may have started from them, and would go back with this one
    if (this.#process.status === "frozen") return Exit.succeed({ ...ENDED, isUndone: storage.hasStore })
    return Effect.flatMap(storage.isOutdated(this.#process), (isOutdated) => {
      if (!isOutdated) return again
      // an outdated copy runs until the partition heals, and answers calls that change nothing
      const isUnchanged = before !== undefined && this.#turns.every(({ isChange }) => !isChange) &&
        equal(packSavepoint(this.#latest!), before)
      return isUnchanged
        ? Exit.succeed(this.#turns.length)
        : refusal("another copy of it runs behind a network partition, which the store keeps")
    })
  }

  #settle(settlement: Settlement): void {
    const isStored = typeof settlement === "number"
    // The turn at hand builds on the refused ones, so it is void with them.
    const voided = !isStored && settlement.isUndone ? this.#process.atHand : undefined
    if (!isStored && settlement.isUndone) this.#snapshots.refused()
    const turns = this.#turns.splice(0, isStored && this.#turns[settlement]?.hasDied !== true ? settlement : Infinity)
    if (this.#turns.length === 0) this.#latest = this.#lastAnswers = undefined
    this.#writing = undefined
    let left = turns.length
    for (const { exit, goOn, hasDied } of turns) {
      // callers that call again at once share the next commit
      this.#isReplying = --left > 0
      goOn(isStored || hasDied ? exit : callError(this.#process, "OutcomeUnknown", settlement.why))
    }
    if (voided !== undefined && this.#process.atHand === voided) this.#process.cancel(voided)
    for (const { stored } of turns) if (stored !== undefined) Deferred.doneUnsafe(stored, Exit.succeed(isStored))
    this.#write()
  }
}
