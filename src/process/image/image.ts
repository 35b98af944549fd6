/**
 * The image of a process: all that its next copy needs, and that one turn changes together. Moves, failovers, conflicts and
 * stores decide when an image travels; `../processImage.ts` alone changes it, and this folder
 * merges (`merge.ts`) and encodes it (`formats.ts`).
 * The calls that it has handled travel with it (`handled.ts`).
 */
import type { KeyedAnswers } from "../../protocol/rules/keyedAnswers.ts"
import type { Ledger } from "../../protocol/rules/sends.ts"
import { type TimerList, withNextTicks, withoutWake } from "../../protocol/rules/timers.ts"
import type { UnknownFields } from "../../model/schemas/unknownFields.ts"
import type { PendingWrite } from "../../protocol/rules/collections.ts"

/** The future of a process, as its code has decided it. */
export interface Agenda {
  /** With exact times. */
  readonly timers: TimerList
  /** The latest timers that are gone, so that a merge doesn't bring them back. Empty where no merge joins two agendas. */
  readonly ended: ReadonlyArray<string>
  /** Whether a turn has called `stop`: the process ends wherever it starts next. */
  readonly isStopping: boolean
}

/** The parts of an image that travel also without a state. */
export interface Attachments {
  /** The answers to messages with a key. */
  readonly answers?: KeyedAnswers | undefined
  /** `undefined` until it has had a timer. A snapshot without an agenda leaves the timers to the claim. */
  readonly agenda?: Agenda | undefined
  /** Pending sends, and senders on record; `undefined` until it has had any. */
  readonly ledger?: Ledger | undefined
  /** The last write to its collections. It never travels: a commit stores it as items. */
  readonly lastWrite?: PendingWrite | undefined
}

/** What decoding a state drops, and encoding it restores. */
export interface StateForm {
  /** The version in which it was read. */
  readonly version: number
  /** Fields that only another version of the program declares. */
  readonly unknownFields: UnknownFields | undefined
}

export interface Image extends Attachments {
  readonly state: unknown
  /** `undefined` if the state is written as a new one is. */
  readonly form?: StateForm | undefined
  /** The value of `Process.memo`. It follows the turns of one instance, and is never encoded. */
  readonly memo?: unknown
}

/** An image with which a process starts: its state replaces the one that `init` returns. */
export interface GivenState extends Image {
  /** Age of the snapshot that it is from; `undefined` if it is not from a snapshot. */
  readonly ageMs?: number | undefined
}

export const NO_AGENDA: Agenda = { timers: [], ended: [], isStopping: false }

/** Returns the agenda for the timers of a claim or a record, in which the time of a repeated timer may only give its phase. */
export const agendaOfClaim = (timers: TimerList, wallMs: number): Agenda => ({
  ...NO_AGENDA,
  timers: withNextTicks(withoutWake(timers), wallMs)
})
