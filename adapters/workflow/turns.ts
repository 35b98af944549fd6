/** Changes of an execution's state. Each runs in a turn, and sets the busy mark and the timers that the new state needs. */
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
  MAX_SIZE
} from "./entries.ts"
import { Entries, type Execution, type ExecutionOutcome, type ExecutionState, hasEnded } from "./execution.ts"
import { ClockQueue, type Clocks, clocksIn, inOrder, markOf, NEXT_CLOCKS } from "./clocks.ts"
import { VOID_EXIT } from "./values.ts"

/** The entries of a journal that are known to be stored, by key. */
export class KnownEntries {
  readonly texts: Map<string, string> = new Map()
  /** The position of each key. */
  readonly indexes: Map<string, number> = new Map()
  readonly clocks: ClockQueue = new ClockQueue((key) => this.texts.has(key))
  /** When the last entry was stored. */
  lastMs = 0
  /** Number of entries, with those whose key came before. */
  count = 0
}

export interface BegunStep {
  readonly startMs: number
  readonly isCompensation: boolean
}

/** The parts of an execution that exist on its node only. */
export class ResidentExecution {
  /** Opened by the messages that change the state. */
  readonly changed: Latch.Latch = Latch.makeUnsafe(false)
  /** The activities and children that run, by key. */
  readonly running: Map<string, BegunStep> = new Map()
  /** Keys for which branches wait in memory. */
  awaited: () => Iterable<string> = () => []
  /** How long it is kept after its end. */
  readonly retentionMs: number
  known: KnownEntries = new KnownEntries()
  /** Completed when it next ceases to run. */
  settled: Deferred.Deferred<ExecutionOutcome> = Deferred.makeUnsafe()
  /** The latest change that this copy has made, stored or not. */
  written: { readonly revision: number; readonly atMs: number } | undefined
  /** What it shows during a quarantine, until the next poke. */
  quarantine: Pick<ExecutionState, "pokes" | "reason" | "result" | "status"> | undefined

  constructor(retentionMs: number) {
    this.retentionMs = retentionMs
  }
}

export type ExecutionSelf = Process.Self<ExecutionState, typeof Execution.protocol[number], unknown, ResidentExecution>

/** The state as callers see it. In quarantine it is `Stuck`, but stored as `Running`, so that it goes on after any loss. */
export const shownState = ({ held: { quarantine }, state }: ExecutionSelf): ExecutionState => {
  const stored = Ref.getUnsafe(state)
  return quarantine?.pokes === stored.pokes ? { ...stored, ...quarantine } : stored
}

export type Texts = ReadonlyArray<readonly [key: string, text: string, notes?: EntryNotes | undefined]>

const isBusy = ({ isExpired, parents, status }: ExecutionState): boolean =>
  status === "Running" || isExpired || (hasEnded(status) && parents.length > 0)

export const mayExpire = ({ parents, status }: ExecutionState): boolean =>
  status === "NotStarted" || (hasEnded(status) && parents.length === 0)

const nextRingMs = ({ clocks }: ExecutionState): number =>
  clocks.reduce((first, { atMs }) => Math.min(first, atMs), Infinity)

export const change = Effect.fnUntraced(function* (self: ExecutionSelf, changes: Partial<ExecutionState>) {
  const { held, state, timers } = self
  const before = Ref.getUnsafe(state)
  const after = { ...before, ...changes, revision: before.revision + 1 }
  yield* Ref.set(state, after)
  held.written = { revision: after.revision, atMs: yield* Clock.currentTimeMillis }
  if (after.clocks !== before.clocks) {
    const atMs = nextRingMs(after)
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
  Log.length(journal) - marks < MAX_ENTRIES && size < MAX_SIZE

/** Limit of `missed`. An execution that waits for this many results is woken by any. */
export const MAX_MISSED = 16

/** Returns the clocks after these entries, and the entries to put before them: the results of clocks that are due. */
const advanceClocks = Effect.fnUntraced(function* (self: ExecutionSelf, added: Texts, nowMs: number) {
  const { clocks } = Ref.getUnsafe(self.state)
  const set = clocksIn(added)
  const isDue = ({ atMs }: Clocks[number]): boolean => atMs <= nowMs
  if (added.length > 0 && set.length === 0 && !clocks.some(isDue)) return { clocks, first: [] }
  const hasAll = clocks.length < NEXT_CLOCKS && (added.length > 0 || clocks.some(isDue))
  const journal = hasAll ? { clocks: [], has: () => false } : yield* clocksInTurn(self, nowMs)
  const all = inOrder([...clocks, ...set, ...journal.clocks])
  const later = all.filter((clock) => !isDue(clock))
  // an earlier release has kept its clocks in the state alone
  const unmarked = later.slice(NEXT_CLOCKS).filter((clock) =>
    !journal.has(begunKey(clock.key)) && clocks.includes(clock)
  )
  const first: Texts = [...all.filter(isDue).map(({ key }) => [key, VOID_EXIT] as const), ...unmarked.map(markOf)]
  return { clocks: later.slice(0, NEXT_CLOCKS), first }
})

/**
 * Adds entries, and wakes a suspended execution that waits for one of them. Clocks that are due ring first, so that they win
 * their races also after an outage.
 */
export const append = Effect.fnUntraced(function* (
  self: ExecutionSelf,
  added: Texts,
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
  yield* change(self, {
    clocks,
    ...hasClocks ? { marks: marks + texts.filter(([key]) => isMark(key)).length } : {},
    received: received + texts.filter(([key]) => isReceived(key)).length,
    size: entries.reduce((sum, { length }) => sum + length, size),
    ...isWoken ? RUNNING : {},
    ...changes
  })
})

export const RUNNING: Partial<ExecutionState> = { status: "Running", result: "", reason: "", missed: [] }

/** Returns the next clocks of the journal and a test of whether it has a key, as the journal is in this turn. */
const clocksInTurn = Effect.fnUntraced(function* (self: ExecutionSelf, nowMs: number): Effect.fn.Return<
  { readonly clocks: Clocks; readonly has: (key: string) => boolean },
  SwormError.SnapshotStoreError
> {
  const { clocks, count, texts } = self.held.known
  const unseen = new Map((yield* Entries.read(self, count)).map(decodeEntry).map(({ key, text }) => [key, text]))
  const has = (key: string): boolean => texts.has(key) || unseen.has(key)
  // The clocks of the state may replace some of these, and enough others must remain to refill the state.
  const known = clocks.next(nowMs, NEXT_CLOCKS + Ref.getUnsafe(self.state).clocks.length, has)
  return { clocks: [...known, ...clocksIn(unseen).filter(({ key }) => !has(key))], has }
})

/** Returns a test of whether the journal has a key, as it is in this turn. */
export const keysInTurn = (
  self: ExecutionSelf
): Effect.Effect<(key: string) => boolean, SwormError.SnapshotStoreError> =>
  Effect.suspend(() => {
    const { count, texts } = self.held.known
    return Effect.map(Entries.read(self, count), (unseen) => {
      const keys = new Set(unseen.map((entry) => decodeEntry(entry).key))
      return (key) => texts.has(key) || keys.has(key)
    })
  })
