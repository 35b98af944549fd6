export const YEAR_MS = 366 * 86_400_000

/** A yearly cron schedule that is next due in about six months, so that it fires only on a node whose clock is ahead. */
export const YEARLY = `0 0 1 ${(new Date().getUTCMonth() + 6) % 12 + 1} *`
