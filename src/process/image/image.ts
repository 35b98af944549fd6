/**
 * The _image_ of a process is all data that its next instance needs, and that a turn changes atomically. Moves,
 * failovers, conflicts and stores decide when an image is transferred. Only `../state/processImage.ts` changes an image. The
 * files in this folder merge (`merge.ts`) and encode (`formats.ts`) images, and transfer their deduplication tables
 * (`dedupTable.ts`).
 */
import type { StructsInArrays } from "../../model/schemas/lostFields.ts"
import type { UnknownFields } from "../../model/schemas/unknownFields.ts"
import type { PendingWrite } from "../../durable/collections/rules.ts"
import type { ResponseCache } from "../../protocol/rules/responseCache.ts"
import type { SendLedger } from "../../durable/sends/rules.ts"
import { type TimerList, withNextTicks, withoutWakeTimer } from "../../protocol/rules/timers.ts"

/** What the code of a process has scheduled: its timers and its `stop`. */
export interface TimerState {
  /** The timers with their exact due times. */
  readonly timers: TimerList
  /**
   * The timers that were most recently cancelled or have fired for the last time, so that merging two instances doesn't
   * bring them back. The list is empty for a process type whose timers are never merged.
   */
  readonly ended: ReadonlyArray<string>
  /** Whether a turn has called `stop`, so that the process is deleted on whichever node it starts next. */
  readonly isStopping: boolean
  /** The ids of the one-shot timers that `init` has set, and that a later `init` therefore skips. */
  readonly setByInit?: ReadonlyArray<string> | undefined
}

/** The data of a process other than its state. This data moves with the process even if the process has no state. */
export interface Attachments {
  /** The remembered responses to messages with an idempotency key. */
  readonly answers?: ResponseCache | undefined
  /**
   * The timers and the pending `stop`, or `undefined` until the process has had a timer. If a snapshot has no timer
   * state, the timers in the process's claim are used.
   */
  readonly timerState?: TimerState | undefined
  /**
   * The pending sends, and the progress of each process that has sent to this process. This is `undefined` until the
   * process has made or received a send.
   */
  readonly ledger?: SendLedger | undefined
  /**
   * The last uncommitted write to the process's collections. It is never sent to another node, since a commit stores
   * such writes as separate entries.
   */
  readonly lastWrite?: PendingWrite | undefined
}

/** The unknown fields in the arrays of a process's state. */
export interface CarriedFields {
  /** The elements of the last encoded state, with which the next change is compared. */
  readonly structs: StructsInArrays
  /** The state as it was read, if this program can't encode all of it again. It is written as long as nothing changes. */
  readonly asRead?: { readonly ownFingerprint: string; readonly value: unknown } | undefined
}

/** The information that decoding a state drops, and that is needed to encode the state in the same form again. */
export interface StateForm {
  /** The state version in which the state was read. */
  readonly version: number
  /** Fields outside arrays that only another version of the program declares. */
  readonly unknownFields: UnknownFields | undefined
  /** Present if elements of the state's arrays may carry such fields. */
  readonly carried: CarriedFields | undefined
}

/** All data that the next instance of a process needs: the state and its attachments. */
export interface Image extends Attachments {
  readonly state: unknown
  /**
   * This is `undefined` if the state is encoded like a new state, in the current version and without unknown fields.
   */
  readonly form?: StateForm | undefined
  /** The value of `memoOf`. The value is rolled back with the turns of one instance, and is never encoded. */
  readonly memo?: unknown
}

/** The data from an earlier instance with which a process starts. Its state replaces the state that `init` returns. */
export interface InheritedState extends Image {
  /**
   * The age of the snapshot from which this state was restored, or `undefined` if the state doesn't come from a
   * snapshot.
   */
  readonly ageMs?: number | undefined
}

/** The timer state of a process that has no timers, and has not called `stop`. */
export const NO_TIMER_STATE: TimerState = { timers: [], ended: [], isStopping: false }

/**
 * Builds the timer state from the timers in a claim or in the store. The time of a repeated timer may be outdated
 * there, so its next tick is computed from `wallMs`.
 */
export const timerStateOfClaim = (timers: TimerList, wallMs: number): TimerState => ({
  ...NO_TIMER_STATE,
  timers: withNextTicks(withoutWakeTimer(timers), wallMs)
})
