/**
 * The _image_ of a process is all data that its next instance needs, and that a turn changes atomically. Moves,
 * failovers, conflicts and stores decide when an image is transferred. Only `../processImage.ts` changes an image. This
 * folder merges (`merge.ts`) and encodes (`formats.ts`) images, and transfers their deduplication tables
 * (`handled.ts`).
 */
import type { KeyedAnswers } from "../../protocol/rules/keyedAnswers.ts"
import type { Ledger } from "../../protocol/rules/sends.ts"
import { type TimerList, withNextTicks, withoutWake } from "../../protocol/rules/timers.ts"
import type { UnknownFields } from "../../model/schemas/unknownFields.ts"
import type { PendingWrite } from "../../protocol/rules/collections.ts"

/** What the code of a process has scheduled: its timers and its `stop`. */
export interface Agenda {
  /** The timers with their exact due times. */
  readonly timers: TimerList
  /**
   * The most recently ended timers, so that a merge doesn't bring them back. The list is empty for a process type whose
   * agendas are never merged.
   */
  readonly ended: ReadonlyArray<string>
  /** Whether a turn has called `stop`: the process ends wherever it starts next. */
  readonly isStopping: boolean
}

/** The parts of an image other than the state. They are transferred even for a process that has no state. */
export interface Attachments {
  /** The remembered responses to messages with an idempotency key. */
  readonly answers?: KeyedAnswers | undefined
  /**
   * This is `undefined` until the process has had a timer. If a snapshot has no agenda, the timers of the claim are
   * used.
   */
  readonly agenda?: Agenda | undefined
  /**
   * The pending sends and the records of senders. This is `undefined` until the process has made or received a send.
   */
  readonly ledger?: Ledger | undefined
  /**
   * The last pending write to the process's collections. It is never transferred, since a commit stores it as items.
   */
  readonly lastWrite?: PendingWrite | undefined
}

/** The information that decoding a state drops, and that is needed to encode the state in the same form again. */
export interface StateForm {
  /** The state version in which the state was read. */
  readonly version: number
  /** Fields that only another version of the program declares. */
  readonly unknownFields: UnknownFields | undefined
}

export interface Image extends Attachments {
  readonly state: unknown
  /**
   * This is `undefined` if the state is encoded like a new state, in the current version and without unknown fields.
   */
  readonly form?: StateForm | undefined
  /** The value of `Process.memo`. The value is rolled back with the turns of one instance, and is never encoded. */
  readonly memo?: unknown
}

/** An image with which a process starts: its state replaces the one that `init` returns. */
export interface GivenState extends Image {
  /** The age of the snapshot from which the image was restored, or `undefined` if it doesn't come from a snapshot. */
  readonly ageMs?: number | undefined
}

/** The agenda of a process that has no timers, and has not called `stop`. */
export const NO_AGENDA: Agenda = { timers: [], ended: [], isStopping: false }

/**
 * Returns the agenda for the timers of a claim or a record, in which the time of a repeated timer may only give its
 * phase.
 */
export const agendaOfClaim = (timers: TimerList, wallMs: number): Agenda => ({
  ...NO_AGENDA,
  timers: withNextTicks(withoutWake(timers), wallMs)
})
