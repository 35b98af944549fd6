/**
 * The _image_ of a process (its state, timers, sends and remembered responses), and the code that writes it. Only
 * `ProcessImage` and its two implementations change an image.
 *
 * - All code of the process shares one _working_ image, so a stream and a handler see each other's changes.
 * - `seal` freezes the working image for a commit. `markStored` makes a sealed image the _stored_ image.
 * - A _writer_ is the turn of a handler with its forks, or a stream. Changes by `run`, hooks and other fibers are made
 *   _outside a turn_.
 *
 * Each change and each seal gets the next version, and a journal records which writer has made the changes that are not
 * stored yet. A rollback therefore knows what it removes: it fails the writers that have lost a change. Of the changes
 * made outside a turn, it repeats changes of timers and calls of `stop`, and logs the loss of a change of the state.
 */
import { type Cause, Context, Effect, Exit, Fiber, Ref } from "effect"
import { isPending, type PendingWrite } from "../../durable/collections/rules.ts"
import { EMPTY_LEDGER, type SendLedger } from "../../durable/sends/rules.ts"
import type { HostedType } from "../../model/hosted/hostedSworm.ts"
import type { Memo } from "../../model/hosted/selfInternals.ts"
import { currentMoment, ResponseCache } from "../../protocol/rules/responseCache.ts"
import type { TimerList } from "../../protocol/rules/timers.ts"
import { CallError } from "../../SwormError.ts"
import { setUnwatched, watchRef } from "../../util/effect/watchedRef.ts"
import { packSavepoint, type Savepoint, savepointOf, unpackImage } from "../image/formats.ts"
import { whyWriteLosesFields } from "../image/stateForm.ts"
import { type Attachments, type Image, type InheritedState, NO_TIMER_STATE, type TimerState } from "../image/image.ts"
import { bytesOf, haveSameState, type PackedState } from "../image/packedState.ts"
import type { LifecycleFacts, ProcessStatus } from "../lifecycle/status.ts"

const STALE_REF_DETAIL =
  "the turn has changed the Ref of an earlier start, and is rolled back. Read self.state inside the turn"

/** The members of a process that `ProcessImage` needs. */
export interface ImageOwner {
  readonly sworm: string
  readonly name: string
  readonly type: HostedType
  readonly status: ProcessStatus
  readonly lifecycle: LifecycleFacts
  readonly isAtomic: boolean
  readonly isDraining: boolean
  readonly hasRun: boolean
  readonly isResident: boolean
  readonly snapshots: {
    readonly committer: { whyTooLarge(stateBytes: number): string | undefined }
    readonly isStoredInEpoch: boolean
    scheduleChangeOutsideTurn(): void
  } | undefined
  /** Called when the process has remembered responses, so that they expire even without further messages. */
  onResponseRemembered(): void
  /** Called when the process's data has been rolled back to a checkpoint. */
  rolledBack(): void
  /** Called when the process's code has set the state, if `watchState` is intercepting such writes. */
  stateWritten(): void
  nowMs(): number
  wallMs(): number
  /** Logs a warning, rate-limited by kind. */
  warn(text: string, kind: string, cause?: Cause.Cause<unknown>): void
}

/**
 * A version of a process's data to which the process can roll back. A handler may mutate the state in place, so the
 * checkpoint also has the encoded state.
 */
export interface Checkpoint {
  readonly image: WorkingImage
  readonly packed: PackedState | undefined
  readonly version: number
}

/** A version of a process's data that has been frozen for a commit. */
export interface SealedImage extends Savepoint {
  readonly version: number
}

/** The stored version of a process's data, from which the process restarts after a crash. */
export interface StoredImage extends Checkpoint {
  readonly packed: PackedState
  /** The time at which the snapshot was taken, in ms since 1970. */
  readonly takenMs: number
}

/** The current data of a process, which all of its code shares and changes. */
interface WorkingImage extends Image {
  /**
   * Whether the code has called `stop`, which takes effect after the current message. This flag is never stored.
   * `markStopping` records the call for the store as `isStopping`, so either flag or both can be set.
   */
  readonly isStopDue?: boolean | undefined
}

/**
 * The range of versions in which one turn or stream has made changes that aren't stored yet. Changes made outside a
 * turn are grouped by what they change instead.
 */
interface UnstoredChanges {
  readonly first: number
  readonly last: number
  /** Makes the last change again after a rollback. */
  readonly repeat: (() => unknown) | undefined
}

const NO_TURNS: ReadonlyArray<Turn> = []

/**
 * Tracks the versions of a process's data, its unstored changes and its running turns. Only processes with turns or
 * snapshots need this object.
 */
