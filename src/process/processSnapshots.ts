/**
 * Takes the images of one process to its replicas and its store, in order. `storage/commit/committer.ts` writes a snapshot, and
 * `storage/snapshots/recall.ts` restores it.
 *
 * With `snapshot: "eachCall"`, each turn ends with a snapshot, for which its reply waits (`TurnCommits`). All other snapshots are
 * scheduled, and taken between two messages: periodic ones, those of loose changes, and retries.
 *
 * - If a replica does not acknowledge a snapshot, it is tried again after `RETRY_MS`, with another node if there is one.
 * - If the state doesn't match its schema, a turn crashes the process, and a scheduled snapshot logs a warning.
 */
import { Deferred, Effect, Exit, Fiber } from "effect"
import type { SnapshotPlan } from "../model/hosted/hosted.ts"
import { indexesOf } from "../model/hosted/indexes.ts"
import { RowCursor } from "../model/rows/rowCursor.ts"
import type { MovedCall } from "../protocol/rules/calls.ts"
import { isPending } from "../protocol/rules/collections.ts"
import type { ClaimId, SectionId } from "../protocol/rules/ids.ts"
import { type Order, withOrder } from "../protocol/rules/rows.ts"
import type { Ledger } from "../protocol/rules/sends.ts"
import { includesAllStates, includesState, type SnapshotId } from "../protocol/rules/snapshots.ts"
import { areSame } from "../protocol/wire/patches.ts"
import { about, warn } from "../util/log.ts"
import * as Plain from "../util/plain.ts"
import { Ancestry } from "./ancestry.ts"
import { checkFields } from "./codeMistakes.ts"
import { CommitLock } from "./commitLock.ts"
import { callError, type Envelope } from "./envelope.ts"
import { decodeImage, packSavepoint, savepointOf, withLedger } from "./image/formats.ts"
import { equal, type PackedState, unpackState } from "./image/packedState.ts"
import type { ImageOwner, ProcessImage, SealedImage, StoredImage } from "./processImage.ts"
import {
  type CommitOutcome,
  dueMsOf,
  FAILED,
  type ItemAccess,
  type ReplicatedState,
  RETRY_MS,
  type StorageOwner,
  STORED,
  SUPERSEDED,
  type Taken
} from "./storage.ts"
import type { Workload } from "./workload.ts"

/** Number of a process's first snapshots that are checked for fields which the schema lacks. */
const CHECKED_SNAPSHOTS = 8
/** The delay after the store has refused a snapshot. It is long, since an operator has to change something. */
const REFUSED_RETRY_MS = 5000
/** How soon an `"eachCall"` process stores a loose change. */
export const LOOSE_CHANGE_MS = 1000
/** The delay of the first snapshot while the store is overloaded. The commit of the call that woke the process makes it needless. */
const OVERLOADED_FIRST_MS = 10_000

/** How long an order waits for its commit. It succeeds all the same, and is committed later. */
export const ORDER_MS = 2000

const NONE: ReadonlyArray<never> = []

export interface SnapshottedProcess extends ImageOwner {
  readonly node: string
  readonly image: ProcessImage
  readonly atHand: Envelope | undefined
  readonly epoch: number
  readonly workload: Workload
  readonly isFree: boolean
  readonly isServing: boolean
  readonly isMovable: boolean
  cancel(envelope: Envelope): boolean
  /** Called when a new image is stored. */
  stored(): void
}

/** Whether `commitLedger` may write. A freeze takes the image only after the handlers have ended. */
export const takesLedger = ({ lifecycle, status }: ImageOwner): boolean =>
  status === "running" || lifecycle.step === "handlers"

/** A snapshot whose write has begun, with the facts that count once that write has succeeded. */
class PendingSnapshot implements Taken {
  readonly #source: ProcessImage
  readonly next: StoredImage
  readonly seq: number
  readonly answered: ReadonlyArray<MovedCall>
  before: ReplicatedState | undefined
  /** The epoch of the process when the write began. */
  epoch = 0
  /** The number of calls of `expire` when the write began. */
  expired = 0
  /** Whether it differs from the stored image. */
  isChanged = false

  constructor(source: ProcessImage, next: StoredImage, seq: number, answered: ReadonlyArray<MovedCall>) {
    this.#source = source
    this.next = next
    this.seq = seq
    this.answered = answered
  }

