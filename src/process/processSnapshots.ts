/**
 * Snapshots of one process: its state is replicated to other nodes, so that it survives the loss of this one. This file
 * takes a snapshot; `storage/commit/committer.ts` replicates and stores it, `storage/snapshots/recall.ts` restores it.
 *
 * Normal case, `snapshot: "eachCall"`: each turn ends with a snapshot, for which its reply waits (`commits.ts`).
 *
 * Normal case, `snapshot: { every }`: a message schedules a snapshot, which is taken between two messages. Replies don't
 * wait for it (`snapshotCadence.ts`).
 *
 * Faults:
 * - A replica does not acknowledge: the snapshot is tried again after `RETRY_MS`, with another node if there is one.
 * - The image is replaced, by a merge or a rollback: snapshots that were taken before are void, wherever they are.
 * - The state doesn't match its schema: with `eachCall` that crashes the process, otherwise it is logged.
 * - The process crashes: it restarts from `last`.
 */
import { Cause, Effect, Exit, Fiber } from "effect"
import type { MovedCall } from "../protocol/rules/calls.ts"
import type { ClaimId, SectionId } from "../protocol/rules/ids.ts"
import { areAllIn, isIn, type SnapshotId } from "../protocol/rules/snapshots.ts"
import type { SnapshotPlan } from "../model/hosted/hosted.ts"
import { decodeImage, unpackImage } from "./image/formats.ts"
import { type Agenda, agendaOf, capture, type Image, install, installForm, setAgenda } from "./image/image.ts"
import { CommitLock } from "./commitLock.ts"
import { Ancestry } from "./ancestry.ts"
import { TurnCommits } from "./commits.ts"
import { momentOf } from "./keyedCalls.ts"
import type { BeforeAnswer } from "./envelope.ts"
import { bytesOf, equal, type PackedState, unpackState } from "./image/packedState.ts"
import { checkFields } from "./codeMistakes.ts"
import { type Order, withOrder } from "../protocol/rules/rows.ts"
import { RowCursor } from "../model/rows/rowCursor.ts"
import {
  type CommitOutcome,
  dueMsOf,
  FAILED,
  type ItemAccess,
  RETRY_MS,
  type StorageOwner,
  STORED,
  type Taken
} from "./storage.ts"
import { type ScheduledProcess, SnapshotCadence } from "./snapshotCadence.ts"
import { packSavepoint, restore, type Savepoint, savepointOf } from "./image/savepoint.ts"
import { areSame } from "../protocol/wire/patches.ts"
import { isPending } from "../protocol/rules/collections.ts"
import * as Plain from "../util/plain.ts"

/** Number of a process's first snapshots that are checked for fields which the schema lacks. */
const CHECKED_SNAPSHOTS = 8

/** How long an order waits for its commit. It succeeds all the same, and is committed later. */
export const ORDER_MS = 2000

/** The process of which snapshots are taken. */
interface KeptProcess extends ScheduledProcess {
  readonly epoch: number
  nowMs(): number
  wallMs(): number
  /** Called when `last` has changed. */
  stored(): void
}