class ImageHistory {
  /** The latest version. It never decreases, not even in a rollback, so no version is used twice. */
  version = 0
  /** The version of the data that was most recently frozen for a commit. Invariant: `sealed <= version`. */
  sealed = 0
  /**
   * Commits of versions up to this one must not be stored, since the process has replaced its data, for example after a
   * crash.
   *
   * Invariant: `lastVoidedVersion <= version`, and the value never decreases.
   */
  lastVoidedVersion = 0
  /** Invariant: `lastVoidedVersion < stored.version <= version`, so the stored image is never void. */
  stored: StoredImage | undefined
  /** The checkpoint before the running turn. A rollback needs it only as long as no snapshot is stored. */
  initial: Checkpoint | undefined
  /**
   * The last version of the data that has no changes of an unfinished turn, and is therefore safe to commit. It is
   * needed only as long as no snapshot is stored.
   *
   * Invariant: only an atomic process has this value.
   */
  beforeTurn: SealedImage | undefined
  /**
   * The encoded working state, or `undefined` if the state has been set since it was encoded.
   *
   * Invariant: only an atomic process has this value.
   */
  packed: PackedState | undefined
  /**
   * The timers in the stored snapshot or in the claim. Until the process has started, these are the timers of its
   * previous instance.
   */
  committedTimers: TimerList = NO_TIMER_STATE.timers
  /**
   * The unstored changes, by author.
   *
   * Invariant: the map is never empty, and `last <= version` for each author.
   */
  journal: Map<Writer | string, UnstoredChanges> | undefined
  /**
   * Whether the process has moved here with an unstored change that was made outside a turn. No rollback removes that
   * change, so `journal` doesn't list it.
   *
   * Invariant: `hasInheritedChange` implies that the process is atomic. The flag is set only on arrival.
   */
  hasInheritedChange = false
  /** The inherited data, if this program can decode its state but not encode it. A restart must not begin from the args. */
  unencodable: Image | undefined
  /** The turns that have not ended, the outermost first. */
  turns: ReadonlyArray<Turn> = NO_TURNS
  /** The object behind `memoOf`, once the process's code has used it. */
  memo: ProcessMemo | undefined

  /** The data that can be committed while a turn is running, if no snapshot is stored yet. */
  get first(): SealedImage | undefined {
    return this.beforeTurn === undefined || this.isVoid(this.beforeTurn.version) ? undefined : this.beforeTurn
  }

  isSealedSince(version: number): boolean {
    return this.sealed > version
  }

  isVoid(version: number): boolean {
    return version <= this.lastVoidedVersion
  }

  /**
   * Returns who has made unstored changes after a version: turns and streams, and for changes made outside a turn, a
   * string that says what was changed.
   */
  authorsSinceVersion(version: number): ReadonlyArray<Writer | string> {
    return [...this.journal ?? []].flatMap(([author, { last }]) => last > version ? [author] : [])
  }

  /** Whether the code has made a change that is not stored. An in-place mutation is not detected. */
  get hasUnstoredChange(): boolean {
    return this.journal !== undefined
  }

  get hasChangeOutsideTurn(): boolean {
    return this.hasInheritedChange ||
      (this.hasUnstoredChange && this.authorsSinceVersion(0).some((author) => typeof author === "string"))
  }

  /** Whether a turn or a stream has made a change that is not stored. */
  get hasChangeOfWriter(): boolean {
    return this.hasUnstoredChange && this.authorsSinceVersion(0).some((author) => typeof author !== "string")
  }

  forgetUpTo(version: number): void {
    const { journal } = this
    if (journal === undefined) return
    if (version >= this.version) return void (this.journal = undefined)
    for (const [author, { last }] of journal) if (last <= version) journal.delete(author)
    if (journal.size === 0) this.journal = undefined
  }
}

/** The read-only view of `ImageHistory` for the other parts of a process. Only `ProcessImage` changes the history. */
export type HistoryView = Readonly<
  Omit<
    ImageHistory,
    "beforeTurn" | "forgetUpTo" | "initial" | "journal" | "packed" | "sealed" | "stored" | "lastVoidedVersion"
  >
>

/** The shared history of all processes that need none. Invariant: its fields keep their initial values. */
const NO_HISTORY = new ImageHistory()
const NO_PARTS: Omit<WorkingImage, "state"> = {}
const WRITTEN_PARTS = ["timerState", "ledger", "lastWrite", "isStopDue"] as const

const NOT_STARTED = Symbol()
const STATE_CHANGED = Symbol()

/**
 * The key in `journal` for state changes made outside a turn. Such changes can't be repeated after a rollback, since
 * they depend on the state that they have read.
 */
export const STATE = "state"

/**
 * The data of one process. The members are grouped by their users. `atomic.ts` and `nonAtomic.ts` add the behaviour
 * that depends on whether each turn is stored.
 */
export abstract class ProcessImage {
  protected readonly process: ImageOwner
  #ref: Ref.Ref<unknown> | undefined
  /**
   * The state until `ref` is first read. Many processes never get a message, and need no `Ref`.
   *
   * Invariant: the value is `undefined` while `#ref` exists.
   */
  #stateBeforeRef: unknown
  /**
   * The state that `init` has returned, so that `isInitial` can tell whether a start from the args would lose anything.
   * A marker replaces it before the start, and once the state may have been mutated or was inherited.
   */
  #initialState: unknown = NOT_STARTED
  /**
   * The current data of the process other than its state. Each change replaces this object, but remembered responses
   * are added in place.
   */
  #parts = NO_PARTS
  #history = NO_HISTORY

