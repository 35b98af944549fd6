/**
 * What a node does in the background: it listens for changes, and looks for them regularly, since notifications may be
 * lost; ends leases that have run out; and deletes old changes.
 */
import { Clock, Effect, Option, Queue } from "effect"
import { backOffMs } from "../../src/util/backOff.ts"
import { steadyMs, wallMs } from "../../src/util/clocks.ts"
import { warn } from "../../src/util/log.ts"
import type { Notifications, ServerConnections } from "./connections.ts"
import { numberIn } from "./encoding.ts"
import { LeaseWatch, type SeenLease } from "./LeaseWatch.ts"
import type { PostgresError } from "./PostgresError.ts"
import type { PostgresStore, StoreSettings } from "./store.ts"
import { microseconds, single } from "./tables.ts"

/** How often leases are looked at: a tenth of the shortest, within these limits. */
const LOOK_MS_MIN = 100
const LOOK_MS_MAX = 500

/** A watch may be this far behind; then it reads all keys anew. */
const RETENTION_MS = 60_000
const PRUNE_EVERY_MS = 10_000

/** How long a node's own notification may take to arrive. */
const ECHO_MS_MAX = 3000
/** After this long a node whose notifications were swallowed tries again. */
const LISTEN_AGAIN_MS = 60_000
const CLOCK_JUMP_MS = 1000

export const attend = (
  store: PostgresStore,
  connections: ServerConnections,
  settings: StoreSettings
): Effect.Effect<never> =>
  Effect.gen(function* () {
    const attendant = new Attendant(store, connections, settings, yield* Clock.Clock)
    return yield* Effect.raceFirst(attendant.look, attendant.listen)
  })

class Attendant {
  readonly #store: PostgresStore
  readonly #connections: ServerConnections
  readonly #settings: StoreSettings
  readonly #nowMs: () => number
  readonly #wallMs: () => number
  readonly #leases = new LeaseWatch()
  #hasNotifications = false
  #isWarned = false
  #lookMs = LOOK_MS_MAX
  #lookedAtMs = -Infinity
  /** Revisions that this node has seen, and when, for the deletion of older ones. */
  #past: ReadonlyArray<{ readonly revision: number; readonly atMs: number }> = []
  #clock: { readonly steady: number; readonly wall: number; readonly doubt: number } | undefined

  constructor(store: PostgresStore, connections: ServerConnections, settings: StoreSettings, clock: Clock.Clock) {
    this.#store = store
    this.#connections = connections
    this.#settings = settings
    this.#nowMs = steadyMs(clock)
    this.#wallMs = wallMs(clock)
  }

  // ---- looking

