/**
 * Decides whether a session keeps the plans of its statements, and for how long.
 *
 * Only a session that leads directly to the server prepares statements. A pooler in transaction mode gives each transaction
 * another server session, which lacks the prepared statements, and whose settings other programs share.
 */

/**
 * Configures a direct session, and returns a row only for such a session: a pooler makes up the process id of a login.
 *
 * Generic plans also apply inside the backend's functions, which the server would otherwise plan for each call. A sequential
 * scan is the plan that suffers most when its table grows. A scan that cannot be avoided then looks expensive enough to be
 * compiled, so JIT is switched off as well.
 */
export const CONFIGURE_IF_DIRECT: string = `select set_config('plan_cache_mode', 'force_generic_plan', false),
  set_config('enable_seqscan', 'off', false), set_config('jit', 'off', false) where pg_backend_pid()::text = $1::text`

/**
 * A session discards its plans once its statements have taken this long in total. PostgreSQL replaces a plan only after
 * `ANALYZE`, so this is the most time that a plan for a small table can waste on a large one.
 */
export const PLAN_LIFETIME_MS = 500

/** The limit of prepared statements in a session, each of which takes memory on the server. */
export const PREPARED_STATEMENTS_MAX = 64
