/**
 * A turn: one handler, from its start to its end. Its state, its keyed answer, the timers that it sets or cancels, its `stop`,
 * its sends, and the consumption of the timer that caused it take effect together, or not at all.
 *
 * | the handler | the turn |
 * | --- | --- |
 * | reaches its end, by success or an error | commits, even if its caller has left; `processSnapshots.ts` stores the image |
 * | is interrupted, also by a middleware | is undone, and the process goes on |
 * | has no room for a send | is undone, and its caller gets `Overloaded` |
 * | can't use a collection | is undone even if it dies of that, and its caller gets the error |
 * | dies | commits nothing: the process restarts from its last snapshot |
 * | outlives a restart of its process | is void: its changes are ignored, and its caller gets `OutcomeUnknown` |
 * | ends, and the store refuses the image | is undone, and its caller gets `OutcomeUnknown` |
 *
 * A reentrant call that commits also commits what the waiting handlers have done so far, so they can't go back beyond it.
 * Timers and a `stop` of `run` are not part of a turn, and outlast its undoing.
 *
 * Only messages to `"eachCall"` processes and messages with a key have a turn: the others pay nothing for it.
 */
import { Cause, Context, Effect, Exit } from "effect"
import { answersOf, capture, type Carrier, type Image, install, streamedOf } from "./image/image.ts"
import { bytesOf, type PackedState, unpackState } from "./image/packedState.ts"
import { packSavepoint, type Savepoint } from "./image/savepoint.ts"
import type { TimerList } from "../protocol/rules/timers.ts"
import type { CallError } from "../SwormError.ts"
import type { PendingWrite } from "../protocol/rules/collections.ts"

/** The process whose handler runs. */
export interface TurnOwner extends Carrier {
  /** Whether its code has called `stop`. */
  readonly isEnding: boolean
  readonly isAtomic: boolean
  readonly snapshots: {
    readonly cadence: { readonly hasLooseChange: boolean }
    readonly isAheadOfLast: boolean
    readonly packed: PackedState | undefined
    save(): Savepoint | string
  } | undefined
  readonly ending: { setDue(isDue: boolean): void }
  readonly timetable: { readonly listedTimers: TimerList | undefined; listTimers(timers: TimerList): void }
}

interface Checkpoint {
  readonly image: Image
  /** The image, encoded, if it may differ from the last snapshot, as after loose changes or those of streams. */
  readonly saved: Savepoint | string | undefined
  readonly isEnding: boolean
  /** The timers, if they are not in the image. */
  readonly looseTimers: TimerList | undefined
  /** Changes that were made outside the turn since, by what they change. */
  others?: Map<string, () => void>
}

/** Whether a stream, or code outside turns, has made a change that may have yet to be stored. */
export const hasUnstored = (process: TurnOwner): boolean =>
  streamedOf(process) !== undefined || process.snapshots?.cadence.hasLooseChange === true

const checkpointOf = (process: TurnOwner, turn: Turn, isNested: boolean): Checkpoint => ({
  image: capture(process),
  saved: !turn.isOfStream && (isNested || hasUnstored(process) || process.snapshots?.isAheadOfLast === true)
    ? process.snapshots!.save()
    : undefined,
  isEnding: process.isEnding,
  looseTimers: process.isAtomic ? undefined : process.timetable.listedTimers
})

/** The turn of the handler that runs on a fiber, or has forked it. */
export const CurrentTurn: Context.Reference<Turn | undefined> = Context.Reference("sworm/CurrentTurn", {
  defaultValue: (): Turn | undefined => undefined
})

export const isInterrupted = (exit: Exit.Exit<unknown, unknown>): boolean =>
  exit._tag === "Failure" && !Cause.hasDies(exit.cause) && !Cause.hasFails(exit.cause)

export class Turn {
  readonly #process: TurnOwner
  readonly #isNested: boolean
  /** The start of the turn, or the last commit of a reentrant call within it. */
  #before: Checkpoint
  #handler: "not begun" | "ended" | "answered" | "interrupted" = "not begun"
  #isVoid = false
  #overload: CallError | undefined

  /** `isNested`: it is a reentrant turn of an atomic process, and begins amid the changes of another. */
  constructor(process: TurnOwner, isNested = false) {
    this.#process = process
    this.#isNested = isNested
    this.#before = checkpointOf(process, this, isNested)
  }

