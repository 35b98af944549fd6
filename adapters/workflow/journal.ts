/**
 * The journal of an execution as its `run` sees it: only what is known to be stored, since acting on anything else can't be undone.
 * Each commit brings it up to date. `run` is restarted whenever another copy's state replaces that of the process, and makes a new one.
 */
import { Clock, Effect, Ref, Semaphore } from "effect"
import { Process, type SwormError } from "../../mod.ts"
import { clocksIn } from "./clocks.ts"
import { decodeEntry, type EntryNotes } from "./entries.ts"
import { Entries, type ExecutionState } from "./execution.ts"
import type { Insisting } from "./retry.ts"
import { append, change, type ExecutionSelf, keysInTurn, KnownEntries, type Texts } from "./turns.ts"

/** How long a stored write counts as proof that no other copy has taken over. */
const CONFIRMED_MS = 100
/** A write that has taken longer proves nothing any more. */
const SLOW_WRITE_MS = 2000
/** Limit of the results that share one turn. */
const MAX_BATCH_LENGTH = 1024 * 1024

type StateChange<A> = Effect.Effect<A, SwormError.SnapshotStoreError>

export class Journal {
  readonly #self: ExecutionSelf
  readonly #insisting: Insisting
  readonly #known = new KnownEntries()
  readonly #onSeen: (keys: ReadonlyArray<string>) => void
  readonly #writing = Semaphore.makeUnsafe(1)
  readonly #unwritten = new Map<string, Texts[number]>()
  #state: ExecutionState | undefined
  #confirmedMs = -Infinity

  /** `onSeen` is called after each commit, with the keys that are new. */
  constructor(self: ExecutionSelf, insisting: Insisting, onSeen: (keys: ReadonlyArray<string>) => void) {
    this.#self = self
    this.#insisting = insisting
    this.#onSeen = onSeen
    self.held.known = this.#known
  }

  /** The latest stored state. There is none before the first commit. */
  get state(): ExecutionState {
    return this.#state!
  }

  get(key: string): string | undefined {
    return this.#known.texts.get(key)
  }

  get known(): Readonly<KnownEntries> {
    return this.#known
  }

  /** Commits a change, once. */
  attempt(
    turn: StateChange<void>
  ): Effect.Effect<ExecutionState, SwormError.CallError | SwormError.SnapshotStoreError> {
    const self = this.#self
    const read = Effect.suspend(() => {
      const from = this.#known.count
      return Effect.map(Entries.read(self, from), (entries) => ({ from, entries, state: Ref.getUnsafe(self.state) }))
    })
    return Effect.flatMap(
      Process.commit(self, Effect.andThen(turn, read)),
      ({ entries, from, state }) =>
        Effect.map(
          Clock.currentTimeMillis,
          (nowMs) => this.#absorb(entries.slice(this.#known.count - from), state, nowMs)
        )
    )
  }

  /** Commits a change until that succeeds. So it must do no harm the second time. */
  commit(turn: StateChange<void> = Effect.void): Effect.Effect<ExecutionState> {
    return this.#insisting.within(() => `execution "${this.#self.name}" of "${this.#self.sworm}"`, this.attempt(turn))
  }

  #absorb(entries: ReadonlyArray<string>, state: ExecutionState, nowMs: number): ExecutionState {
    const { held } = this.#self
    const keys: Array<string> = []
    for (const { atMs, key, text } of entries.map(decodeEntry)) {
      if (this.#known.texts.has(key)) continue
      this.#known.indexes.set(key, this.#known.texts.size)
      this.#known.lastMs = atMs
      this.#known.texts.set(key, text)
      for (const clock of clocksIn([[key, text]])) this.#known.clocks.add(clock)
      keys.push(key)
    }
    this.#known.count += entries.length
    if (state.revision >= (this.#state?.revision ?? 0)) this.#state = state
    if (held.written?.revision === state.revision) {
      if (nowMs - held.written.atMs < SLOW_WRITE_MS) this.#confirmedMs = nowMs
      held.written = undefined
    }
    this.#onSeen(keys)
    return this.state
  }

  /**
   * Makes sure that this copy was the current one a moment ago. An outdated copy learns of that only by a write, and would
   * begin a step that another copy has long passed.
   */
  readonly confirm: Effect.Effect<void> = Effect.suspend(() => {
    const unlessConfirmed = (write: Effect.Effect<unknown>): Effect.Effect<void> =>
      Effect.flatMap(
        Clock.currentTimeMillis,
        (nowMs) => Math.abs(nowMs - this.#confirmedMs) <= CONFIRMED_MS ? Effect.void : Effect.asVoid(write)
      )
    return unlessConfirmed(this.#writing.withPermits(1)(unlessConfirmed(this.commit(change(this.#self, {})))))
  })

  /** Stores a result, and returns the one that counts. Results of concurrent steps share a turn, and so a flush. */
  record(key: string, text: string, notes?: EntryNotes): Effect.Effect<string> {
    const writeUntilStored: Effect.Effect<string> = Effect.suspend(() => {
      const stored = this.get(key)
      return stored === undefined ? Effect.andThen(this.#writeBatch(), writeUntilStored) : Effect.succeed(stored)
    })
    return Effect.suspend(() => {
      if (this.get(key) === undefined && !this.#unwritten.has(key)) this.#unwritten.set(key, [key, text, notes])
      return this.#writing.withPermits(1)(writeUntilStored)
    })
  }

  #writeBatch(): Effect.Effect<void> {
    const batch: Array<Texts[number]> = []
    let length = 0
    for (const entry of this.#unwritten.values()) {
      batch.push(entry)
      if ((length += entry[1].length) > MAX_BATCH_LENGTH) break
    }
    const turn = Effect.flatMap(keysInTurn(this.#self), (has) => append(this.#self, batch.filter(([key]) => !has(key))))
    return Effect.map(this.commit(turn), () => batch.forEach(([key]) => this.#unwritten.delete(key)))
  }
}