  constructor(process: ImageOwner) {
    this.process = process
  }

  // ---- for all parts: reading

  /** The `Ref` of the state. Each start gets a new one, which the code of an earlier start can't change. */
  get ref(): Ref.Ref<unknown> {
    if (this.#ref !== undefined) return this.#ref
    const { isAtomic, type } = this.process
    const ref = this.#ref = Ref.makeUnsafe(this.#stateBeforeRef)
    this.#stateBeforeRef = undefined
    if (type.hasState && (isAtomic || type.hasKeys === true)) this.watchState()
    return ref
  }

  get parts(): Omit<WorkingImage, "state"> {
    return this.#parts
  }

  get timers(): TimerList {
    return (this.#parts.timerState ?? NO_TIMER_STATE).timers
  }

  /**
   * Whether the process's data records a call of `stop`, so that the process is deleted on whichever node it starts
   * next.
   */
  get isStopping(): boolean {
    return this.#parts.timerState?.isStopping === true
  }

  /** Whether the process is about to start from its args, and has no state until then. */
  get awaitsInit(): boolean {
    return this.#initialState === NOT_STARTED
  }

  /** Returns the current state and the other data that belongs in a snapshot. */
  capture(): Image {
    const { answers, form, lastWrite, ledger, memo } = this.#parts
    const state = Ref.getUnsafe(this.ref)
    return { state, form, answers, timerState: this.timerStateToStore, ledger, lastWrite, memo }
  }

  /**
   * The data from which the process restarts after a crash: the last stored snapshot, or else the data with which this
   * instance started.
   */
  get stored(): StoredImage | undefined {
    return this.#history.stored
  }

  /** The timers that may fire, and that the process's claim lists. */
  abstract get committedTimers(): TimerList

  /** The versions, the unstored changes and the running turns. */
  get history(): HistoryView {
    return this.#history
  }

  /**
   * Decodes the bytes of a snapshot into new objects. Returns `undefined` if there are no bytes, or if they can't be
   * decoded.
   */
  decode(packed: PackedState | undefined): Image | undefined {
    const decoded = packed && unpackImage(this.process.type, bytesOf(packed), currentMoment(this.process))
    return decoded?._tag === "Success" ? decoded.value : undefined
  }

  // ---- for the code of the process: its state, timers, keys, sends, collections and memo

  /**
   * Returns `writer` (a turn or a stream) if it belongs to this process and is still running, and otherwise
   * `undefined`.
   */
  ifOpen(writer: Writer | undefined): Writer | undefined {
    return writer?.image === this && writer.isOpen ? writer : undefined
  }

  /**
   * Changes the process's data on behalf of a turn or a stream. If `writer` isn't running, the change counts as made
   * outside a turn, and `subject` names what it changes. Returns `undefined` if the change is ignored.
   */
  write<A>(writer: Writer | undefined, subject: string, change: () => A): A | undefined {
    const { status } = this.process
    if (writer?.image === this && (writer.isOpen || writer.isVoid)) {
      return writer.write(() => this.#recordChange(writer, change, undefined))
    }
    this.beforeChangeOutsideTurn()
    // The changes that the first `init` makes aren't tracked, since they are part of the data with which the process
    // starts.
    return status === "starting"
      ? change()
      : this.#recordChange(subject, change, subject === STATE ? undefined : change)
  }

  #recordChange<A>(author: Writer | string, change: () => A, repeat: UnstoredChanges["repeat"]): A {
    if (!this.recordsChanges) return change()
    const journal = this.writableHistory.journal ??= new Map()
    const last = ++this.writableHistory.version
    journal.set(author, { first: journal.get(author)?.first ?? last, last, repeat })
    return change()
  }

  /** Called when the process's code sets the `Ref` of the state, if `watchState` is intercepting such writes. */
  onWrite(ref: Ref.Ref<unknown>, state: unknown): void {
    const { isAtomic, isResident, status } = this.process
    const writer = Fiber.getCurrent()?.getRef(CurrentWriter)
    // Setting the same object again is ignored only outside a turn or a stream, which may have mutated the state in
    // place before setting it.
    if (Object.is(state, Ref.getUnsafe(ref)) && this.ifOpen(writer) === undefined) return
    const isReplaced = ref !== this.#ref || status === "restarting" || (status === "waking" && isResident)
    const change = (): void => {
      setUnwatched(ref, state)
      if (!isReplaced) this.#history.packed = undefined
      this.process.stateWritten()
    }
    if (!isReplaced || (writer?.kind === "stream" && writer.isVoid)) return this.write(writer, STATE, change)
    change()
    if (!isAtomic || writer?.isVoid === true) return
    this.warnOfLoss("its process starts again from an earlier state")
    // A turn or a stream fails, because it would otherwise report as stored a change that the state doesn't have.
    this.ifOpen(writer)?.abort(new CallError({ name: this.process.name, code: "Encoding", detail: STALE_REF_DETAIL }))
  }

  /**
   * Intercepts each write to the state until the next start. That slows writes down, so only some processes watch their
   * state.
   */
  watchState(): void {
    watchRef(this.ref, this)
  }

  warnOfLoss(reason: string): void {
    const { name, sworm } = this.process
    const what = `A change that "${name}" of "${sworm}" has made outside a turn is not stored`
    const advice = "Unless the next start repeats it, like a timer in init, make it in a handler or by Process.commit"
    this.process.warn(`${what}: ${reason}. ${advice}`, `loose change ${sworm}`)
  }

  setTimerState(change: Partial<TimerState>): void {
    this.set({ timerState: { ...this.#parts.timerState ?? NO_TIMER_STATE, ...change } })
  }

  /** Lets timers fire that the process's claim lists, although this instance has not stored them. */
  commitTimers(timers: TimerList): void {
    if (timers !== this.#history.committedTimers) this.writableHistory.committedTimers = timers
  }

  /** Returns the remembered responses, to which a turn adds its response. The table is created on first use. */
  openResponses(): ResponseCache {
    if (this.#parts.answers === undefined) this.set({ answers: new ResponseCache() })
    return this.#parts.answers!
  }

  changeLedger(change: (ledger: SendLedger) => SendLedger): void {
    const ledger = change(this.#parts.ledger ?? EMPTY_LEDGER)
    if (ledger !== EMPTY_LEDGER) this.set({ ledger })
  }

  setLastWrite(lastWrite: PendingWrite): void {
    this.set({ lastWrite })
  }

  openMemo(): ProcessMemo {
    return this.writableHistory.memo ??= new ProcessMemo(this, this.process, (memo) => this.set({ memo }))
  }

  setStopDue(isStopDue: boolean): void {
    this.set({ isStopDue })
  }

  /**
   * If turns are stored, makes a call of `stop` part of the next commit, so that the call survives the loss of this
   * node.
   */
  abstract markStopping(): void

  // ---- for the handlers: turns and their rollback

  beginTurn(): Turn {
    const history = this.writableHistory
    const turn = new Turn(this, this.process.name)
    if (history.turns.length === 0) history.initial = history.stored === undefined ? turn.checkpoint : undefined
    history.turns = history.turns.length === 0 ? [turn] : [...history.turns, turn]
    return turn
  }

  endTurn(turn: Turn): void {
    turn.close()
    const { turns } = this.#history
    this.#history.turns = turns.length === 1 ? NO_TURNS : turns.filter((other) => other !== turn)
  }

  /**
   * Called before the process's data is committed for a nested call or a stream. The running turns can't roll back
   * beyond that commit, so each turn that has changed something, itself or through a nested call, is recorded as half
   * done. `inner` is the nested turn that has finished.
   */
  advanceTurnCheckpoints(inner?: Turn): void {
    const { turns } = this.#history
    if (turns.length === 0) return
    const lastChangedTurnIndex = turns.concat(inner ?? []).findLastIndex((turn) => this.#hasChangesOf(turn))
    for (const turn of turns.slice(0, lastChangedTurnIndex + 1)) turn.markHalfDone()
    for (const turn of turns) turn.advance()
  }

  #hasChangesOf(turn: Turn): boolean {
    const [before, current] = [turn.checkpoint, this.checkpoint()]
    const isSame =
      (before.packed && current.packed
        ? haveSameState(before.packed, current.packed)
        : before.image.state === current.image.state) &&
      WRITTEN_PARTS.every((part) => before.image[part] === current.image[part])
    return !isSame &&
      (this.#history.authorsSinceVersion(before.version).includes(turn) || this.#isChangedInPlace(before))
  }

  /** Whether a turn has changed anything so far, even in place, or has let a reentrant call commit a change. */
  isChangedBy({ checkpoint, isHalfDone }: Turn): boolean {
    const [{ image, packed }, current] = [checkpoint, this.checkpoint().image]
    if (isHalfDone || WRITTEN_PARTS.some((part) => image[part] !== current[part])) return true
    // Without the encoded state, only a new object or a write of the turn reveals a change.
    return packed === undefined
      ? !Object.is(image.state, current.state) || this.#history.authorsSinceVersion(checkpoint.version).length > 0
      : this.#isChangedInPlace({ ...checkpoint, image: current })
  }

  /** Called when a handler has ended. It may have changed the objects of the state in place. */
  noteHandled(): void {
    if (typeof this.#initialState === "object") this.#initialState = STATE_CHANGED
  }

  checkpoint(): Checkpoint {
    const { packed, version } = this.#history
    const { timerState, form, isStopDue, lastWrite, ledger, memo } = this.#parts
    const state = Ref.getUnsafe(this.ref)
    return { image: { state, form, timerState, ledger, lastWrite, isStopDue, memo }, packed, version }
  }

  /**
   * Rolls back the changes of a turn or a stream, and all later changes. Remembered responses stay, since only a
   * handler that has finished adds a response.
   */
  rollBack(writer: Writer): void {
    const { checkpoint } = writer
    // In-place mutations are undone by decoding the checkpoint into new objects. For a turn, that is skipped while
    // `run` may hold the old objects, unless the process is being deleted.
    const mayReplaceObjects = writer.kind === "stream" || !this.process.hasRun || this.process.isDraining
    const decoded = mayReplaceObjects && this.#isChangedInPlace(checkpoint) ? this.decode(checkpoint.packed) : undefined
    this.#restoreCheckpoint(checkpoint, { ...decoded ?? checkpoint.image, answers: this.#parts.answers }, writer)
    if (decoded === undefined) return
    // The other running turns fail, since their handlers may hold the state objects that have just been replaced.
    const reason = "a reentrant call was rolled back after it had changed the state in place. Replace the state instead"
    for (const turn of this.#history.turns) if (turn !== writer) turn.fail(reason)
  }

  /** Rolls back one step of a turn, including any response that the step has remembered. */
  rollBackStep(turn: Turn, before: Savepoint): void {
    this.#restoreCheckpoint(turn.checkpoint, this.decode(packSavepoint(before)) ?? before.image, turn)
  }

  #isChangedInPlace({ image, packed }: Checkpoint): boolean {
    const currentSavepoint = packed && savepointOf(this.process.type, image, packed)
    return currentSavepoint !== undefined &&
      (typeof currentSavepoint === "string" || !haveSameState(currentSavepoint.state, packed!))
  }

  /**
   * Resets the process's data to a checkpoint. The state and the responses are taken from the second argument, since
   * the checkpoint's own objects may have been mutated in place.
   */
  #restoreCheckpoint({ image, packed, version }: Checkpoint, { answers, form, state }: Image, cause?: Writer): void {
    const { timerState, isStopDue, lastWrite, ledger, memo } = image
    const { stored } = this
    setUnwatched(this.ref, state)
    this.set({ timerState, answers, form, isStopDue, lastWrite, ledger, memo })
    this.writableHistory.packed = packed
    // The stored checkpoint also gets the restored state object, since read-only messages read the state from there.
    if (state !== image.state && stored !== undefined && packed !== undefined && haveSameState(packed, stored.packed)) {
      this.writableHistory.stored = { ...stored, image: { ...stored.image, state, form } }
    }
    this.reportRemovedChanges(version, "it was rolled back together with a concurrent turn", true, cause)
    this.process.rolledBack()
  }

  // ---- for the snapshots: commits

  /**
   * Encodes the current state, or returns why that fails. Unknown fields (those of other program versions) that the
   * result lacks are forgotten, unless the program can't have meant to remove them.
   */
  save(): Savepoint | string {
    let saved = savepointOf(this.process.type, this.capture(), this.stored?.packed)
    if (typeof saved !== "string") saved = whyWriteLosesFields(this.#parts.form, saved.image.form) ?? saved
    this.retainEncodedState(typeof saved === "string" ? undefined : saved.state)
    if (typeof saved !== "string" && saved.image.form !== this.#parts.form) this.set({ form: saved.image.form })
    return saved
  }

  /** Encodes the current data for a commit, or returns why it can't be committed. */
  seal(): SealedImage | string {
    const saved = this.save()
    if (typeof saved === "string") return saved
    const { answers, image, state } = saved
    const whyTooLarge = this.process.snapshots?.committer.whyTooLarge(state.byteLength)
    if (whyTooLarge !== undefined) return whyTooLarge
    return { image, state, answers, version: this.writableHistory.sealed = ++this.writableHistory.version }
  }

  markStored(stored: StoredImage): void {
    const history = this.writableHistory
    history.stored = stored
    history.initial = history.beforeTurn = undefined
  }

  /**
   * Makes the current data the data from which the process restarts after a crash, although it has not been stored yet.
   */
  rebase(takenMs: number): void {
    const saved = this.save()
    if (typeof saved !== "string") {
      return this.replaceStored({ image: saved.image, packed: packSavepoint(saved), takenMs })
    }
    this.replaceStored(this.stored)
    this.writableHistory.unencodable = this.capture()
  }

  // ---- for the life cycle, moves and merges

  /** Gives a new instance the timers, responses and sends of its predecessor. */
  inherit({ timerState, answers, ledger }: Attachments, withState = false): void {
    if (withState) this.#initialState = STATE_CHANGED
    if ((timerState ?? answers ?? ledger) !== undefined) this.set({ timerState, answers, ledger })
  }

  /**
   * Called after a move if the previous node had an unstored change that was made outside a turn. If that change is
   * lost, this instance logs the loss.
   */
  inheritChangeOutsideTurn(): void {
    this.writableHistory.hasInheritedChange = true
  }

  /** Sets the state with which an instance starts. */
  start({ form, state }: Image): void {
    this.#ref = undefined
    this.#stateBeforeRef = state
    if (this.#parts.memo !== undefined) this.set({ memo: undefined })
    if (this.#initialState === NOT_STARTED) this.#initialState = state
    // The cached encoding is dropped, since it may be that of the previous instance's state, to which no later turn
    // must roll back.
    if (this.#history.packed !== this.stored?.packed) this.#history.packed = undefined
    if (form !== this.#parts.form) this.set({ form })
  }

  /** Whether the process has written entries of collections that are not stored yet. */
  get hasPendingWrites(): boolean {
    return isPending(this.#parts.lastWrite)
  }

  /** Whether a state is still the one that `init` has returned. */
  isInitial(state: unknown): boolean {
    return Object.is(this.#initialState, state)
  }

  /** Whether the code has made a change since a checkpoint. An in-place mutation is not detected. */
  isChangedSince({ image }: Checkpoint): boolean {
    return !Object.is(image.state, Ref.getUnsafe(this.ref)) ||
      WRITTEN_PARTS.some((part) => image[part] !== this.#parts[part])
  }

  /** Rolls back the running turns, and ignores their later changes. Returns whether any turn was rolled back. */
  rollBackTurns(): boolean {
    const outermost = this.#history.turns.find((turn) => !turn.isVoid)
    for (const turn of this.#history.turns) turn.invalidate()
    if (outermost !== undefined) this.rollBack(outermost)
    return outermost !== undefined
  }

  /**
   * Rolls back to the stored snapshot after a crash, and returns the data with which to restart. The state in the `Ref`
   * stays until the restart, since the `stop` hook may read it.
   */
  recover(): InheritedState | undefined {
    const { type } = this.process
    const { stored } = this
    const restored = stored === undefined ? this.#history.unencodable : this.decode(stored.packed)
    this.#initialState = restored === undefined ? NOT_STARTED : STATE_CHANGED
    this.#parts.answers?.running.clear()
    // A process without a state retains its responses, since a crash rolls back nothing that they report.
    this.set({
      answers: type.hasState ? restored?.answers : this.#parts.answers,
      ledger: restored?.ledger,
      lastWrite: undefined,
      memo: undefined
    })
    this.recovered(restored)
    return restored && { ...restored, ageMs: stored && Math.max(0, this.process.wallMs() - stored.takenMs) }
  }

  /**
   * Drops the state and the remembered responses before a start from the args. Timers and sends stay. With `spendsKeys`, a
   * retry of an earlier call fails instead of running again.
   */
  reset(preservesStop: boolean, spendsKeys: boolean): void {
    const { process } = this
    this.#initialState = NOT_STARTED
    const responses = spendsKeys ? this.#parts.answers : undefined
    const answers = responses?.spent(currentMoment(process), process.type.options.rememberKeysMs)
    this.set({ answers, lastWrite: undefined, memo: undefined })
    if (this.isStopping && !preservesStop) this.setTimerState({ isStopping: false })
    this.release(Infinity)
    this.writableHistory.unencodable = undefined
    this.replaceStored(undefined)
  }

  /**
   * Installs the result of merging two instances. `dropsOwnChanges` says that the result is the other instance's data,
   * which lacks the changes of this instance.
   */
  replace({ answers, form, lastWrite, ledger, state }: Image, dropsOwnChanges: boolean): void {
    setUnwatched(this.ref, state)
    this.set({ answers, form, lastWrite, ledger, memo: undefined })
    if (!dropsOwnChanges) return
    const reason = "it continues with the state of another instance"
    if (this.#history.hasInheritedChange) this.warnOfLoss(reason)
    this.#history.hasInheritedChange &&= false
    this.reportRemovedChanges(this.stored?.version ?? 0, reason, false)
  }

  /** Stops tracking the changes up to a version, because they are stored, dropped, or passed to another instance. */
  release(version: number): void {
    this.#history.hasInheritedChange &&= false
    this.#history.forgetUpTo(version)
  }

  /** Called when the process is closed. */
  abstract closed(): void

  // ---- for the two implementations

  /** The timers and the pending `stop` that belong in a snapshot. */
  protected abstract get timerStateToStore(): TimerState | undefined

  /** Whether the next change has to be tracked, because a rollback could remove it. */
  protected abstract get recordsChanges(): boolean

  /** The version up to which no rollback can remove a change. */
  protected abstract get lastIrreversibleVersion(): number

  protected abstract beforeChangeOutsideTurn(): void

  /** Called with the bytes of the working state, which a rollback needs if a turn changes the state in place. */
  protected abstract retainEncodedState(packed: PackedState | undefined): void

  /**
   * Called when a crash has restored the remembered responses and the sends. `restored` is a freshly decoded copy of
   * the stored snapshot.
   */
  protected abstract recovered(restored: Image | undefined): void

  /**
   * The history of changes, for writing. It is allocated on first use, since most processes without turns or snapshots
   * never need it.
   */
  protected get writableHistory(): ImageHistory {
    return this.#history === NO_HISTORY ? this.#history = new ImageHistory() : this.#history
  }

  protected set(parts: Omit<WorkingImage, "state">): void {
    this.#parts = { ...this.#parts, ...parts }
    if (parts.answers !== undefined && parts.answers.size > 0) this.process.onResponseRemembered()
  }

  /**
   * Replaces the checkpoint from which the process restarts, and invalidates all commits that are still in progress.
   */
  protected replaceStored(stored: Omit<StoredImage, "version"> | undefined): void {
    const history = this.writableHistory
    history.lastVoidedVersion = history.version
    history.stored = stored && { ...stored, version: ++history.version }
    this.retainEncodedState(stored?.packed)
  }

  /**
   * Handles the changes after `version` that a rollback has removed. Each affected turn or stream is notified, except
   * for `cause`. A change made outside a turn is repeated if possible, and otherwise logged as lost.
   */
  protected reportRemovedChanges(version: number, reason: string, mayRepeat: boolean, cause?: Writer): void {
    const { journal } = this.#history
    for (const author of this.#history.authorsSinceVersion(version)) {
      const { first, repeat } = journal!.get(author)!
      journal!.set(author, { first, last: first > version ? 0 : version, repeat })
      if (typeof author !== "string") author === cause || author.onRolledBack(version)
      else if (repeat !== undefined && mayRepeat) this.#recordChange(author, repeat, repeat)
      else this.warnOfLoss(reason)
    }
    this.#history.forgetUpTo(this.lastIrreversibleVersion)
  }
}

// ---- the memo

/** Implements `memoOf`. The value is held with the process's state, so that it is rolled back with the state. */
export class ProcessMemo implements Memo<unknown> {
  readonly #image: ProcessImage
  readonly #process: Pick<ImageOwner, "snapshots">
  readonly #setValue: (value: unknown) => void
  #listener: ((value: unknown) => void) | undefined

  constructor(image: ProcessImage, process: Pick<ImageOwner, "snapshots">, store: (value: unknown) => void) {
    this.#setValue = store
    this.#image = image
    this.#process = process
  }

  /** The turn in which the calling fiber runs. This is `undefined` in a stream, and outside a turn. */
  get #turn(): Writer | undefined {
    const writer = this.#image.ifOpen(Fiber.getCurrent()?.getRef(CurrentWriter))
    return writer?.kind === "turn" ? writer : undefined
  }

  /**
   * Whether the store has accepted a snapshot of this instance. Data inherited from another instance appears in
   * `image.stored` even before that.
   */
  get #isConfirmed(): boolean {
    return this.#process.snapshots?.isStoredInEpoch === true
  }

  get(): unknown {
    if (this.#turn !== undefined) return this.#image.parts.memo
    return this.#isConfirmed ? this.#image.stored?.image.memo : undefined
  }

  latest(): unknown {
    return this.#image.parts.memo
  }

  set(value: unknown): boolean {
    const turn = this.#turn
    if (turn !== undefined) this.#image.write(turn, "memo", () => this.#setValue(value))
    return turn !== undefined
  }

  onStored(listener: (value: unknown) => void): void {
    this.#listener = listener
  }

  /** Notifies the listener of the memo's value after a new snapshot has been stored. */
  publish(): void {
    if (this.#isConfirmed) this.#listener?.(this.#image.stored?.image.memo)
  }
}

// ---- writers

/** The turn or the stream whose code runs on the current fiber, or has forked that fiber. */
export const CurrentWriter: Context.Reference<Writer | undefined> = Context.Reference("sworm/CurrentWriter", {
  defaultValue: (): Writer | undefined => undefined
})

/** A turn or a reply stream: code whose changes to a process are committed or rolled back together. */
export abstract class Writer {
  abstract readonly kind: "turn" | "stream"
  readonly image: ProcessImage
  #checkpoint: Checkpoint
  #error: CallError | undefined

  constructor(image: ProcessImage) {
    this.image = image
    this.#checkpoint = image.checkpoint()
  }

  /**
   * Whether this turn or stream is still running. Afterwards, changes by the fibers that it has forked count as made
   * outside a turn.
   */
  abstract readonly isOpen: boolean
  /**
   * Whether the changes of this turn or stream are ignored, for example because the process has restarted meanwhile.
   */
  abstract readonly isVoid: boolean
  /** Runs `change`, or returns `undefined` without running it if the changes of this turn or stream are ignored. */
  abstract write<A>(change: () => A): A | undefined
  /** Called when a rollback to `version` has removed a change that this turn or stream had made. */
  abstract onRolledBack(version: number): void

  /** The process's data as it was before the uncommitted changes of this turn or stream. */
  get checkpoint(): Checkpoint {
    return this.#checkpoint
  }

  /**
   * Moves the checkpoint to the process's current data, so that a rollback of this turn or stream keeps the changes so
   * far.
   */
  advance(): void {
    this.#checkpoint = this.image.checkpoint()
  }

  /** Makes this turn or stream fail with an error, however its code continues. */
  abort(error: CallError): void {
    this.#error ??= error
  }

  get error(): CallError | undefined {
    return this.#error
  }

  /** Returns and clears the error, for a turn whose steps fail one by one. */
  takeError(): CallError | undefined {
    const error = this.#error
    this.#error = undefined
    return error
  }
}

/** Whether an exit is an interruption, without any error or defect. */
export const isInterrupted = (exit: Exit.Exit<unknown, unknown>): boolean =>
  exit._tag === "Failure" && !Exit.hasDies(exit) && !Exit.hasFails(exit)

/**
 * One handler, from its start to its end. Only messages to `"eachCall"` processes and messages with a key have a turn.
 *
 * | the handler | the turn |
 * | --- | --- |
 * | reaches its end, by success or an error | commits, even if its caller has left |
 * | is interrupted, also by a middleware | is rolled back, and the process continues |
 * | is aborted, as by a full outbox or a failed collection | is rolled back even if it dies, and its caller gets the error |
 * | dies | commits nothing: the process restarts from its stored image |
 * | outlives a restart, or a rejection by the store | is void: its changes are ignored, and its caller gets `OutcomeUnknown` |
 */
export class Turn extends Writer {
  readonly kind = "turn"
  readonly #name: string
  #phase: "running" | "ended" | "answered" | "interrupted" = "running"
  /** Invariant: neither of these flags is ever cleared. They don't exclude each other, and don't change `#phase`. */
  #isVoid = false
  #isHalfDone = false
  #recordHalfDone: (() => void) | undefined
  #unrepeatableCalls: number | undefined
  /** The number of sends that the handler has built, but that haven't run. */
  #unstartedSends = 0

  constructor(image: ProcessImage, name: string) {
    super(image)
    this.#name = name
  }

  get isOpen(): boolean {
    return this.#phase === "running" && !this.#isVoid
  }

  get isVoid(): boolean {
    return this.#isVoid
  }

  /** The number of the handler's calls and casts that a second run could double. Only a keyed turn counts them. */
  get unrepeatableCalls(): number | undefined {
    return this.#unrepeatableCalls
  }

  countUnrepeatableCalls(change: number): void {
    this.#unrepeatableCalls = (this.#unrepeatableCalls ?? 0) + change
  }

  invalidate(): void {
    this.#isVoid = true
  }

  write<A>(change: () => A): A | undefined {
    return this.#isVoid ? undefined : change()
  }

  onRolledBack(): void {
    this.fail(
      "a reentrant call was rolled back, together with the concurrent changes of a fiber that this handler had forked"
    )
  }

  /** Makes a running turn fail with `OutcomeUnknown`, because some of its changes have been rolled back. */
  fail(detail: string): void {
    if (this.isOpen) this.abort(new CallError({ name: this.#name, code: "OutcomeUnknown", detail }))
  }

  /**
   * Runs the handler as this turn, and records how it ends. The exit of the fiber doesn't show that: an uninterruptible
   * handler whose caller has left exits as interrupted, and a middleware may turn an interruption into an error.
   */
  watch(handler: Effect.Effect<unknown, unknown>): Effect.Effect<unknown, unknown> {
    const recordExit = (exit: Exit.Exit<unknown, unknown>): Effect.Effect<void> => {
      if (this.#phase !== "answered") this.#phase = isInterrupted(exit) ? "interrupted" : "ended"
      return Exit.void
    }
    if (Exit.isExit(handler)) {
      recordExit(handler)
      return handler
    }
    // `Effect.provideService` does the same, but allocates a curried function.
    return Effect.onExit(
      Effect.updateContext(handler, (context) => Context.add(context, CurrentWriter, this)),
      recordExit
    )
  }

  /**
   * Called when the response is remembered for the turn's idempotency key. A later interruption must not roll back the
   * changes that this response reports.
   */
  markResponseRemembered(): void {
    this.#phase = "answered"
  }

  countUnstartedSends(change: 1 | -1): void {
    this.#unstartedSends = Math.max(0, this.#unstartedSends + change)
  }

  /** Returns and resets the number of unstarted sends, since the turn of a delivery runs several handlers. */
  takeUnstartedSends(): number {
    const count = this.#unstartedSends
    this.#unstartedSends = 0
    return count
  }

  /** Called when the turn ends, even if a middleware has ended it without running the handler. */
  close(): void {
    if (this.#phase === "running") this.#phase = "ended"
  }

  /** Whether the turn has to be rolled back, given the exit of its fiber. */
  needsRollback(exit: Exit.Exit<unknown, unknown>): boolean {
    if (this.error !== undefined) return true
    return this.#phase === "running" ? isInterrupted(exit) : this.#phase === "interrupted" && !Exit.hasDies(exit)
  }

  /**
   * Whether a nested call has committed some of this turn's changes, so that the turn's message must not be retried.
   */
  get isHalfDone(): boolean {
    return this.#isHalfDone
  }

  /**
   * Sets the function that is called if a nested call commits some of this turn's changes. The function records that
   * the turn's idempotency key or timer must not run again.
   */
  whenHalfDone(record: () => void): void {
    this.#recordHalfDone = record
  }

  markHalfDone(): void {
    if (!this.#isVoid && !this.#isHalfDone) this.#recordHalfDone?.()
    this.#isHalfDone = true
  }
}
