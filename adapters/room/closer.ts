/**
 * Closes the connections of one room. One rule covers every failure of a socket, a web server or a node: a connection
 * that no open feed has claimed for `grace` is lost. The end of an old socket therefore can't close a resumed connection.
 *
 * The grace periods are only in memory, and begin again after a move. A stored timer, the sweep, ends them. The sweep is
 * set for as long as the room has a connection, so it also closes the connections of a room whose nodes have all died.
 *
 * Each `close` hook runs in a turn of its own. A hook that dies is rolled back without a restart of the room, and is
 * retried later, so it delays no other close.
 */
import { Cause, Clock, Effect, HashMap, Metric, Option, type Scope } from "effect"
import { Process } from "../../mod.ts"
import type { Feeds } from "./feeds.ts"
import { closeFailures } from "./metrics.ts"
import type { CloseReason } from "./protocol.ts"
import { type ConnectionRecord, recordsIn, type RoomImage, type RoomRecords } from "./records.ts"

export type ClosingSelf = Process.Self<unknown, never>
export type CloseHook = (record: ConnectionRecord, reason: CloseReason) => Effect.Effect<void>

const SWEEP = "~Sweep"
/** A timer that is due within 30 seconds keeps the process in memory, and with it the grace periods. */
const AWAKE_SWEEP_MS = 25_000
/** A room whose connections are all claimed sweeps this often, in case it loses its node and its web servers. */
const IDLE_SWEEP_MS = 300_000
/** The sweep returns after this time while closes are under way. Retries of a failed hook begin with this delay, too. */
const RETRY_MS = 1000
/** This many closes wait in the mailbox at a time, so that other messages get their turns. */
const CONCURRENT_CLOSES = 16

const setSweep = (self: ClosingSelf, inMs: number): Effect.Effect<void> =>
  (self.timers.after as (tag: string, inMs: number) => Effect.Effect<void>)(SWEEP, inMs)

/** Makes sure that the room sweeps within a time. It needs a turn, so that the timer is stored. */
export const sweepWithin = Effect.fnUntraced(function* (self: ClosingSelf, inMs: number) {
  const dueAt = Option.getOrUndefined(yield* Process.timers(self).dueAt(SWEEP))
  const latestMs = (yield* Clock.currentTimeMillis) + inMs
  if (dueAt === undefined || dueAt.epochMilliseconds > latestMs) yield* setSweep(self, inMs)
})

export class Closer {
  readonly #records: RoomRecords
  readonly #feeds: Feeds
  readonly #graceMs: number
  /** When the grace period of each unclaimed connection ends. */
  readonly #lostAtMs = new Map<number, number>()
  /** The connections whose hook has died. */
  readonly #failed = new Map<number, { readonly count: number; readonly retryAtMs: number }>()
  #isClosing = false

  constructor(records: RoomRecords, feeds: Feeds, graceMs: number) {
    this.#records = records
    this.#feeds = feeds
    this.#graceMs = graceMs
  }