  get image(): Taken["image"] {
    return this.next.image
  }

  get state(): PackedState {
    return this.next.packed
  }

  get takenMs(): number {
    return this.next.takenMs
  }

  isVoid(): boolean {
    return this.#source.history.isVoid(this.next.version)
  }
}

export class ProcessSnapshots {
  readonly plan: SnapshotPlan
  readonly ancestry: Ancestry = new Ancestry()
  readonly row: RowCursor = new RowCursor()
  readonly storage: StorageOwner<SnapshottedProcess>
  /** `undefined` unless replies wait for snapshots. */
  readonly commits: TurnCommits | undefined
  /** Keeps a later snapshot from overtaking an earlier one. */
  readonly lock: CommitLock = new CommitLock()
  readonly #process: SnapshottedProcess
  #seq = 0
  /** The snapshot that has the stored image; `undefined` until this copy has written that image. */
  #lastId: SnapshotId | undefined
  /** The first snapshot with that image; `undefined` while it is the image with which the process started. */
  #changedAt: SnapshotId | undefined
  /** The number of calls of `expire`, and that number when the last successful write began. */
  #expired = 0
  #confirmed = -1
  /** Whether the store may have a change that the stored image lacks. */
  #isInDoubt = false
  #isRefused = false
  /** Whether the stored image is a change that no turn has made, and has yet to be written. */
  #isChangeDue = false
  /** Whether the process restarts from its args while the replicas still have an earlier state. */
  #isReset = false
  /** Whether a periodic snapshot became due while a message was being handled. */
  #isOverdue = false
  /** Whether a warning was logged that the state can't be encoded. */
  #isUnfit = false
  /** The earliest timer of the images that the store may have instead of the stored one. */
  #unsureDueMs = Infinity
  /** Nodes whose calls the process has handled. There are few, and even an empty `Set` takes 150 bytes. */
  #callers: ReadonlyArray<SectionId> = NONE
  /** Callbacks of `onceStored`. */
  #awaitingStored: Array<(isStored: boolean) => void> | undefined

  constructor(plan: SnapshotPlan, process: SnapshottedProcess, storage: StorageOwner<SnapshottedProcess>) {
    this.storage = storage
    this.plan = plan
    this.#process = process
    this.commits = this.isAtomic ? new TurnCommits(process, this) : undefined
  }

