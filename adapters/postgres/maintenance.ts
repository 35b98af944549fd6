/**
 * Runs the background work of a node. The node listens for changes, and also polls for them, because notifications may
 * be lost. It also ends expired leases, and deletes old changes.
 */
import { Clock, Effect, Option, Queue } from "effect"
import { warn } from "../../src/util/log.ts"
import { backOffMs } from "../../src/util/time/backOff.ts"
import { monotonicMs, wallMs } from "../../src/util/time/clocks.ts"
import type { Notifications, ServerConnections } from "./connections.ts"
import { numberColumn } from "./encoding.ts"
import { LeaseWatch, type ObservedLease } from "./LeaseWatch.ts"
import type { PostgresError } from "./PostgresError.ts"
import type { PostgresStore, StoreSettings } from "./store.ts"
import { microsecondsSql, singleRowSql } from "./tables.ts"

/** The shortest interval between checks for expired leases. The interval is normally a tenth of the shortest TTL. */
const LEASE_CHECK_MS_MIN = 100
/** The longest interval between checks for expired leases. */
const LEASE_CHECK_MS_MAX = 500

/** How long changes are retained. A watch that falls further behind must read all keys again. */
const RETENTION_MS = 60_000
const PRUNE_INTERVAL_MS = 10_000

/** How long a node waits for its own test notification before it concludes that notifications don't arrive. */
const TEST_NOTIFICATION_MS_MAX = 3000
/** If a node's test notification doesn't arrive, the node waits this long before it tries `LISTEN` again. */
const LISTEN_AGAIN_MS = 60_000
const CLOCK_JUMP_MS = 1000

/** Runs the background work until it is interrupted. */
export const runMaintenance = (
  store: PostgresStore,
  connections: ServerConnections,
  settings: StoreSettings
): Effect.Effect<never> =>
  Effect.gen(function* () {
    const maintenance = new Maintenance(store, connections, settings, yield* Clock.Clock)
    return yield* Effect.raceFirst(maintenance.poll, maintenance.listen)
  })

/**
 * Runs a node's background work on the store: polling, listening for notifications, expiring leases and pruning old
 * changes.
 */
class Maintenance {
  readonly #store: PostgresStore
  readonly #connections: ServerConnections
  readonly #settings: StoreSettings
  readonly #nowMs: () => number
  readonly #wallMs: () => number
  readonly #leaseWatch = new LeaseWatch()
  #hasNotifications = false
  #hasWarned = false
  #leaseCheckIntervalMs = LEASE_CHECK_MS_MAX
  #lastLeaseCheckMs = -Infinity
  /**
   * Samples of the store's revision over time. Once a sample is older than `RETENTION_MS`, the history of changes up to
   * its revision is deleted.
   */
  #revisionSamples: ReadonlyArray<{ readonly revision: number; readonly atMs: number }> = []
  /** The offsets of the server's clock from this machine's monotonic and wall clocks, as of the last poll. */
  #clockOffsets:
    | { readonly monotonicOffsetMs: number; readonly wallOffsetMs: number; readonly toleranceMs: number }
    | undefined

  constructor(store: PostgresStore, connections: ServerConnections, settings: StoreSettings, clock: Clock.Clock) {
    this.#store = store
    this.#connections = connections
    this.#settings = settings
    this.#nowMs = monotonicMs(clock)
    this.#wallMs = wallMs(clock)
  }

  // ---- polling

