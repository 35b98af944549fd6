/** Stores the waiting, dead and finished messages of one receiver, and maintains their counts and times in the state. */
import { Effect, Option, Ref } from "effect"
import type { Collection, Sworm } from "../../mod.ts"
import type {
  DeadLetterPage,
  DeadLetterRange,
  DeclaredInbox,
  InboxEntry,
  InboxState,
  InboxType
} from "./declaration.ts"

/** The most finished ids in the state, which every commit writes. */
const MAX_FINISHED_IN_STATE = 16
const FORGOTTEN_BATCHES_PER_TURN = 100
const DEAD_LETTERS_PER_PAGE = 16

type AgendaList = "send" | "forget" | "dead"
type AgendaSlots = ReadonlyArray<Collection.CollectionEntry<string, ReadonlyArray<string>>>
type UndeliveredEntry = Pick<InboxEntry, "failure"> & Required<Pick<InboxEntry, "message">>

const digits = (value: number): string => String(Math.floor(value)).padStart(16, "0")
const slotOf = (list: AgendaList, atMs: number, number: number): string => `${list}/${digits(atMs)}/${digits(number)}`
const timeOf = (slot: string): number => Number(slot.split("/")[1])
const firstTimeOf = ([first]: AgendaSlots): number | null => first === undefined ? null : timeOf(first.key)

/** When a waiting message is due. */
export const dueMsOfEntry = ({ slot }: InboxEntry): number => timeOf(slot!)

export class StoredMessages {
  readonly #inbox: DeclaredInbox
  readonly #self: Sworm.SelfOf<InboxType>

  constructor(inbox: DeclaredInbox, self: Sworm.SelfOf<InboxType>) {
    this.#inbox = inbox
    this.#self = self
  }

