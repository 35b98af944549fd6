/**
 * The image of a process: all that its next copy needs, and that one turn changes together. Moves, failovers, conflicts and
 * stores decide when an image travels; this room alone captures, installs, merges (`merge.ts`) and encodes it (`formats.ts`).
 * The calls that it has handled travel with it (`handled.ts`).
 */
import { Ref } from "effect"
import type { HostedType } from "../../model/hosted/hosted.ts"
import { KeyedAnswers } from "../../protocol/rules/keyedAnswers.ts"
import { EMPTY_LEDGER, type Ledger } from "../../protocol/rules/sends.ts"
import type { TimerList } from "../../protocol/rules/timers.ts"
import type { UnknownFields } from "../../model/schemas/unknownFields.ts"
import { isPending, type PendingWrite } from "../../protocol/rules/collections.ts"
import { setUnwatched } from "../../util/watchedRef.ts"

/** The future of an `"eachCall"` process, as its turns have decided it. */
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
  /** `undefined` until a turn has changed a timer: the claim has the timers until then. */
  readonly agenda?: Agenda | undefined
  /** Pending sends, and senders on record; `undefined` until it has had any. */
  readonly ledger?: Ledger | undefined
  /** The last write to its collections. It never travels: a commit stores it as items. */
  readonly lastWrite?: PendingWrite | undefined
  /** The number of the last change of each stream that has yet to commit it (`streamTurn.ts`). It never travels. */
  readonly streamed?: ReadonlyMap<object, number> | undefined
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
}

/** An image with which a process starts: its state replaces the one that `init` returns. */
export interface GivenState extends Image {
  /** Age of the snapshot that it is from; `undefined` if it is not from a snapshot. */
  readonly ageMs?: number | undefined
}

/** A process, as this room sees it. */
export interface Carrier {
  readonly type: HostedType
  readonly state: Ref.Ref<unknown>
  /** Called when it has answers, so that they expire without further messages. */
  remembers(): void
}

// The parts are kept outside the processes, since few processes have any.
const forms = new WeakMap<object, StateForm>()
const answers = new WeakMap<object, KeyedAnswers>()
const agendas = new WeakMap<object, Agenda>()
const ledgers = new WeakMap<object, Ledger>()
const lastWrites = new WeakMap<object, PendingWrite>()
const streamed = new WeakMap<object, ReadonlyMap<object, number>>()

const put = <A>(parts: WeakMap<object, A>, process: object, part: A | undefined): void =>
  void (part === undefined ? parts.delete(process) : parts.set(process, part))

export const answersOf = (process: object): KeyedAnswers | undefined => answers.get(process)

/** The answers of a process, to which a turn adds its own. */
export const openAnswers = (process: object): KeyedAnswers => {
  const known = answers.get(process) ?? new KeyedAnswers()
  answers.set(process, known)
  return known
}

export const agendaOf = (process: object): Agenda | undefined => agendas.get(process)

export const setAgenda = (process: object, agenda: Agenda | undefined): void => put(agendas, process, agenda)

export const ledgerOf = (process: object): Ledger | undefined => ledgers.get(process)

export const changeLedger = (process: object, change: (ledger: Ledger) => Ledger): void => {
  const after = change(ledgers.get(process) ?? EMPTY_LEDGER)
  if (after !== EMPTY_LEDGER) ledgers.set(process, after)
}

export const lastWriteOf = (process: object): PendingWrite | undefined => lastWrites.get(process)

export const setLastWrite = (process: object, write: PendingWrite): void => void lastWrites.set(process, write)

export const streamedOf = (process: object): Image["streamed"] => streamed.get(process)

/** Whether a stream has written entries that are not stored. The image must not travel then: it would leave them behind. */
export const hasStreamedWrites = (process: object): boolean => streamed.has(process) && isPending(lastWriteOf(process))

export const setStreamed = (process: object, stream: object, change: number | undefined): void => {
  const changes = new Map(streamed.get(process))
  put(changes, stream, change)
  put(streamed, process, changes.size === 0 ? undefined : changes)
}

export const attachmentsOf = (process: object): Attachments => ({
  answers: answers.get(process),
  agenda: agendas.get(process),
  ledger: ledgers.get(process)
})

/** Returns the image of a process, without copying: a turn replaces the other parts, but adds to `answers` in place. */
export const capture = (process: Carrier): Image => ({
  state: Ref.getUnsafe(process.state),
  form: forms.get(process),
  lastWrite: lastWrites.get(process),
  streamed: streamed.get(process),
  answers: answers.get(process),
  agenda: agendas.get(process),
  ledger: ledgers.get(process)
})

export const installAttachments = (process: Carrier, given: Attachments): void => {
  // a running handler will add its answer to this very object
  const known = given.answers?.size === 0 && given.answers.running.size === 0 ? undefined : given.answers
  put(answers, process, known)
  put(agendas, process, given.agenda)
  put(ledgers, process, given.ledger)
  put(lastWrites, process, given.lastWrite)
  put(streamed, process, given.streamed)
  if (known !== undefined) process.remembers()
}

/** Installs the form of a state that a process starts with or has saved, or none. */
export const installForm = (process: object, image: Image | undefined): void => put(forms, process, image?.form)

/** Replaces all that a process carries. */
export const install = (process: Carrier, image: Image): void => {
  setUnwatched(process.state, image.state)
  installForm(process, image)
  installAttachments(process, image)
}
