/**
 * The journal as an execution's `run` sees it. It contains only entries that are known to be stored, since an action
 * based on any other entry can't be rolled back. Each commit updates the journal. Whenever the state of another
 * instance replaces the process's state, `run` restarts and creates a new `Journal`.
 */
import { Clock, Effect, Ref, Semaphore } from "effect"
import { Process, type SwormError } from "../../mod.ts"
import { clocksInEntries } from "./durableClocks.ts"
import { Entries, type ExecutionState } from "./execution.ts"
import { decodeEntry, type EntryNotes } from "./journalEntries.ts"
import type { Retrier } from "./retry.ts"
import {
  append,
  changeState,
  type ExecutionSelf,
  makeJournalKeyTest,
  type NewEntries,
  StoredEntries
} from "./stateChanges.ts"

/** How long a successful write counts as proof that no other instance has taken over. */
const OWNERSHIP_PROOF_MS = 100
/**
 * A write that has taken longer than this is too old to prove that no other instance of the execution has taken over.
 */
const SLOW_WRITE_MS = 2000
/** The maximum total length of the step results that are written in one commit. */
const MAX_BATCH_LENGTH = 1024 * 1024

type StateChange<A> = Effect.Effect<A, SwormError.SnapshotStoreError>

/** Reads and appends the journal of one execution. Reads return only entries that are known to be stored. */
export class Journal {
  readonly #self: ExecutionSelf
  readonly #retrier: Retrier
  readonly #storedEntries = new StoredEntries()
  readonly #onStored: (keys: ReadonlyArray<string>) => void
  readonly #writeLock = Semaphore.makeUnsafe(1)
  readonly #pendingEntries = new Map<string, NewEntries[number]>()
  #requestedKeys: Set<string> | undefined
  #state: ExecutionState | undefined
  #ownershipConfirmedAtMs = -Infinity

  /** `onStored` is called after each commit, with the keys of the new entries. */
  constructor(self: ExecutionSelf, retrier: Retrier, onStored: (keys: ReadonlyArray<string>) => void) {
    this.#self = self
    this.#retrier = retrier
    this.#onStored = onStored
    self.held.stored = this.#storedEntries
  }

  /** The latest stored state of the execution. This getter must not be used before the first commit. */
  get state(): ExecutionState {
    return this.#state!
  }

  get(key: string): string | undefined {
    this.#requestedKeys?.add(key)
    return this.#storedEntries.texts.get(key)
  }

  /** Returns a set that collects the keys which are passed to `get`, until this method is called again. */
  trackRequests(): ReadonlySet<string> {
    return this.#requestedKeys = new Set()
  }

  get stored(): Readonly<StoredEntries> {
    return this.#storedEntries
  }

  /** Makes a single attempt to run `turn` and to store its changes. Returns the stored state of the execution. */
  tryCommit(
    turn: StateChange<void>
  ): Effect.Effect<ExecutionState, SwormError.CallError | SwormError.SnapshotStoreError> {
    const self = this.#self
    const read = Effect.suspend(() => {
      const from = this.#storedEntries.count
      return Effect.map(Entries.read(self, from), (entries) => ({ from, entries, state: Ref.getUnsafe(self.state) }))
    })
    return Effect.flatMap(
      Process.commit(self, Effect.andThen(turn, read)),
      ({ entries, from, state }) =>
        Effect.map(
          Clock.currentTimeMillis,
          (nowMs) => this.#applyCommit(entries.slice(this.#storedEntries.count - from), state, nowMs)
        )
    )
  }

  /**
   * Runs `turn` and stores its changes, and retries until the commit succeeds. `turn` must therefore be safe to repeat.
   */
  commit(turn: StateChange<void> = Effect.void): Effect.Effect<ExecutionState> {
    return this.#retrier.retryInProcess(
      () => `execution "${this.#self.name}" of "${this.#self.sworm}"`,
      this.tryCommit(turn)
    )
  }

  #applyCommit(entries: ReadonlyArray<string>, state: ExecutionState, nowMs: number): ExecutionState {
    const { held } = this.#self
    const keys: Array<string> = []
    for (const { atMs, key, parent, text } of entries.map(decodeEntry)) {
      if (this.#storedEntries.texts.has(key)) continue
      this.#storedEntries.indexes.set(key, this.#storedEntries.texts.size)
      if (parent !== undefined) this.#storedEntries.parents.set(key, parent)
      this.#storedEntries.lastMs = atMs
      this.#storedEntries.texts.set(key, text)
      for (const clock of clocksInEntries([[key, text]])) this.#storedEntries.clocks.add(clock)
      keys.push(key)
    }
    this.#storedEntries.count += entries.length
    if (state.revision >= (this.#state?.revision ?? 0)) this.#state = state
    if (held.lastChange?.revision === state.revision) {
      if (nowMs - held.lastChange.atMs < SLOW_WRITE_MS) this.#ownershipConfirmedAtMs = nowMs
      held.lastChange = undefined
    }
    this.#onStored(keys)
    return this.state
  }

  /**
   * Confirms that no other instance of this execution has taken over, by writing the state unless a write has just
   * succeeded. Only a rejected write reveals that an instance is outdated, and an outdated instance would start a step
   * that its successor has already completed.
   */
  readonly confirm: Effect.Effect<void> = Effect.suspend(() => {
    const unlessConfirmed = (write: Effect.Effect<unknown>): Effect.Effect<void> =>
      Effect.flatMap(
        Clock.currentTimeMillis,
        (nowMs) =>
          Math.abs(nowMs - this.#ownershipConfirmedAtMs) <= OWNERSHIP_PROOF_MS ? Effect.void : Effect.asVoid(write)
      )
    return unlessConfirmed(this.#writeLock.withPermits(1)(unlessConfirmed(this.commit(changeState(this.#self, {})))))
  })

  /**
   * Stores a result in the journal, and returns the first result that was stored under this key. The results of
   * concurrent steps are written in one commit, so they share a disk flush.
   */
  record(key: string, text: string, notes?: EntryNotes): Effect.Effect<string> {
    const writeUntilStored: Effect.Effect<string> = Effect.suspend(() => {
      const stored = this.get(key)
      return stored === undefined ? Effect.andThen(this.#writeBatch(), writeUntilStored) : Effect.succeed(stored)
    })
    return Effect.suspend(() => {
      if (this.get(key) === undefined && !this.#pendingEntries.has(key)) {
        this.#pendingEntries.set(key, [key, text, notes])
      }
      return this.#writeLock.withPermits(1)(writeUntilStored)
    })
  }

  #writeBatch(): Effect.Effect<void> {
    const batch: Array<NewEntries[number]> = []
    let length = 0
    for (const entry of this.#pendingEntries.values()) {
      batch.push(entry)
      if ((length += entry[1].length) > MAX_BATCH_LENGTH) break
    }
    const turn = Effect.flatMap(
      makeJournalKeyTest(this.#self),
      (has) => append(this.#self, batch.filter(([key]) => !has(key)))
    )
    return Effect.map(this.commit(turn), () => batch.forEach(([key]) => this.#pendingEntries.delete(key)))
  }
}
