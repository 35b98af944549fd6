/**
 * Changes the state of an execution. Each change runs in a turn, and sets the busy mark and the timers that the new
 * state needs.
 */
import { Clock, Deferred, Effect, Latch, Ref } from "effect"
import { Log, Process, type SwormError } from "../../mod.ts"
import {
  begunKey,
  decodeEntry,
  encodeEntry,
  type EntryNotes,
  isMark,
  isReceived,
  MAX_ENTRIES,
  MAX_JOURNAL_SIZE
} from "./entries.ts"
import { Entries, type Execution, type ExecutionOutcome, type ExecutionState, hasEnded } from "./execution.ts"
import { clockMarkOf, ClockQueue, type Clocks, clocksIn, MAX_STATE_CLOCKS, sortClocks } from "./clocks.ts"
import { VOID_EXIT } from "./values.ts"

/** The entries of a journal that are known to be stored, by key. */
export class StoredEntries {
  readonly texts: Map<string, string> = new Map()
  /** The position of each key in the journal. */
  readonly indexes: Map<string, number> = new Map()
  readonly clocks: ClockQueue = new ClockQueue((key) => this.texts.has(key))
  /** When the last entry was stored. */
  lastMs = 0
  /** The number of entries, including those with a duplicate key. */
  count = 0
}

export interface BegunStep {
  readonly startMs: number
  readonly isCompensation: boolean
}

/** The parts of an execution that exist only in the memory of its node. */
export class ResidentExecution {
  /** Every message that changes the state opens this latch. */
  readonly changed: Latch.Latch = Latch.makeUnsafe(false)
  /** The running activities and children, by key. */
  readonly running: Map<string, BegunStep> = new Map()
  /** Returns the keys for which branches are waiting in memory. */
  awaitedKeys: () => Iterable<string> = () => []
  /** How long the execution is retained after it has finished. */
  readonly retentionMs: number
  stored: StoredEntries = new StoredEntries()
  /** Completes the next time that the execution stops running. */
  settled: Deferred.Deferred<ExecutionOutcome> = Deferred.makeUnsafe()
  /** The latest change that this instance has made, whether or not the change is stored. */
  lastChange: { readonly revision: number; readonly atMs: number } | undefined
  /** The fields that callers see during a quarantine, until the next `Poke`. */
  quarantine: Pick<ExecutionState, "pokes" | "reason" | "result" | "status"> | undefined

  constructor(retentionMs: number) {
    this.retentionMs = retentionMs
  }
}

export type ExecutionSelf = Process.Self<ExecutionState, typeof Execution.protocol[number], unknown, ResidentExecution>

/**
 * Returns the state as callers see it. A quarantined execution appears as `Stuck`, but is stored as `Running`, so that
 * it continues after a failover.
 */
export const shownState = ({ held: { quarantine }, state }: ExecutionSelf): ExecutionState => {
  const stored = Ref.getUnsafe(state)
  return quarantine?.pokes === stored.pokes ? { ...stored, ...quarantine } : stored
}

/** The entries to append to a journal, before they are encoded. */
export type NewEntries = ReadonlyArray<readonly [key: string, text: string, notes?: EntryNotes | undefined]>

const isBusy = ({ isExpired, parents, status }: ExecutionState): boolean =>
  status === "Running" || isExpired || (hasEnded(status) && parents.length > 0)

export const mayExpire = ({ parents, status }: ExecutionState): boolean =>
  status === "NotStarted" || (hasEnded(status) && parents.length === 0)

const nextClockMs = ({ clocks }: ExecutionState): number =>
  clocks.reduce((first, { atMs }) => Math.min(first, atMs), Infinity)

/** Applies `changes` to the state, and updates the timers and the busy mark accordingly. */
export const changeState = Effect.fnUntraced(function* (self: ExecutionSelf, changes: Partial<ExecutionState>) {
  const { held, state, timers } = self
  const before = Ref.getUnsafe(state)
  const after = { ...before, ...changes, revision: before.revision + 1 }
  yield* Ref.set(state, after)
  held.lastChange = { revision: after.revision, atMs: yield* Clock.currentTimeMillis }
  if (after.clocks !== before.clocks) {
    const atMs = nextClockMs(after)
    yield* atMs === Infinity ? timers.cancel("Ring") : timers.at("Ring", atMs)
  }
  if (before.status === "Running" && after.status === "Running") return
  yield* Process.markBusy(self, isBusy(after))
  if (before.status === "Suspended" && after.status !== "Suspended") yield* timers.cancel("Poke")
  yield* mayExpire(after) && !after.isExpired && held.retentionMs < Infinity
    ? timers.after("Expire", held.retentionMs)
    : timers.cancel("Expire")
})