  /**
   * Notes how the handler ends. The exit of its fiber doesn't tell: an uninterruptible handler whose caller has left exits as
   * interrupted, and a middleware may turn an interruption into an error.
   */
  watch(handler: Effect.Effect<unknown, unknown>): Effect.Effect<unknown, unknown> {
    const note = (exit: Exit.Exit<unknown, unknown>): Effect.Effect<void> => {
      if (this.#handler !== "answered") this.#handler = isInterrupted(exit) ? "interrupted" : "ended"
      return Exit.void
    }
    if (!Exit.isExit(handler)) return Effect.onExit(Effect.provideService(handler, CurrentTurn, this), note)
    note(handler)
    return handler
  }

  /** Called when its key has got an answer. An interruption can still precede `watch`, and must not undo what that answer reports. */
  noteAnswered(): void {
    this.#handler = "answered"
  }

  /** Whether the turn is to be undone, given the exit of its fiber. */
  isCut(exit: Exit.Exit<unknown, unknown>): boolean {
    if (this.#overload !== undefined) return true
    if (exit._tag === "Failure" && Cause.hasDies(exit.cause)) return false
    return this.#handler === "interrupted" ||
      (this.#handler === "not begun" && isInterrupted(exit))
  }

  /** Whether its handler has yet to end. */
  get isOpen(): boolean {
    return this.#handler === "not begun" && !this.#isVoid
  }

  /** Whether it is a `StreamTurn`, which runs beside the others. */
  get isOfStream(): boolean {
    return false
  }

  get seesPendingWrites(): boolean {
    return true
  }

  /** Called when the code of a stream calls `Process.commit`. */
  noteCommit?(): void

  /** Makes a change of the image for its code; returns `undefined` if it is ignored. */
  change<A>(change: () => A): A | undefined {
    return change()
  }

  /** Called when a send or an operation on a collection fails: the turn is undone, however its handler goes on. */
  overload(error: CallError): void {
    this.#overload ??= error
  }

  get isOverloaded(): boolean {
    return this.#overload !== undefined
  }

  protected get overloadError(): CallError | undefined {
    return this.#overload
  }

  takeOverload(): CallError | undefined {
    const error = this.#overload
    this.#overload = undefined
    return error
  }

  /** The number of the last send before this turn. */
  get lastSendBefore(): number {
    return this.#before.image.ledger?.lastNumber ?? 0
  }

  get lastWriteBefore(): PendingWrite | undefined {
    return this.#before.image.lastWrite
  }

  /**
   * Returns the state without the changes of this turn, and of the handlers that wait for it. The state is decoded from its bytes,
   * since the turn may have changed it in place.
   */
  readStateBefore(): unknown {
    const { image, saved } = this.#before
    const packed = typeof saved === "object" && !this.#isNested ? packSavepoint(saved) : this.#process.snapshots?.packed
    const decoded = packed && this.#process.type.state.decode(unpackState(bytesOf(packed)))
    return decoded?._tag === "Success" ? decoded.value : image.state
  }

  get isVoid(): boolean {
    return this.#isVoid
  }

  /** Called when the process restarts. */
  annul(): void {
    this.#isVoid = true
  }

  /** Called when a reentrant call commits, and before each send of a delivery. */
  advance(): void {
    this.#before = checkpointOf(this.#process, this, this.#isNested)
  }

  /** Leaves the undoing of this turn to a reentrant one that is still running, and may yet commit both. */
  leaveTo(inner: Turn): void {
    inner.#before = this.#before
  }

  /** Notes a change from outside the turn, which is made again if the turn is undone. */
  keep(what: string, change: () => void): void {
    this.#before.others = (this.#before.others ?? new Map()).set(what, change)
  }

  /** Takes the process back to where the turn began. Answers stay: only a handler that reaches its end adds one. */
  undo(restore?: (saved: Savepoint | undefined) => void): void {
    const { image, isEnding, looseTimers, others, saved } = this.#before
    install(this.#process, { ...image, answers: answersOf(this.#process) })
    restore?.(typeof saved === "object" ? saved : undefined)
    this.#process.ending.setDue(isEnding)
    if (looseTimers !== undefined) this.#process.timetable.listTimers(looseTimers)
    for (const change of [...others?.values() ?? []]) change()
  }
}