  readonly look: Effect.Effect<never> = Effect.forever(Effect.suspend(() =>
    // requests of the node fail, too, and say why
    Effect.andThen(Effect.ignore(this.#lookOnce), Effect.suspend(() => Effect.sleep(this.#pauseMs)))
  ))

  get #pauseMs(): number {
    return this.#hasNotifications ? this.#lookMs : Math.min(this.#lookMs, this.#settings.pollMs)
  }

  readonly #lookOnce: Effect.Effect<void, PostgresError> = Effect.gen({ self: this }, function* () {
    const { requestMs, tables } = this.#settings
    const askedMs = this.#nowMs()
    const isDue = askedMs - this.#lookedAtMs >= this.#lookMs
    yield* this.#store.prepared
    const looking = this.#connections.reads.run({
      operation: "look at the leases",
      sql: `select r.revision, ${microseconds("clock_timestamp()")} as clock,
          l.id::text as id, l.seconds, ${microseconds("l.renewed")}::text as renewed
        from ${single(tables.revision)} r left join ${tables.leases} l on $1::text::boolean`,
      params: [String(isDue)],
      limitMs: requestMs,
      isRepeatable: true
    })
    const { revision, rows } = yield* this.#store.checked(
      Effect.map(looking, (rows) => ({ rows, revision: numberIn(rows[0]!, "revision") }))
    )
    const answeredMs = this.#nowMs()
    if (!isDue) return
    this.#lookedAtMs = askedMs
    yield* this.#compareClocks(numberIn(rows[0]!, "clock") / 1000, askedMs, answeredMs)
    const leases = rows.flatMap((row): ReadonlyArray<SeenLease> =>
      typeof row["id"] === "string"
        ? [{ id: row["id"], ttlSeconds: numberIn(row, "seconds"), renewed: String(row["renewed"]) }]
        : []
    )
    const shortest = Math.min(...leases.map(({ ttlSeconds }) => ttlSeconds * 100))
    this.#lookMs = Math.max(LOOK_MS_MIN, Math.min(LOOK_MS_MAX, shortest))
    for (const { id, renewed } of this.#leases.look(leases, askedMs, answeredMs)) yield* this.#store.end(id, renewed)
    yield* this.#prune(revision)
  })

  readonly #prune = (revision: number): Effect.Effect<void, PostgresError> =>
    Effect.suspend(() => {
      const now = this.#nowMs()
      if (now - (this.#past.at(-1)?.atMs ?? -Infinity) < PRUNE_EVERY_MS) return Effect.void
      this.#past = [...this.#past, { revision, atMs: now }]
      const old = this.#past.filter(({ atMs }) => now - atMs >= RETENTION_MS)
      this.#past = this.#past.slice(old.length)
      const upTo = old.at(-1)
      return upTo === undefined ? Effect.void : this.#store.prune(upTo.revision)
    })

  /** Reports a jump of the server's clock, unless it is this machine that has slept. */
  readonly #compareClocks = (clockMs: number, askedMs: number, answeredMs: number): Effect.Effect<void> =>
    Effect.suspend(() => {
      const before = this.#clock
      const doubt = answeredMs - askedMs + CLOCK_JUMP_MS
      const now = { steady: clockMs - answeredMs, wall: clockMs - this.#wallMs(), doubt }
      this.#clock = now
      if (before === undefined) return Effect.void
      const jump = now.steady - before.steady
      const limit = before.doubt + doubt
      if (Math.abs(jump) < limit || Math.abs(now.wall - before.wall) < limit) return Effect.void
      return warn(
        `The clock of PostgreSQL's machine has jumped by ${
          Math.round(jump / 1000)
        } seconds. Sworm's leases don't depend on ` +
          "it, but other programs may"
      )
    })

  // ---- listening

  readonly listen: Effect.Effect<never> = Effect.suspend(() => {
    const { listen } = this.#connections
    if (listen === undefined || !this.#settings.notifies) return Effect.never
    const session = Effect.scoped(Effect.gen({ self: this }, function* () {
      yield* this.#store.prepared
      const notifications = yield* listen(this.#settings.tables.channel)
      if (!(yield* this.#echoes(notifications))) return
      this.#hasNotifications = true
      while (true) {
        for (const { payload, processId } of yield* Queue.takeAll(notifications)) {
          this.#store.heard(Number(payload), this.#connections.isOwn?.(processId))
        }
      }
    }))
    const again = (times: number): Effect.Effect<never> =>
      Effect.matchCauseEffect(session, {
        onSuccess: () => Effect.andThen(Effect.sleep(LISTEN_AGAIN_MS), again(0)),
        onFailure: () => {
          const next = this.#hasNotifications ? 0 : times + 1
          this.#hasNotifications = false
          return Effect.andThen(Effect.flatMap(backOffMs(next), Effect.sleep), again(next))
        }
      })
    return again(0)
  })

  /** Whether a notification to oneself arrives: poolers swallow them, and report no error. */
  readonly #echoes = (notifications: Notifications): Effect.Effect<boolean, unknown> =>
    Effect.gen({ self: this }, function* () {
      const { channel } = this.#settings.tables
      const operation = "send a notification"
      const sql = "select pg_notify($1::text, '0')"
      yield* this.#connections.reads.run({ operation, sql, params: [channel], limitMs: this.#settings.requestMs })
      // a pooler passes on those of changes that happen to arrive during a renewal
      const own = Effect.repeat(Queue.take(notifications), { until: ({ payload }) => payload === "0" })
      const echo = yield* Effect.timeoutOption(own, ECHO_MS_MAX)
      if (Option.isSome(echo)) return true
      if (this.#isWarned) return false
      this.#isWarned = true
      yield* warn(
        `No notification of PostgreSQL arrives: a connection pooler may be dropping them. This node polls for changes every ` +
          `${this.#settings.pollMs} ms instead. Advice: give it the server's own address, or a pooler in session mode`
      )
      return false
    })
}