  /** Begins the grace period of a connection whose client has just joined, and whose server has yet to claim it. */
  joined(self: ClosingSelf, id: number): Effect.Effect<void> {
    return Effect.flatMap(Clock.currentTimeMillis, (nowMs) => {
      this.#lostAtMs.set(id, nowMs + this.#graceMs)
      return sweepWithin(self, Math.min(this.#graceMs, AWAKE_SWEEP_MS))
    })
  }

  /** Begins and ends grace periods after the claims have changed. */
  review(self: ClosingSelf): Effect.Effect<void> {
    return Effect.flatMap(this.#plan(self), ({ due, nextMs }) => {
      const inMs = due.length > 0 ? 0 : nextMs
      return inMs === undefined ? Effect.void : sweepWithin(self, inMs)
    })
  }

  /** Returns the connections to close now, and the time until the next sweep. A room without connections needs none. */
  #plan(self: ClosingSelf): Effect.Effect<{ readonly due: ReadonlyArray<ConnectionRecord>; readonly nextMs?: number }> {
    return Effect.zipWith(this.#records.read(self), Clock.currentTimeMillis, (image, nowMs) => {
      const claimed = new Set([...this.#feeds.open.values()].flatMap(({ claimed }) => claimed))
      const known = new Map(this.#lostAtMs)
      const due: Array<ConnectionRecord> = []
      let nextMs: number | undefined
      this.#lostAtMs.clear()
      for (const record of recordsIn(image)) {
        const { closing, id } = record
        nextMs ??= IDLE_SWEEP_MS
        if (closing === undefined && claimed.has(id)) continue
        if (closing === undefined) this.#lostAtMs.set(id, known.get(id) ?? nowMs + this.#graceMs)
        const leftMs = this.#dueAtMs(record, nowMs) - nowMs
        if (leftMs <= 0) due.push(record)
        else nextMs = Math.min(nextMs, leftMs, closing === undefined ? AWAKE_SWEEP_MS : Infinity)
      }
      return { due: due.sort((a, b) => a.id - b.id), ...nextMs !== undefined && { nextMs } }
    })
  }

  /** No connection is lost while a new feed has yet to claim, since a long turn can keep that claim waiting for all of `grace`. */
  #dueAtMs({ closing, id }: ConnectionRecord, nowMs: number): number {
    const earliestMs = [...this.#feeds.open.values()].some(({ version }) => version === 0) ? nowMs + RETRY_MS : 0
    const lostAtMs = closing === undefined ? Math.max(earliestMs, this.#lostAtMs.get(id) ?? Infinity) : 0
    return Math.max(lostAtMs, this.#failed.get(id)?.retryAtMs ?? 0)
  }

  /** Handles the timer. The closes run after this turn. If they are interrupted, the next sweep finds them again. */
  sweep(self: ClosingSelf, hook: CloseHook): Effect.Effect<void, never, Scope.Scope> {
    return Effect.gen({ self: this }, function* () {
      const { due, nextMs } = yield* this.#plan(self)
      if (nextMs === undefined) return
      yield* setSweep(self, due.length > 0 ? Math.min(nextMs, RETRY_MS) : nextMs)
      if (due.length === 0 || this.#isClosing) return
      const closeOne = (record: ConnectionRecord) =>
        Process.commit(self, this.#closeIfDue(self, record, hook)).pipe(
          // An invalid event or write interrupts the hook instead of making it die, and the turn fails with this reason.
          Effect.catchIf(
            ({ reason }) => reason === "Encoding",
            (error) => this.#postpone(self, record, record.closing ?? "Lost", Cause.fail(error))
          ),
          Effect.exit
        )
      const closes = Effect.forEach(due, closeOne, { concurrency: CONCURRENT_CLOSES, discard: true })
      const fiber = yield* Effect.forkScoped(closes)
      this.#isClosing = true
      fiber.addObserver(() => this.#isClosing = false)
    })
  }

  /** The client may have resumed or left since the sweep. */
  #closeIfDue(self: ClosingSelf, planned: ConnectionRecord, hook: CloseHook): Effect.Effect<void, never, Scope.Scope> {
    return Effect.flatten(Effect.zipWith(this.#records.read(self), Clock.currentTimeMillis, (image, nowMs) => {
      const record = currentRecord(image, planned)
      if (record === undefined || this.#dueAtMs(record, nowMs) > nowMs) return Effect.void
      return this.close(self, record, record.closing ?? "Lost", hook)
    }))
  }

  /** Removes a connection, and runs its hook in the same turn. If the hook dies, the turn is rolled back. */
  close(
    self: ClosingSelf,
    record: ConnectionRecord,
    reason: CloseReason,
    hook: CloseHook
  ): Effect.Effect<void, never, Scope.Scope> {
    return Effect.gen({ self: this }, function* () {
      if (record.closing === undefined) yield* this.#records.beginClose(self, record, reason)
      yield* this.#records.remove(self, record.id)
      const { closing, open } = yield* this.#records.read(self)
      if (HashMap.isEmpty(open) && HashMap.isEmpty(closing)) yield* self.timers.cancel(SWEEP)
      yield* Effect.catchCause(
        Effect.suspend(() => hook(record, reason)),
        (cause) => Cause.hasInterruptsOnly(cause) ? Effect.interrupt : this.#postpone(self, record, reason, cause)
      )
      this.#failed.delete(record.id)
    })
  }

  /** Reports a hook that has died, and interrupts its turn. The next turn closes the connection for its client. */
  #postpone(
    self: ClosingSelf,
    record: ConnectionRecord,
    reason: CloseReason,
    cause: Cause.Cause<unknown>
  ): Effect.Effect<never, never, Scope.Scope> {
    return Effect.gen({ self: this }, function* () {
      const count = (this.#failed.get(record.id)?.count ?? 0) + 1
      const delayMs = Math.min(IDLE_SWEEP_MS, RETRY_MS * 2 ** (count - 1))
      this.#failed.set(record.id, { count, retryAtMs: (yield* Clock.currentTimeMillis) + delayMs })
      yield* Metric.update(closeFailures, 1)
      yield* Effect.logError(
        `The close hook of the room "${self.name}" of "${self.sworm}" died for connection ${record.id}. Its changes are ` +
          `rolled back, and it runs again in ${delayMs / 1000} s. Deploy a hook that doesn't die: ${
            Cause.pretty(cause)
          }`
      )
      const withoutHook = Effect.flatMap(this.#records.read(self), (image) => {
        const current = currentRecord(image, record)
        const isOpen = current !== undefined && current.closing === undefined
        return Effect.andThen(
          isOpen ? this.#records.beginClose(self, current, reason) : Effect.void,
          sweepWithin(self, delayMs)
        )
      })
      yield* Effect.forkScoped(Effect.exit(Process.commit(self, withoutHook)))
      return yield* Effect.interrupt
    })
  }
}

/** Returns the present record of a connection. A later connection can have the same key. */
const currentRecord = ({ closing, open }: RoomImage, { id, key }: ConnectionRecord): ConnectionRecord | undefined =>
  Option.getOrUndefined(HashMap.get(closing, id)) ??
    Option.getOrUndefined(Option.filter(HashMap.get(open, key), (record) => record.id === id))