  get state(): InboxState {
    return Ref.getUnsafe(this.#self.state)
  }

  update(change: (state: InboxState) => Partial<InboxState>): Effect.Effect<void> {
    return Ref.update(this.#self.state, (state) => ({ ...state, ...change(state) }))
  }

  find(id: string): Effect.Effect<InboxEntry | { readonly status: "Sending" } | undefined> {
    const { finished, sending } = this.state
    if (sending.some((other) => other.id === id)) return Effect.succeed({ status: "Sending" })
    const status = finished.find(([other]) => other === id)?.[1]
    if (status !== undefined) return Effect.succeed({ status })
    return Effect.map(this.#inbox.entries.get(this.#self, id), Option.getOrUndefined)
  }

  #addSlot(list: AgendaList, atMs: number, ids: ReadonlyArray<string>): Effect.Effect<string> {
    return Effect.gen({ self: this }, function* () {
      const slot = slotOf(list, atMs, this.state.nextSlot)
      yield* this.update(({ nextSlot }) => ({ nextSlot: nextSlot + 1 }))
      yield* this.#inbox.agenda.set(this.#self, slot, ids)
      return slot
    })
  }

  #firstSlots(list: AgendaList, limit: number, range?: DeadLetterRange): Effect.Effect<AgendaSlots> {
    return Effect.map(this.#inbox.agenda.list(this.#self, { prefix: list, limit, ...range }), ({ entries }) => entries)
  }

  #entriesOf(slots: AgendaSlots): Effect.Effect<ReadonlyArray<readonly [id: string, entry: InboxEntry]>> {
    const ids = slots.flatMap(({ value }) => value)
    return Effect.map(
      this.#inbox.entries.getAll(this.#self, ids),
      (found) => found.flatMap((entry, at) => Option.isSome(entry) ? [[ids[at]!, entry.value] as const] : [])
    )
  }

  // ---- undelivered messages

  addWaiting(id: string, entry: UndeliveredEntry, atMs: number): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      const slot = yield* this.#addSlot("send", atMs, [id])
      yield* this.#inbox.entries.set(this.#self, id, { ...entry, status: "Waiting", slot })
      yield* this.update(({ failingCount, sendAtMs, waitingCount }) => ({
        waitingCount: waitingCount + 1,
        failingCount: failingCount + Number(entry.failure !== undefined),
        sendAtMs: Math.min(sendAtMs ?? Infinity, timeOf(slot))
      }))
    })
  }

  addDead(id: string, entry: UndeliveredEntry): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      const slot = yield* this.#addSlot("dead", 0, [id])
      yield* this.#inbox.entries.set(this.#self, id, { ...entry, status: "Dead", slot })
      yield* this.update(({ deadCount }) => ({ deadCount: deadCount + 1 }))
    })
  }

  /** Removes waiting messages or dead letters. */
  remove(removed: ReadonlyArray<readonly [id: string, entry: InboxEntry]>): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      for (const [id, { failure, slot, status }] of removed) {
        yield* this.#inbox.agenda.remove(this.#self, slot!)
        yield* this.#inbox.entries.remove(this.#self, id)
        yield* this.update(({ deadCount, failingCount, waitingCount }) =>
          status === "Dead"
            ? { deadCount: deadCount - 1 }
            : { waitingCount: waitingCount - 1, failingCount: failingCount - Number(failure !== undefined) }
        )
      }
      if (!removed.some(([, { slot }]) => timeOf(slot!) === this.state.sendAtMs)) return
      const sendAtMs = this.state.waitingCount === 0 ? null : firstTimeOf(yield* this.#firstSlots("send", 1))
      yield* this.update(() => ({ sendAtMs }))
    })
  }

  /** Reads the first waiting messages that are due. */
  due(nowMs: number, limit: number): Effect.Effect<ReadonlyArray<readonly [id: string, entry: InboxEntry]>> {
    return Effect.flatMap(
      this.#firstSlots("send", limit),
      (slots) => this.#entriesOf(slots.filter(({ key }) => timeOf(key) <= nowMs))
    )
  }

  /**
   * Reads a page of dead letters. The first page fixes the end of the listing. Otherwise, a caller who retries each
   * letter would never finish while the letters fail again.
   */
  deadPage(range: DeadLetterRange | null): Effect.Effect<DeadLetterPage> {
    return Effect.gen({ self: this }, function* () {
      const { after, before } = range ?? { after: "", before: slotOf("dead", 0, this.state.nextSlot) }
      const slots = yield* this.#firstSlots("dead", DEAD_LETTERS_PER_PAGE, { after, before })
      const letters = (yield* this.#entriesOf(slots))
        .filter(([, { status }]) => status === "Dead")
        .map(([id, { failure, message }]) => ({ id, message: message!, failure: failure! }))
      return { letters, next: slots.length < DEAD_LETTERS_PER_PAGE ? null : { after: slots.at(-1)!.key, before } }
    })
  }

  // ---- the ids of finished messages

  remember(id: string, status: "Done" | "Cancelled", untilMs: number): Effect.Effect<void> {
    const { finished, finishedUntilMs } = this.state
    const fits = finished.length === 0 || (finished.length < MAX_FINISHED_IN_STATE && finishedUntilMs === untilMs)
    const add = this.update(() => ({ finished: [...fits ? finished : [], [id, status]], finishedUntilMs: untilMs }))
    return fits ? add : Effect.andThen(this.#storeFinished(), add)
  }

  #storeFinished(): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      const { finished, finishedUntilMs } = this.state
      for (const [id, status] of finished) yield* this.#inbox.entries.set(this.#self, id, { status })
      const slot = yield* this.#addSlot("forget", finishedUntilMs, finished.map(([id]) => id))
      yield* this.update(({ forgetAtMs }) => ({ forgetAtMs: Math.min(forgetAtMs ?? Infinity, timeOf(slot)) }))
    })
  }

  /** When the next ids may be forgotten, or `Infinity` if no id is remembered. */
  get nextExpiryMs(): number {
    const { finished, finishedUntilMs, forgetAtMs } = this.state
    return Math.min(forgetAtMs ?? Infinity, finished.length > 0 ? finishedUntilMs : Infinity)
  }

  forgetExpired(nowMs: number): Effect.Effect<void> {
    return Effect.gen({ self: this }, function* () {
      if (this.state.finishedUntilMs <= nowMs) yield* this.update(() => ({ finished: [] }))
      if ((this.state.forgetAtMs ?? Infinity) > nowMs) return
      const slots = yield* this.#firstSlots("forget", FORGOTTEN_BATCHES_PER_TURN + 1)
      const expired = slots.slice(0, FORGOTTEN_BATCHES_PER_TURN).filter(({ key }) => timeOf(key) <= nowMs)
      for (const { key, value: ids } of expired) {
        yield* this.#inbox.agenda.remove(this.#self, key)
        for (const id of ids) yield* this.#inbox.entries.remove(this.#self, id)
      }
      yield* this.update(() => ({ forgetAtMs: firstTimeOf(slots.slice(expired.length)) }))
    })
  }
}