/** The snapshots of one process. */
export class ProcessSnapshots {
  readonly plan: SnapshotPlan
  readonly ancestry: Ancestry = new Ancestry()
  readonly row: RowCursor = new RowCursor()
  readonly storage: StorageOwner<KeptProcess>
  readonly cadence: SnapshotCadence
  readonly #process: KeptProcess
  #seq = 0
  /** The state from which the process restarts after a crash: the newest replicated one, or else the one it started with. */
  #last: PackedState | undefined
  /** The parts of `#last` as the process had them. Its answers may have grown since. */
  #lastImage: Image | undefined
  /** When `#last` was taken. */
  #lastMs = 0
  #lastId: SnapshotId | undefined
  /** The first snapshot with the state of `#last`; `undefined` while that is the state with which the process started. */
  #changedAt: SnapshotId | undefined
  /** Whether the present replicas have `#last`, under the present epoch of the process. */
  #isCurrent = false
  /** Number of calls of `expire`. If it changes while a snapshot is being sent, that snapshot is not current either. */
  #expired = 0
  /** That number when the write of `#last` began. */
  #confirmedExpired = -1
  /** Nodes whose calls the process has handled. */
  readonly #callers: Set<SectionId> = new Set()
  /** Whether the process restarts from its args while replicas still have an earlier state. */
  #isAnew = false
  /** Number of the latest state that was taken. */
  #taken = 0
  /** Number of the state in `#last`; it never decreases. Invariant: `#lastTaken <= #taken`. */
  #lastTaken = 0
  /** Number of the last state that was on its way to the store. */
  #sentTaken = 0
  /** Number of the last such state that differed from `#last`. */
  #sentChange = 0
  /** Snapshots up to this number are void. */
  #voidTaken = 0
  /** Whether `#last` is a change that no turn has made, and not stored yet. */
  #isChangeDue = false
  /** The earliest timer of the images that the store may have instead of `#last`. */
  #unsureDueMs = Infinity
  /** `undefined` unless replies wait for snapshots. */
  readonly commits: TurnCommits | undefined
  /** Callbacks of `onceStored`. */
  #awaitingStored: Array<(isStored: boolean) => void> | undefined
  /** Serializes replication: a later snapshot must not overtake an earlier one. */
  readonly lock: CommitLock = new CommitLock()

  constructor(plan: SnapshotPlan, process: KeptProcess, storage: StorageOwner<KeptProcess>) {
    this.storage = storage
    this.plan = plan
    this.#process = process
    this.cadence = new SnapshotCadence(process, this)
    this.commits = this.isEachCall ? new TurnCommits(process, this) : undefined
  }

