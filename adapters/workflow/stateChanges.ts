/**
 * Changes the state of an execution. Each change runs in a turn, and also updates the process's timers and its busy
 * mark to match the new state.
 */
import { Clock, Deferred, Effect, Latch, Ref } from "effect"
import { Log, Process, type SwormError } from "../../mod.ts"
import { ClockQueue, type Clocks, clocksInEntries, MAX_STATE_CLOCKS, sortClocks } from "./durableClocks.ts"
import { Entries, type Execution, type ExecutionOutcome, type ExecutionState, hasEnded } from "./execution.ts"
import {
  decodeEntry,
  encodeEntry,
  type EntryNotes,
  isMark,
  isReceived,
  MAX_ENTRIES,
  MAX_JOURNAL_SIZE
} from "./journalEntries.ts"
import { upgradeLeavingClocks } from "./upgrade.ts"
import { VOID_EXIT } from "./valueCodecs.ts"

/** The entries of a journal that are known to be stored, by key. */
export class StoredEntries {
  readonly texts: Map<string, string> = new Map()
  /** The position of each key in the journal. */
  readonly indexes: Map<string, number> = new Map()
  /** The `parent` of each step that has one. */
  readonly parents: Map<string, string> = new Map()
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
  /**
   * Callers of `Await` wait for this deferred, which completes the next time that the execution suspends, becomes stuck
   * or finishes.
   */
  settled: Deferred.Deferred<ExecutionOutcome> = Deferred.makeUnsafe()
  /**
   * The revision and time of the latest state change that this instance has made, whether or not the change is stored
   * yet.
   */
  lastChange: { readonly revision: number; readonly atMs: number } | undefined
  /**
   * The fields that replace those of the stored state for callers while the execution is quarantined. A resume or an
   * interrupt ends the replacement.
   */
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
  clocks.reduce((precedingEntries, { atMs }) => Math.min(precedingEntries, atMs), Infinity)

/** Applies `changes` to the execution's state, and updates the process's timers and busy flag to match. */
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

/**
 * The maximum number of awaited results that the state of a suspended execution lists in `missed`. An execution that
 * waits for at least this many results is woken by any new journal entry.
 */
export const MAX_AWAITED_KEYS = 16

/**
 * Determines which durable clocks the execution's state holds once the entries `added` are appended to the journal.
 * Also returns, as `first`, the entries that must be appended before `added`, such as the results of the clocks that
 * are due.
 */
const advanceClocks = Effect.fnUntraced(function* (self: ExecutionSelf, added: NewEntries, nowMs: number) {
  const { clocks } = Ref.getUnsafe(self.state)
  const addedClocks = clocksInEntries(added)
  const isDue = ({ atMs }: Clocks[number]): boolean => atMs <= nowMs
  if (added.length > 0 && addedClocks.length === 0 && !clocks.some(isDue)) return { clocks, first: [] }
  const hasAllInState = clocks.length < MAX_STATE_CLOCKS && (added.length > 0 || clocks.some(isDue))
  const journal = hasAllInState ? { clocks: [], has: () => false } : yield* clocksInTurn(self, nowMs)
  const allClocks = sortClocks([...clocks, ...addedClocks, ...journal.clocks])
  const laterClocks = allClocks.filter((clock) => !isDue(clock))
  const leavingClocks = laterClocks.slice(MAX_STATE_CLOCKS).filter((clock) => clocks.includes(clock))
  const precedingEntries: NewEntries = [
    ...allClocks.filter(isDue).map(({ key }) => [key, VOID_EXIT] as const),
    ...upgradeLeavingClocks(leavingClocks, journal.has)
  ]
  return { clocks: laterClocks.slice(0, MAX_STATE_CLOCKS), first: precedingEntries }
})

/**
 * Appends entries to the journal, and wakes the execution if it is suspended and waits for one of them. The results of
 * due clocks are appended first, so that those clocks win their races even after an outage.
 */
export const append = Effect.fnUntraced(function* (
  self: ExecutionSelf,
  added: NewEntries,
  changes: Partial<ExecutionState> = {}
) {
  const { clocks: before, marks = 0, missed, received = 0, size, status } = Ref.getUnsafe(self.state)
  const atMs = yield* Clock.currentTimeMillis
  const hasClocks = before.length > 0 || added.length === 0 || added.some(([key]) => isMark(key))
  const { clocks, first: precedingEntries } = hasClocks
    ? yield* advanceClocks(self, added, atMs)
    : { clocks: before, first: [] }
  const texts = [...precedingEntries, ...added]
  const entries = texts.map(([key, text, notes]) => encodeEntry({ ...notes, key, atMs, text }))
  yield* Entries.append(self, entries)
  const isWoken = status === "Suspended" &&
    texts.some(([key]) => missed.length >= MAX_AWAITED_KEYS || missed.includes(key))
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
 * Returns the next unfired clocks in the journal, and a function that tests whether the journal has a key. Both also
 * cover the entries that were appended after the execution's main loop last read the journal.
 */
const clocksInTurn = Effect.fnUntraced(function* (self: ExecutionSelf, nowMs: number): Effect.fn.Return<
  { readonly clocks: Clocks; readonly has: (key: string) => boolean },
  SwormError.SnapshotStoreError
> {
  const { clocks, count, texts } = self.held.stored
  const unreadEntries = new Map((yield* Entries.read(self, count)).map(decodeEntry).map(({ key, text }) => [key, text]))
  const has = (key: string): boolean => texts.has(key) || unreadEntries.has(key)
  // More clocks are read than the execution's state can hold. Some of them may duplicate clocks that the state already
  // has, and `MAX_STATE_CLOCKS` others must remain to refill the state.
  const storedClocks = clocks.next(nowMs, MAX_STATE_CLOCKS + Ref.getUnsafe(self.state).clocks.length, has)
  return { clocks: [...storedClocks, ...clocksInEntries(unreadEntries).filter(({ key }) => !has(key))], has }
})

/**
 * Returns a function that tests whether the journal has a key. The test also covers the entries that were appended
 * after the execution's main loop last read the journal.
 */
export const makeJournalKeyTest = (
  self: ExecutionSelf
): Effect.Effect<(key: string) => boolean, SwormError.SnapshotStoreError> =>
  Effect.suspend(() => {
    const { count, texts } = self.held.stored
    return Effect.map(Entries.read(self, count), (unreadEntries) => {
      const keys = new Set(unreadEntries.map((entry) => decodeEntry(entry).key))
      return (key) => texts.has(key) || keys.has(key)
    })
  })
