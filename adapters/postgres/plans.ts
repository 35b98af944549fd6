/**
 * Decides whether a session keeps the plans of its statements, and for how long.
 *
 * Only a session that leads directly to the server prepares statements. A pooler in transaction mode gives each transaction
 * another server session, which lacks the prepared statements, and whose settings other programs share.
 */

/**
 * Configures a direct session, and returns a row only for such a session. A pooler is recognized because it invents the
 * process id of a login.
 *
 * Generic plans also apply inside the backend's functions, which the server would otherwise plan for each call. A sequential
 * scan is the plan that suffers most when its table grows. A scan that cannot be avoided then looks expensive enough to be
 * compiled, so JIT is switched off as well.
 */
export const CONFIGURE_IF_DIRECT: string = `select set_config('plan_cache_mode', 'force_generic_plan', false),
  set_config('enable_seqscan', 'off', false), set_config('jit', 'off', false) where pg_backend_pid()::text = $1::text`

/** The limit of prepared statements in a session, each of which takes memory on the server. */
export const PREPARED_STATEMENTS_MAX = 64

/** Plans expire once their statements have taken this long in total, so a plan that has become slow expires soon. */
export const PLAN_RUN_MS_MAX = 500
/** The plans of a quiet session expire at this age, since other nodes fill the tables meanwhile. */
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