  /** `undefined` unless its turns are committed by transactions. */
  get items(): ItemAccess | undefined {
    return this.storage.itemsOf(this.#process)
  }

  get isEachCall(): boolean {
    return this.plan.everyMs === 0
  }

  /** Called when the epoch or the replicas change: the state must be replicated again. */
  expire(): void {
    this.#isCurrent = false
    this.#expired++
  }

  /** Whether a turn has ended, and its reply waits until it is stored. */
  get isCommitting(): boolean {
    return this.commits?.latest !== undefined
  }

  /** Whether the process has started from a replica, without an answer from the store. */
  get isStoreUnread(): boolean {
    return this.storage.hasStore && !this.row.hasOrigin && !this.row.hasMovedHere
  }

  /** Waits for the changes that are on their way to the store; `undefined` if there are none. */
  awaitWrites(): Effect.Effect<unknown> | undefined {
    const isInDoubt = this.isEachCall && this.#sentChange > this.#lastTaken
    return this.commits?.earlier ?? (isInDoubt ? this.lock.write(() => Exit.void) : undefined)
  }

  /** Records a node whose calls the process has handled, here or on an earlier node. */
  noteCaller(caller: SectionId): void {
    this.#callers.add(caller)
  }

  /** Returns the recorded callers that are still known, and drops the others. */
  callersAmong(isKnown: (caller: SectionId) => boolean): ReadonlyArray<SectionId> {
    if (this.#callers.size === 0) return []
    for (const caller of this.#callers) if (!isKnown(caller)) this.#callers.delete(caller)
    return [...this.#callers]
  }

  /** Called when the process starts from a given state: it is the one to restart from until there is a newer snapshot. */
  begin(ageMs = 0): void {
    const saved = this.save()
    if (typeof saved !== "string") [this.#last, this.#lastImage] = [packSavepoint(saved), saved.image]
    this.#lastId = undefined
    this.#voidEarlier()
    this.#lastMs = this.#process.wallMs() - ageMs
  }

  /** Called when a merge has changed the image: that is the one to store and to restart from, and no earlier one. */
  merged(): void {
    this.row.isAnew = false
    this.begin()
    this.countAsChanged()
  }

  /** Makes `last` a change of this copy once it is stored, although no turn has made it. */
  countAsChanged(): void {
    this.#isChangeDue = true
  }

  /** Whether a change that no turn has made, such as a merge, has yet to be stored. */
  get isChangeDue(): boolean {
    return this.#isChangeDue
  }

  /** `mayRowDiffer`: whether its commits that are under way may have another image than the process has now. */
  #voidEarlier(mayRowDiffer = true): void {
    if (mayRowDiffer) this.row.voidCommits()
    this.#voidTaken = this.#taken
    this.#lastTaken = ++this.#taken
    this.expire()
  }

  /** Called when the process restarts from `last`. A later image that is still being stored must not become `last`. */
  voidUnstored(): void {
    if (this.isEachCall && this.#taken !== this.#lastTaken) this.#voidEarlier(this.#sentChange > this.#lastTaken)
  }

  /** Takes the process back to `last`; `false` if there is none. */
  rollBack(): boolean {
    const { last } = this
    this.row.voidCommits()
    if (last === undefined) return false
    this.#lastImage = { ...last, streamed: this.#lastImage?.streamed }
    install(this.#process, this.#lastImage)
    this.#voidEarlier()
    return true
  }

  /** Whether there is no `last`, or a snapshot of no turn has yet to be stored. `restoreState` needs a savepoint then. */
  get isAheadOfLast(): boolean {
    return this.isEachCall && (this.#last === undefined || this.#taken !== this.#lastTaken) && !this.isCommitting
  }

  /** Undoes the changes that an interrupted handler has made to the state in place. `latest`: the image before it. */
  restoreState(latest: Savepoint | undefined = this.commits?.latest): void {
    const process = this.#process
    const present = this.save()
    if (latest !== undefined) {
      if (typeof present === "string" || !areSame(present.state, latest.state)) {
        restore(process, latest, momentOf(process))
      }
    } else if (this.#last !== undefined && this.#taken === this.#lastTaken) {
      if (typeof present === "object" && equal(packSavepoint(present), this.#last)) return
      const agenda = agendaOf(process)
      this.rollBack()
      setAgenda(process, agenda)
    }
  }

  /** Called when the process starts from its args. The replicas keep the old state until they get the new one. */
  forget(): void {
    this.row.isAnew = true
    this.#isAnew = this.#last !== undefined
    this.#last = this.#lastImage = this.#lastId = undefined
    this.#voidEarlier()
  }

  /** Called after a restart. If that was from the args, the new state replaces the old one at the replicas. */
  beginAnew(): void {
    if (this.#isAnew) this.begin()
    this.#isAnew = false
  }

  /** Whether the process has started from a given state, and has not replicated that yet. */
  get isFirstDue(): boolean {
    return this.#last !== undefined && this.#lastId === undefined
  }

  /** Whether the replicas and the store have had `last`, so that it may be shown. */
  get isStored(): boolean {
    return this.#lastId !== undefined
  }

  /** Whether `last` was stored under the present epoch. Until then, a copy whose epoch has risen may lack changes of another. */
  get isStoredInEpoch(): boolean {
    return this.#lastId?.epoch === this.#process.epoch
  }

  /** Whether the store has `last`, and no other snapshot is or was on its way there since. */
  get isSettled(): boolean {
    return this.#isCurrent && this.#taken === this.#lastTaken
  }

  /** Calls back when `last` is stored; with `false` if the process freezes, restarts or ends before. */
  get onceStored(): (settle: (isStored: boolean) => void) => void {
    return (settle) =>
      this.isEachCall && this.isFirstDue ? void (this.#awaitingStored ??= []).push(settle) : settle(true)
  }

  settleAwaited(isStored: boolean): void {
    const awaiting = this.#awaitingStored ?? []
    this.#awaitingStored = undefined
    for (const settle of awaiting) settle(isStored)
  }

  /** When `last` was taken, in ms since 1970. */
  get lastMs(): number {
    return this.#lastMs
  }

  get lastImage(): Image | undefined {
    return this.#lastImage
  }

  get lastAgenda(): Agenda | undefined {
    return this.#lastImage?.agenda
  }

  /** When the earliest timer or `stop` of any image that the store may have is due. */
  get dueMs(): number {
    return Math.min(this.#unsureDueMs, dueMsOf(this.lastAgenda, this.#lastMs))
  }

  /** Records that the store may have an image with a timer at this time. */
  mayBeDue(atMs: number): void {
    this.#unsureDueMs = Math.min(this.#unsureDueMs, atMs)
  }

  /**
   * Whether a state with the list `after` includes every change that this copy, held by `holder`, has acknowledged. Only
   * `"eachCall"` tracks that.
   */
  isIncludedIn(after: ReadonlyArray<ClaimId>, holder: SectionId): boolean {
    if (!this.isEachCall || !areAllIn(after, this.ancestry.after)) return false
    return this.#changedAt === undefined || isIn(after, { ...this.#changedAt, holder })
  }

  /** The state from which the process restarts after a crash, decoded, with its age. */
  get last(): Image & { readonly ageMs: number } | undefined {
    if (this.#last === undefined) return undefined
    const decoded = unpackImage(this.#process.type, bytesOf(this.#last), momentOf(this.#process))
    const ageMs = Math.max(0, this.#process.wallMs() - this.#lastMs)
    return decoded._tag === "Success" ? { ...decoded.value, ageMs } : undefined
  }

  /** The state in `last`; `undefined` if there is none. */
  get lastState(): unknown {
    if (this.#last === undefined) return undefined
    const decoded = decodeImage(this.#process.type, unpackState(this.#last))
    return decoded._tag === "Success" ? decoded.value.state : undefined
  }

  /** Id of the last snapshot if the state has not changed since; otherwise `undefined`. */
  get current(): SnapshotId | undefined {
    // a running turn may yet put back a struct that it has removed, so no unknown field is forgotten here
    const saved = savepointOf(this.#process.type, this.#present, this.#last)
    if (this.#last === undefined || typeof saved === "string") return undefined
    return equal(packSavepoint(saved), this.#last) ? this.#lastId : undefined
  }

  /** The state from which the process restarts after a crash, encoded. */
  get packed(): PackedState | undefined {
    return this.#last
  }

  get #present(): Image {
    // the agenda of a type that had `"eachCall"` in an earlier deployment is in the claim by now
    return this.isEachCall ? capture(this.#process) : { ...capture(this.#process), agenda: undefined }
  }

  /** Returns the present image, or why it can't be encoded. The process keeps only the unknown fields that the image has. */
  save(): Savepoint | string {
    const image = this.#present
    const saved = savepointOf(this.#process.type, image, this.#last)
    if (typeof saved === "string") return saved
    if (saved.image !== image) installForm(this.#process, saved.image)
    if (this.#seq < CHECKED_SNAPSHOTS) checkFields(this.#process.type, image.state)
    return saved
  }

  /** Replicates the last committed image: during a turn the present one has changes that may yet be undone. */
  readonly commit: Effect.Effect<CommitOutcome> = Effect.suspend(() =>
    this.#process.isFree ? this.commitPresent : this.#commitLast
  )

  /** Replicates the present image, unless the replicas have it. */
  readonly commitPresent: Effect.Effect<CommitOutcome> = Effect.suspend(() => {
    this.cadence.taken()
    const saved = this.save()
    return typeof saved === "string"
      ? Effect.succeed<CommitOutcome>({ _tag: "Unfit", detail: saved })
      : this.commitSaved(saved, this.commits?.answers ?? [])
  })

  /** `answered`: the replies that wait for the image. */
  commitSaved(saved: Savepoint, answered: ReadonlyArray<MovedCall>): Effect.Effect<CommitOutcome> {
    const taken = ++this.#taken
    const takenMs = this.#process.wallMs()
    return this.lock.write(() => this.#commit(saved.image, packSavepoint(saved), taken, takenMs, answered))
  }

  /** Stores the image by a write that begins after this moment; `true` proves that no other copy has written. */
  readonly confirm: Effect.Effect<boolean> = Effect.suspend(() => {
    this.expire()
    const expired = this.#expired
    return Effect.map(this.commit, (outcome) => {
      // the schedule retries, and begins the merge of an outdated copy
      if (outcome !== STORED) this.schedule(RETRY_MS)
      return outcome === STORED && this.#confirmedExpired >= expired
    })
  })

  /** Commits an order that the claim has got. It never waits for a turn, which may have given it. */
  commitOrder(order: Order): Effect.Effect<void> {
    if (!this.storage.storesOrders(this.#process)) return Effect.void
    this.row.orders = withOrder(this.row.orders, order)
    this.expire()
    const { status, type } = this.#process
    if (status === "closed") return Effect.void
    const commit: Effect.Effect<unknown> = status === "running" || status === "passive"
      ? this.confirm
      : this.#commitLast
    return Effect.asVoid(Effect.timeoutOption(Fiber.await(Effect.runForkWith(type.context)(commit)), ORDER_MS))
  }

  /** Called if the store may have an end that this copy lacks. The commit finds it, or makes the store refuse it. */
  commitAgain(): void {
    this.expire()
    this.schedule(RETRY_MS)
  }

  /** Replicates the last snapshot again. */
  readonly #commitLast: Effect.Effect<CommitOutcome> = Effect.suspend(() =>
    this.lock.write(() => {
      if (this.#last === undefined || this.#isCurrent) return Effect.succeed(STORED)
      const answered = this.commits?.storedAnswers ?? []
      return this.#commit(this.#lastImage!, this.#last, this.#lastTaken, this.#lastMs, answered)
    })
  )

  #commit(
    image: Image,
    state: PackedState,
    number: number,
    takenMs: number,
    answered: ReadonlyArray<MovedCall>
  ): Effect.Effect<CommitOutcome> {
    const isVoid = (): boolean => number <= this.#voidTaken
    if (isVoid()) return Effect.succeed(FAILED)
    if (number < this.#lastTaken) return Effect.succeed(STORED)
    // the store may have a later turn with its items, which is tried again
    if (number < this.#sentTaken && this.isCommitting) return Effect.succeed(FAILED)
    this.#sentTaken = number
    const isChanged = this.#last === undefined || !equal(state, this.#last) || isPending(image.lastWrite)
    if (isChanged) this.#sentChange = number
    if (this.#isCurrent && !isChanged) {
      this.#lastTaken = number
      this.#lastImage = image
      return Effect.succeed(STORED)
    }
    const { epoch } = this.#process
    const expired = this.#expired
    const before = this.#last && this.#lastId && { epoch: this.#lastId.epoch, seq: this.#lastId.seq, state: this.#last }
    const taken: Taken = { seq: ++this.#seq, takenMs, image, state, answered, before, isVoid }
    return Plain.flatMap(this.storage.commit(this.#process, taken), (outcome) => {
      if (outcome !== STORED) return Effect.succeed(outcome)
      if (isVoid()) return Effect.succeed(FAILED)
      this.#last = state
      this.#lastImage = image
      this.#lastTaken = number
      this.#lastMs = takenMs
      this.commits?.noteStored(answered)
      this.#lastId = { epoch, seq: taken.seq }
      this.#unsureDueMs = Infinity
      this.#confirmedExpired = expired
      if (isChanged || this.#isChangeDue) this.#changedAt = this.#lastId
      this.#isChangeDue = false
      this.#isCurrent = this.#process.epoch === epoch && this.#expired === expired
      this.#process.stored()
      this.settleAwaited(true)
      return Effect.succeed(STORED)
    })
  }

  // ---- schedule

  /** Schedules a snapshot; an earlier time that is already scheduled stays. */
  schedule(inMs: number): void {
    this.storage.schedule(this.#process, inMs)
  }

  /** Called between a handler's end and the reply. With `eachCall`, the reply waits until the state is replicated. */
  readonly beforeAnswer: BeforeAnswer = (envelope, exit, goOn) => {
    // until the first commit, messages that only read have no stored image to look at
    if (this.commits !== undefined) {
      return this.commits.add(envelope, exit, goOn) && this.isStored ? "shareable" : "alone"
    }
    // the process restarts from the last snapshot: there is no new state to replicate
    if (Exit.isFailure(exit) && Cause.hasDies(exit.cause)) return undefined
    this.cadence.handled()
    return undefined
  }

  /** Called when the process restarts or ends: calls whose state is not replicated yet fail with `OutcomeUnknown`. */
  giveUpAnswers(): void {
    this.settleAwaited(false)
    if (!this.isCommitting) return
    this.expire()
    this.row.voidCommits()
    this.commits!.giveUp()
  }
}