  readonly poll: Effect.Effect<never> = Effect.forever(Effect.suspend(() =>
    // Errors are ignored here, because the node's other requests fail as well, and report the cause.
    Effect.andThen(Effect.ignore(this.#pollOnce), Effect.suspend(() => Effect.sleep(this.#pauseMs)))
  ))

  get #pauseMs(): number {
    return this.#hasNotifications
      ? this.#leaseCheckIntervalMs
      : Math.min(this.#leaseCheckIntervalMs, this.#settings.pollMs)
  }

  readonly #pollOnce: Effect.Effect<void, PostgresError> = Effect.gen({ self: this }, function* () {
    const { requestMs, tables } = this.#settings
    const sentMs = this.#nowMs()
    const isLeaseCheckDue = sentMs - this.#lastLeaseCheckMs >= this.#leaseCheckIntervalMs
    yield* this.#store.prepared
    const query = this.#connections.reads.run({
      operation: "look at the leases",
      sql: `select r.revision, ${microsecondsSql("clock_timestamp()")} as clock,
          l.id::text as id, l.seconds, ${microsecondsSql("l.renewed")}::text as renewed
        from ${singleRowSql(tables.revision)} r left join ${tables.leases} l on $1::text::boolean`,
      params: [String(isLeaseCheckDue)],
      limitMs: requestMs,
      isRepeatable: true
    })
    const { revision, rows } = yield* this.#store.detectingLostChanges(
      Effect.map(query, (rows) => ({ rows, revision: numberColumn(rows[0]!, "revision") }))
    )
    const respondedMs = this.#nowMs()
    if (!isLeaseCheckDue) return
    this.#lastLeaseCheckMs = sentMs
    yield* this.#compareClocks(numberColumn(rows[0]!, "clock") / 1000, sentMs, respondedMs)
    const leases = rows.flatMap((row): ReadonlyArray<ObservedLease> =>
      typeof row["id"] === "string"
        ? [{ id: row["id"], ttlSeconds: numberColumn(row, "seconds"), renewed: String(row["renewed"]) }]
        : []
    )
    const intervalMs = Math.min(...leases.map(({ ttlSeconds }) => ttlSeconds * 100))
    this.#leaseCheckIntervalMs = Math.max(LEASE_CHECK_MS_MIN, Math.min(LEASE_CHECK_MS_MAX, intervalMs))
    for (const { id, renewed } of this.#leaseWatch.findExpired(leases, sentMs, respondedMs)) {
      yield* this.#store.end(id, renewed)
    }
    yield* this.#prune(revision)
  })

  readonly #prune = (revision: number): Effect.Effect<void, PostgresError> =>
    Effect.suspend(() => {
      const now = this.#nowMs()
      if (now - (this.#revisionSamples.at(-1)?.atMs ?? -Infinity) < PRUNE_INTERVAL_MS) return Effect.void
      this.#revisionSamples = [...this.#revisionSamples, { revision, atMs: now }]
      const expiredSamples = this.#revisionSamples.filter(({ atMs }) => now - atMs >= RETENTION_MS)
      this.#revisionSamples = this.#revisionSamples.slice(expiredSamples.length)
      const newestExpired = expiredSamples.at(-1)
      return newestExpired === undefined ? Effect.void : this.#store.prune(newestExpired.revision)
    })

  /**
   * Warns if the server's clock has jumped. If only the offset from the monotonic clock has changed, this machine has
   * slept, and nothing is reported.
   */
  readonly #compareClocks = (serverClockMs: number, sentMs: number, respondedMs: number): Effect.Effect<void> =>
    Effect.suspend(() => {
      const previous = this.#clockOffsets
      const toleranceMs = respondedMs - sentMs + CLOCK_JUMP_MS
      const current = {
        monotonicOffsetMs: serverClockMs - respondedMs,
        wallOffsetMs: serverClockMs - this.#wallMs(),
        toleranceMs
      }
      this.#clockOffsets = current
      if (previous === undefined) return Effect.void
      const jumpMs = current.monotonicOffsetMs - previous.monotonicOffsetMs
      const thresholdMs = previous.toleranceMs + toleranceMs
      if (Math.abs(jumpMs) < thresholdMs || Math.abs(current.wallOffsetMs - previous.wallOffsetMs) < thresholdMs) {
        return Effect.void
      }
      return warn(
        `The clock of PostgreSQL's machine has jumped by ${
          Math.round(jumpMs / 1000)
        } seconds. Sworm's leases don't depend on ` +
          "it, but other programs may"
      )
    })

  // ---- listening

  readonly listen: Effect.Effect<never> = Effect.suspend(() => {
    const { listen } = this.#connections
    if (listen === undefined || !this.#settings.usesNotify) return Effect.never
    const listenUntilLost = Effect.scoped(Effect.gen({ self: this }, function* () {
      yield* this.#store.prepared
      const notifications = yield* listen(this.#settings.tables.channel)
      if (!(yield* this.#receivesTestNotification(notifications))) return
      this.#hasNotifications = true
      while (true) {
        for (const { payload, processId } of yield* Queue.takeAll(notifications)) {
          this.#store.onNotification(Number(payload), this.#connections.isOwnSession?.(processId))
        }
      }
    }))
    const listenForever = (failures: number): Effect.Effect<never> =>
      Effect.matchCauseEffect(listenUntilLost, {
        onSuccess: () => Effect.andThen(Effect.sleep(LISTEN_AGAIN_MS), listenForever(0)),
        onFailure: () => {
          const nextFailures = this.#hasNotifications ? 0 : failures + 1
          this.#hasNotifications = false
          return Effect.andThen(Effect.flatMap(backOffMs(nextFailures), Effect.sleep), listenForever(nextFailures))
        }
      })
    return listenForever(0)
  })

  /**
   * Sends a test notification, and returns whether it arrives. Poolers drop notifications without reporting an error.
   */
  readonly #receivesTestNotification = (notifications: Notifications): Effect.Effect<boolean, unknown> =>
    Effect.gen({ self: this }, function* () {
      const { channel } = this.#settings.tables
      const operation = "send a notification"
      const sql = "select pg_notify($1::text, '0')"
      yield* this.#connections.reads.run({ operation, sql, params: [channel], limitMs: this.#settings.requestMs })
      // Only the test notification counts. Other notifications prove nothing, because a pooler forwards those that
      // happen to arrive while a lease renewal is using the connection.
      const testNotification = Effect.repeat(Queue.take(notifications), { until: ({ payload }) => payload === "0" })
      const receivedNotification = yield* Effect.timeoutOption(testNotification, TEST_NOTIFICATION_MS_MAX)
      if (Option.isSome(receivedNotification)) return true
      if (this.#hasWarned) return false
      this.#hasWarned = true
      yield* warn(
        `No notification of PostgreSQL arrives: a connection pooler may be dropping them. This node polls for changes every ` +
          `${this.#settings.pollMs} ms instead. Advice: give it the server's own address, or a pooler in session mode`
      )
      return false
    })
}