  /** `undefined` unless its turns are committed by transactions. */
  get items(): ItemAccess | undefined {
    return this.storage.itemsOf(this.#process)
  }

  /** Whether each turn is stored before its reply is sent, as with `snapshot: "eachCall"`. */
  get isAtomic(): boolean {
    return this.plan.everyMs === 0
  }

  /** Records a node whose calls the process has handled, here or on an earlier node. */
  noteCaller(caller: SectionId): void {
    if (!this.#callers.includes(caller)) this.#callers = this.#callers.concat(caller)
  }

  get hasCallers(): boolean {
    return this.#callers.length > 0
  }

  /** Returns the recorded callers that are still known, and drops the others. */
  callersAmong(isKnown: (caller: SectionId) => boolean): ReadonlyArray<SectionId> {
    return this.#callers.every(isKnown) ? this.#callers : this.#callers = this.#callers.filter(isKnown)
  }

  // ---- what the store has

  /** The bytes of the stored image. */
  get packed(): PackedState | undefined {
    return this.#process.image.stored?.packed
  }

  /** A copy of the stored state; `undefined` if there is none. */
  get lastState(): unknown {
    const decoded = this.packed && decodeImage(this.#process.type, unpackState(this.packed))
    return decoded?._tag === "Success" ? decoded.value.state : undefined
  }

  /** Whether the process has started from a replica, without an answer from the store. */
  get isStoreUnread(): boolean {
    return this.storage.hasStore && !this.row.hasOrigin && !this.row.hasMovedHere
  }

  /** Whether the process has started from a given image, and has not written that yet. */
  get isFirstDue(): boolean {
    return this.packed !== undefined && !this.isStored
  }

  /** Whether the replicas and the store have had the stored image, so that it may be shown. */
  get isStored(): boolean {
    return this.#lastId !== undefined
  }

  /** Whether that was under the present epoch. Until then, a copy whose epoch has risen may lack the changes of another. */
  get isStoredInEpoch(): boolean {
    return this.#lastId?.epoch === this.#process.epoch
  }

  /** Whether the present replicas have the stored image, under the present epoch. */
  get #isCurrent(): boolean {
    return this.#confirmed === this.#expired
  }

  /** Whether the store has the stored image, and no later one is on its way there. */
  get isSettled(): boolean {
    const { image } = this.#process
    return this.#isCurrent && !image.history.isSealedSince(image.stored!.version)
  }

  /** Whether the process has had a stored image, and is about to restart from its args all the same. */
  get isReset(): boolean {
    return this.#isReset
  }

  /** Whether the store has refused a turn, and has not accepted both the row and the record since. */
  get isRefused(): boolean {
    return this.#isRefused
  }

  /** Whether a turn has ended, and its reply waits until it is stored. */
  get isCommitting(): boolean {
    return this.commits?.isBusy === true
  }

  /** Whether a change that no turn has made, such as a merge, has yet to be written. */
  get isChangeDue(): boolean {
    return this.#isChangeDue
  }

  /** The id of the last snapshot if the image has not changed since; otherwise `undefined`. */
  get current(): SnapshotId | undefined {
    // A running turn may yet put back a struct that it has removed, so `image.save` must not forget its unknown fields.
    const saved = this.packed && savepointOf(this.#process.type, this.#process.image.capture(), this.packed)
    return typeof saved === "object" && equal(packSavepoint(saved), this.packed!) ? this.#lastId : undefined
  }

  /** When the earliest timer or `stop` of any image that the store may have is due. */
  get dueMs(): number {
    const { stored } = this.#process.image
    return Math.min(this.#unsureDueMs, dueMsOf(stored?.image.agenda, stored?.takenMs ?? 0))
  }

  /** Records that the store may have an image with a timer at this time. */
  mayBeDue(atMs: number): void {
    this.#unsureDueMs = Math.min(this.#unsureDueMs, atMs)
  }

  /** Whether a state with the list `after` includes every change that this copy has acknowledged. Only `"eachCall"` tracks that. */
  isIncludedIn(after: ReadonlyArray<ClaimId>, holder: SectionId): boolean {
    if (!this.isAtomic || !includesAllStates(after, this.ancestry.after)) return false
    return this.#changedAt === undefined || includesState(after, { ...this.#changedAt, holder })
  }

  /** Calls back when the first image is written; with `false` if the process stops before. */
  get onceStored(): (settle: (isStored: boolean) => void) => void {
    return (settle) => this.isAtomic && this.isFirstDue ? void (this.#awaitingStored ??= []).push(settle) : settle(true)
  }

  settleAwaited(isStored: boolean): void {
    const awaiting = this.#awaitingStored ?? NONE
    this.#awaitingStored = undefined
    for (const settle of awaiting) settle(isStored)
  }

  // ---- replaced images

  /** Called when the epoch or the replicas change: the image must be written again. */
  expire(): void {
    this.#expired++
  }

  /** Disowns the commits that are under way: if one of them arrives, its row counts as that of another copy. */
  #disown(): void {
    this.row.voidCommits()
    this.#isInDoubt = false
    this.expire()
  }

  /** Called when the process has got its image from elsewhere. It restarts from that image until it has stored a later one. */
  begin(ageMs = 0): void {
    this.#process.image.rebase(this.#process.wallMs() - ageMs)
    this.#lastId = undefined
    this.#isReset = false
    this.#disown()
  }

  /** Called when a merge has changed the image. */
  merged(): void {
    this.row.isAnew = false
    this.begin()
    this.countAsChanged()
  }

  /** Makes the image a change of this copy once it is written, although no turn has made it. */
  countAsChanged(): void {
    this.#isChangeDue = true
  }

  /** Called before the process starts from its args. The replicas keep the old state until they get the new one. */
  forget(): void {
    this.row.isAnew = true
    this.#isReset ||= this.packed !== undefined
    this.#lastId = undefined
    this.#disown()
  }

  /**
   * Called when `init` has returned. After a reset, the new state replaces the old one at the replicas. A first state is stored if
   * its type has an index, which has to find a process that has had no message yet.
   */
  initialized(): void {
    if (this.#isReset || (this.packed === undefined && indexesOf(this.#process.type).length > 0)) this.begin()
  }

  /** Called when the store has refused the waiting turns. Timers wait for the next successful write, so one is scheduled. */
  refused(): void {
    this.#disown()
    this.#process.image.rollBackUnstored()
    this.#isRefused = true
    if (this.#process.image.timers.length > 0) this.schedule(RETRY_MS)
  }

  /** Waits for the changes that are on their way to the store; `undefined` if there are none. */
  awaitWrites(): Effect.Effect<unknown> | undefined {
    return this.commits?.earlier ?? (this.isAtomic && this.#isInDoubt ? this.lock.write(() => Exit.void) : undefined)
  }

  /** Called when the process restarts or ends: the calls that wait for their commit fail with `OutcomeUnknown`. */
  abandonWrites(): void {
    if (this.isCommitting || (this.isAtomic && this.#isInDoubt)) this.#disown()
    if (this.isCommitting) this.commits!.giveUp()
  }

  // ---- commits

  /** Writes the working image, or else the stored one: the working image doesn't count during a turn or a restart, or without a state. */
  get commit(): Effect.Effect<CommitOutcome> {
    const process = this.#process
    return Effect.suspend(() =>
      process.isFree && process.status !== "restarting" && !process.image.awaitsInit
        ? this.#commitWorking()
        : this.#commitStored()
    )
  }

  #commitWorking(): Effect.Effect<CommitOutcome> {
    this.#isOverdue = false
    const sealed = this.#process.image.seal()
    return typeof sealed === "string" ? Exit.succeed({ _tag: "Unfit", detail: sealed }) : this.commitSealed(sealed, [])
  }

  /** `answered` are the replies that wait for the image. */
  commitSealed(sealed: SealedImage, answered: ReadonlyArray<MovedCall>): Effect.Effect<CommitOutcome> {
    const { image, version } = sealed
    const takenMs = this.#process.wallMs()
    if (this.#seq < CHECKED_SNAPSHOTS) checkFields(this.#process.type, image.state)
    return this.lock.write(() => this.#write({ image, packed: packSavepoint(sealed), version, takenMs }, answered))
  }

  #commitStored(): Effect.Effect<CommitOutcome> {
    return this.lock.write(() => {
      const { history: { first }, stored } = this.#process.image
      // An order that waited for the end of the first turn could override a later order of another copy.
      if (first !== undefined && this.row.orders.length > 0 && !this.isCommitting) {
        return this.#write(this.#toStore(first), [])
      }
      if (stored === undefined || this.#isCurrent) return Exit.succeed(STORED)
      // The store may have a later turn with its entries, which is being tried again.
      return this.#isInDoubt && this.isCommitting
        ? Exit.succeed(FAILED)
        : this.#write(stored, this.commits?.storedAnswers ?? [])
    })
  }

  #toStore(first: SealedImage): StoredImage {
    return { image: first.image, packed: packSavepoint(first), version: first.version, takenMs: this.#process.wallMs() }
  }

  /**
   * Stores a change of the ledger without waiting for the running turn, and without the changes of that turn. The working image gets
   * the change in the same moment, so no later commit undoes it. If a commit is under way, that one may store the change instead.
   *
   * Returns whether the store has the stored image. With `needsProof`, a write that has begun after this moment must show that.
   */
  commitLedger(change: (ledger: Ledger) => Ledger, needsProof: boolean): Effect.Effect<boolean> {
    const process = this.#process
    const { image } = process
    const expired = needsProof ? ++this.#expired : this.#expired
    const earlier = Effect.suspend(() => this.commits!.earlier ?? Effect.void)
    const write = (): Effect.Effect<unknown> => {
      const base = image.stored ?? (image.history.first && this.#toStore(image.history.first))
      // An image that is sealed already may lack the change, and is written after this one.
      if (base === undefined || !takesLedger(process) || image.history.isSealedSince(base.version)) return Exit.void
      image.changeLedger(change)
      const ledger = base.image.ledger && change(base.image.ledger)
      const next = ledger === undefined || ledger === base.image.ledger
        ? base
        : { ...base, image: { ...base.image, ledger }, packed: withLedger(base.packed, ledger) }
      return Effect.map(this.#write(next, []), (outcome) => outcome === STORED || this.commitAgain())
    }
    return earlier.pipe(
      Effect.andThen(() => this.lock.write(write)),
      Effect.andThen(earlier),
      Effect.map(() => this.isStoredInEpoch && this.#confirmed >= expired)
    )
  }

  /** Stores the image by a write that begins after this moment; `true` proves that no other copy has written. */
  get confirm(): Effect.Effect<boolean> {
    return Effect.suspend(() => {
      const expired = ++this.#expired
      return Effect.map(this.commit, (outcome) => {
        // The scheduled snapshot tries again, and begins the merge of an outdated copy.
        if (outcome !== STORED) this.schedule(RETRY_MS)
        return outcome === STORED && this.#confirmed >= expired
      })
    })
  }

  /** Commits an order that the claim has got. It never waits for a turn, which may have given it. */
  commitOrder(order: Order): Effect.Effect<void> {
    if (!this.storage.storesOrders(this.#process)) return Effect.void
    this.row.orders = withOrder(this.row.orders, order)
    this.expire()
    const { isMovable, status, type } = this.#process
    if (status === "closed") return Effect.void
    const commit: Effect.Effect<unknown> = isMovable ? this.confirm : this.#commitStored()
    return Effect.asVoid(Effect.timeoutOption(Fiber.await(Effect.runForkWith(type.context)(commit)), ORDER_MS))
  }

  /** Called if the store may have an end that this copy lacks. The commit finds it, or makes the store refuse it. */
  commitAgain(): void {
    this.expire()
    this.schedule(RETRY_MS)
  }

  #write(next: StoredImage, answered: ReadonlyArray<MovedCall>): Effect.Effect<CommitOutcome> {
    const { epoch, image } = this.#process
    const { stored } = image
    const { packed: state, version } = next
    if (image.history.isVoid(version)) return Exit.succeed(FAILED)
    if (stored !== undefined && version < stored.version) return Exit.succeed(STORED)
    const isChanged = stored === undefined || !equal(state, stored.packed) || isPending(next.image.lastWrite)
    if (!isChanged && this.#isCurrent && !this.#isInDoubt) {
      image.markStored({ ...stored, image: next.image, version })
      return Exit.succeed(STORED)
    }
    this.#isInDoubt ||= isChanged
    const pending = new PendingSnapshot(image, next, ++this.#seq, answered)
    pending.before = stored && this.#lastId &&
      { epoch: this.#lastId.epoch, seq: this.#lastId.seq, state: stored.packed }
    pending.epoch = epoch
    pending.expired = this.#expired
    pending.isChanged = isChanged
    return Plain.andThen(this.storage.commit(this.#process, pending), this, this.#written, pending)
  }

  #written(outcome: CommitOutcome, pending: PendingSnapshot): Effect.Effect<CommitOutcome> {
    if (outcome !== STORED) return Exit.succeed(outcome)
    if (pending.isVoid()) return Exit.succeed(FAILED)
    const { answered, epoch, expired, isChanged, next, seq } = pending
    this.#process.image.markStored(next)
    this.commits?.noteStored(answered)
    this.#lastId = { epoch, seq }
    this.#unsureDueMs = Infinity
    this.#confirmed = expired
    if (isChanged || this.#isChangeDue) this.#changedAt = this.#lastId
    this.#isChangeDue = this.#isInDoubt = false
    if (this.#isRefused) this.schedule(0)
    this.#process.stored()
    this.settleAwaited(true)
    return Exit.succeed(STORED)
  }

  // ---- snapshots for which no reply waits

  /** Schedules a snapshot; an earlier time that is already scheduled stays. */
  schedule(inMs: number): void {
    this.storage.schedule(this.#process, inMs)
  }

  scheduleLooseChange(): void {
    if (this.#process.isServing) this.schedule(this.isAtomic ? LOOSE_CHANGE_MS : this.plan.everyMs)
  }

  /** Called when the process begins to serve. The state of `init` needs no snapshot, since the next copy would begin with it, too. */
  serves(): void {
    const { hasRun, image, type, workload } = this.#process
    const isChanged = image.history.hasUnstored || image.history.hasInheritedChange || image.isStopping ||
      image.timers !== image.committedTimers
    if (this.packed !== undefined || isChanged || this.row.orders.length > 0) {
      const mayWait = this.isAtomic && this.isFirstDue && !hasRun && workload.store.isOverloaded &&
        !image.history.hasInheritedChange
      this.schedule(mayWait ? OVERLOADED_FIRST_MS : 0)
    } else if (type.implementation?.run !== undefined) this.scheduleLooseChange()
  }

  /** Called when a turn is rolled back. A snapshot may have come due during it, and no reply follows that would take it. */
  undone(): void {
    if (this.isAtomic) this.serves()
    else this.schedule(0)
  }

  /** Called after each message of a process with periodic snapshots. */
  handled(): void {
    // An overdue snapshot is taken before the next message begins, since a process with a busy mailbox is never free.
    if (this.#isOverdue) Effect.runForkWith(this.#process.type.context)(this.#followUp(this.#commitWorking()))
    else this.schedule(this.plan.everyMs)
  }

  /** Called when the scheduled time has come. */
  takeScheduled(): Effect.Effect<void> {
    const { isFree, isServing } = this.#process
    if (!isServing) return Effect.void
    this.#isOverdue = !isFree
    return this.#followUp(this.commit)
  }

  /** Schedules the next snapshot, by the outcome of this one. */
  #followUp(commit: Effect.Effect<CommitOutcome>): Effect.Effect<void> {
    return Effect.flatMap(commit, (outcome) => {
      const { hasRun, image, name, sworm } = this.#process
      // Asking the store of names begins the merge with a copy that only the store knows.
      if (outcome === SUPERSEDED) {
        const isOutdated = this.storage.isOutdated(this.#process)
        return Effect.map(isOutdated, (is) => this.schedule(is ? REFUSED_RETRY_MS : RETRY_MS))
      }
      const unfit = outcome._tag === "Unfit" ? outcome.detail : undefined
      const isNew = unfit !== undefined && !this.#isUnfit
      this.#isUnfit = unfit !== undefined
      if (outcome === FAILED) this.schedule(RETRY_MS)
      else if (outcome._tag === "Refused") this.schedule(REFUSED_RETRY_MS)
      else if (image.history.hasLooseChange || hasRun) this.scheduleLooseChange()
      if (isNew) {
        return about(this.#process, warn(`The state of "${name}" of "${sworm}" is not kept elsewhere: ${unfit}`))
      }
      return outcome === STORED && this.#isRefused ? this.#liftRefusal() : Effect.void
    })
  }

  /** A store that accepts the row may still have the record of another copy, and would then refuse the next turn, too. */
  #liftRefusal(): Effect.Effect<void> {
    return Effect.map(this.storage.awaitRecord(this.#process), (outcome) => {
      if (outcome !== STORED || !this.#isCurrent) return this.schedule(RETRY_MS)
      this.#isRefused = false
      this.#process.stored()
    })
  }
}

// ---- the commits of turns
//
// Commits of the turns of a process with `snapshot: "eachCall"`: a handler ends, its image is committed, and only then the
// caller gets the reply. Turns that end while a commit is under way share the next one; `mailbox.ts` decides whether any begin.
//
// Faults:
// - A replica or the store does not answer: the replies wait while the commit is tried again.
// - A handler dies: the turns before it are committed first, and the process restarts from their image.
// - The process ends or restarts otherwise: the waiting calls fail with `OutcomeUnknown`, since their effects may be lost.
// - The store refuses the image: all turns since the last commit are undone, and their calls fail with `OutcomeUnknown`.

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

/** The commit of the turns that wait. */
interface RunningCommit {
  /** The stored image before those turns. */
  readonly before: PackedState | undefined
  /** The number of turns in the present attempt. */
  turns: number
  work: Plain.Interruptible | undefined
}

/** Nothing is ever added to this array: see `TurnCommits.#queue`. */
const NO_TURNS: Array<EndedTurn> = []

export class TurnCommits {
  readonly #process: SnapshottedProcess
  readonly #snapshots: ProcessSnapshots
  #turns = NO_TURNS
  /** The image after the turns that wait. */
  #latest: SealedImage | undefined
  /** The commit that is under way. */
  #writing: RunningCommit | undefined
  #isReplying = false
  /** The answers that were stored with the last image. */
  #lastAnswers: ReadonlyArray<MovedCall> | undefined

  constructor(process: SnapshottedProcess, snapshots: ProcessSnapshots) {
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
    const hasDied = Exit.hasDies(ended)
    const sealed = hasDied || !this.#isOpen ? undefined : this.#process.image.seal()
    if (typeof sealed !== "object") {
      const failure = sealed === undefined ? callError(this.#process, "OutcomeUnknown", ENDED.why) : Exit.die(sealed)
      const exit = hasDied ? ended : failure
      if (this.#turns.length === 0) goOn(exit)
      else this.#queue({ envelope, exit, goOn, hasDied: true, isChange: false, answered: undefined })
      return false
    }
    const answered = envelope.record?.(ended)
    if (answered !== undefined) this.#snapshots.noteCaller(answered.caller)
    const before = this.#latest
    const isChange = isPending(sealed.image.lastWrite) && sealed.image.lastWrite !== before?.image.lastWrite ||
      before !== undefined && (before.image.agenda !== sealed.image.agenda || !areSame(before.state, sealed.state))
    this.#latest = sealed
    this.#queue({ envelope, exit: ended, goOn, hasDied: false, isChange, answered })
    this.#write()
    return true
  }

  /** Most commits have one turn, and `push` would give an empty array room for 17. */
  #queue(turn: EndedTurn): void {
    if (this.#turns.length === 0) this.#turns = [turn]
    else this.#turns.push(turn)
  }

  /** Fails the waiting calls with `OutcomeUnknown`. */
  giveUp(): void {
    Effect.runForkWith(this.#process.type.context)(Plain.interrupt(this.#writing?.work))
    this.#settle(ENDED)
  }

  get #isOpen(): boolean {
    return this.#process.status === "running" || this.#process.status === "frozen"
  }

  #write(): void {
    if (this.#writing !== undefined || this.#isReplying || this.#latest === undefined) return
    const before = this.#snapshots.isStored ? this.#snapshots.packed : undefined
    const commit: RunningCommit = this.#writing = { before, turns: 0, work: undefined }
    commit.work = Plain.start(this.#process.type.context, this.#attempt(commit), this, this.#ended, commit)
  }

  #ended(exit: Exit.Exit<Settlement>, commit: RunningCommit): void {
    if (this.#writing === commit) this.#settle(exit._tag === "Success" ? exit.value : ENDED)
  }

  /** Commits the turns that wait, and tries again until that succeeds or can't. */
  #attempt(commit: RunningCommit): Effect.Effect<Settlement> {
    commit.turns = this.#turns.length
    const answered: Array<MovedCall> = []
    for (const turn of this.#turns) {
      if (turn.answered !== undefined) answered.push(turn.answered)
      // changes that cancel each other need a write, too: only the store can tell an outdated copy
      if (turn.isChange) this.#snapshots.expire()
    }
    return Plain.andThen(this.#snapshots.commitSealed(this.#latest!, answered), this, this.#awaitRecord, commit)
  }

  #awaitRecord(outcome: CommitOutcome, commit: RunningCommit): Effect.Effect<Settlement> {
    if (outcome !== STORED) return this.#afterFailure(outcome, commit)
    return Plain.andThen(this.#snapshots.storage.awaitRecord(this.#process), this, this.#afterRecord, commit)
  }

  #afterRecord(outcome: CommitOutcome, commit: RunningCommit): Effect.Effect<Settlement> {
    return outcome === STORED ? Exit.succeed(commit.turns) : this.#afterFailure(outcome, commit)
  }

  #afterFailure(outcome: CommitOutcome, commit: RunningCommit): Effect.Effect<Settlement> {
    const { before } = commit
    const { storage } = this.#snapshots
    if ("detail" in outcome) return refusal(outcome.detail)
    if (!this.#isOpen) return Exit.succeed(ENDED)
    const again = Effect.flatMap(Effect.sleep(RETRY_MS), () => this.#attempt(commit))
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
        : refusal("the store rejected the write, because another instance behind a network partition owns this process")
    })
  }

  /** Removes and returns the first turns. */
  #take(count: number): ReadonlyArray<EndedTurn> {
    const all = this.#turns
    if (count < all.length) return all.splice(0, count)
    this.#turns = NO_TURNS
    return all
  }

  #settle(settlement: Settlement): void {
    const isStored = typeof settlement === "number"
    // The turn at hand builds on the refused ones, so it is void with them.
    const voided = !isStored && settlement.isUndone ? this.#process.atHand : undefined
    if (!isStored && settlement.isUndone) this.#snapshots.refused()
    const turns = this.#take(isStored && this.#turns[settlement]?.hasDied !== true ? settlement : Infinity)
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