export const hasRoom = ({ journal, marks = 0, size }: ExecutionState): boolean =>
  Log.length(journal) - marks < MAX_ENTRIES && size < MAX_JOURNAL_SIZE

/** The maximum length of `missed`. An execution that waits for this many results is woken by any new entry. */
export const MAX_MISSED = 16

/**
 * Returns the state's clocks after `added`, and the entries that must precede `added`, such as the results of due
 * clocks.
 */
const advanceClocks = Effect.fnUntraced(function* (self: ExecutionSelf, added: NewEntries, nowMs: number) {
  const { clocks } = Ref.getUnsafe(self.state)
  const addedClocks = clocksIn(added)
  const isDue = ({ atMs }: Clocks[number]): boolean => atMs <= nowMs
  if (added.length > 0 && addedClocks.length === 0 && !clocks.some(isDue)) return { clocks, first: [] }
  const hasAllInState = clocks.length < MAX_STATE_CLOCKS && (added.length > 0 || clocks.some(isDue))
  const journal = hasAllInState ? { clocks: [], has: () => false } : yield* clocksInTurn(self, nowMs)
  const all = sortClocks([...clocks, ...addedClocks, ...journal.clocks])
  const later = all.filter((clock) => !isDue(clock))
  // An earlier release stored its clocks only in the state, so they need marks before they leave the state.
  const unmarked = later.slice(MAX_STATE_CLOCKS).filter((clock) =>
    !journal.has(begunKey(clock.key)) && clocks.includes(clock)
  )
  const first: NewEntries = [
    ...all.filter(isDue).map(({ key }) => [key, VOID_EXIT] as const),
    ...unmarked.map(clockMarkOf)
  ]
  return { clocks: later.slice(0, MAX_STATE_CLOCKS), first }
})

/**
 * Appends entries, and wakes a suspended execution that waits for one of them. Due clocks fire first, so that they win
 * their races even after an outage.
 */
export const append = Effect.fnUntraced(function* (
  self: ExecutionSelf,
  added: NewEntries,
  changes: Partial<ExecutionState> = {}
) {
  const { clocks: before, marks = 0, missed, received = 0, size, status } = Ref.getUnsafe(self.state)
  const atMs = yield* Clock.currentTimeMillis
  const hasClocks = before.length > 0 || added.length === 0 || added.some(([key]) => isMark(key))
  const { clocks, first } = hasClocks ? yield* advanceClocks(self, added, atMs) : { clocks: before, first: [] }
  const texts = [...first, ...added]
  const entries = texts.map(([key, text, notes]) => encodeEntry({ ...notes, key, atMs, text }))
  yield* Entries.append(self, entries)
  const isWoken = status === "Suspended" && texts.some(([key]) => missed.length >= MAX_MISSED || missed.includes(key))
  yield* changeState(self, {
    clocks,
    ...hasClocks ? { marks: marks + texts.filter(([key]) => isMark(key)).length } : {},
    received: received + texts.filter(([key]) => isReceived(key)).length,
    size: entries.reduce((sum, { length }) => sum + length, size),
    ...isWoken ? RUNNING : {},
    ...changes
  })
})

export const RUNNING: Partial<ExecutionState> = { status: "Running", result: "", reason: "", missed: [] }

/**
 * Returns the journal's next clocks and a predicate for its keys. Both include the entries that `run` has not seen yet.
 */
const clocksInTurn = Effect.fnUntraced(function* (self: ExecutionSelf, nowMs: number): Effect.fn.Return<
  { readonly clocks: Clocks; readonly has: (key: string) => boolean },
  SwormError.SnapshotStoreError
> {
  const { clocks, count, texts } = self.held.stored
  const unseen = new Map((yield* Entries.read(self, count)).map(decodeEntry).map(({ key, text }) => [key, text]))
  const has = (key: string): boolean => texts.has(key) || unseen.has(key)
  // The clocks of the state may replace some of these, and enough others must remain to refill the state.
  const known = clocks.next(nowMs, MAX_STATE_CLOCKS + Ref.getUnsafe(self.state).clocks.length, has)
  return { clocks: [...known, ...clocksIn(unseen).filter(({ key }) => !has(key))], has }
})

/**
 * Returns a predicate for whether the journal has a key in this turn, including the entries that `run` has not seen
 * yet.
 */
export const keysInTurn = (
  self: ExecutionSelf
): Effect.Effect<(key: string) => boolean, SwormError.SnapshotStoreError> =>
  Effect.suspend(() => {
    const { count, texts } = self.held.stored
    return Effect.map(Entries.read(self, count), (unseen) => {
      const keys = new Set(unseen.map((entry) => decodeEntry(entry).key))
      return (key) => texts.has(key) || keys.has(key)
    })
  })
