/**
 * Decides whether a session keeps the plans of its statements, and for how long.
 *
 * Only a session that leads directly to the server prepares statements. A pooler in transaction mode gives each transaction
 * another server session, which lacks the prepared statements, and whose settings other programs share.
 */

/**
 * The SQL that configures a session that is connected directly to the server. Behind a pooler, which is recognized
 * because it invents the process id of a login, the statement changes nothing and returns no row.
 *
 * Generic plans are forced, also inside the backend's functions, which the server would otherwise plan for each call.
 * Sequential scans are disabled, because they suffer most when a table grows after planning. A scan that cannot be
 * avoided then looks expensive enough to be compiled, so JIT is switched off as well.
 */
export const CONFIGURE_IF_DIRECT: string = `select set_config('plan_cache_mode', 'force_generic_plan', false),
  set_config('enable_seqscan', 'off', false), set_config('jit', 'off', false) where pg_backend_pid()::text = $1::text`

/** The limit of prepared statements in a session, each of which takes memory on the server. */
export const PREPARED_STATEMENTS_MAX = 64

/**
 * A session discards its cached query plans once its prepared statements have run this long in total, so a plan that
 * has become slow is soon replaced.
 */
export const PLAN_RUN_MS_MAX = 500
/**
 * A session discards its cached query plans at this age even if it runs few statements, since other nodes fill the
 * tables meanwhile.
 */
const PLAN_AGE_MS_MAX = 10_000

/**
 * Decides when a session must discard its plans. PostgreSQL itself keeps a plan that it made for a small table until
 * the next `ANALYZE`, even if the table grows.
 */
export class PlanExpiry {
  #plannedAtMs: number
  #totalRunMs = 0

  constructor(nowMs: number) {
    this.#plannedAtMs = nowMs
  }

  addRunTime(millis: number): void {
    this.#totalRunMs += millis
  }

  /** Returns whether the plans have expired. If they have, the age and the run time start again from zero. */
  resetIfExpired(nowMs: number): boolean {
    if (this.#totalRunMs < PLAN_RUN_MS_MAX && nowMs - this.#plannedAtMs < PLAN_AGE_MS_MAX) return false
    this.#plannedAtMs = nowMs
    this.#totalRunMs = 0
    return true
  }
}
