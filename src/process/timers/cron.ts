/** The schedules of cron timers, stored as the JSON of the arguments of `Cron.make`. */
import { Cron, DateTime, Option } from "effect"
import type { Timer } from "../../protocol/rules/claims.ts"
import { scheduleOf, type TimerList } from "../../protocol/rules/timers.ts"

/** Encodes a `Cron` as a string for a claim or a snapshot. */
export const encodeSchedule = (cron: Cron.Cron): string => {
  const { days, hours, minutes, months, onDstOverlap, seconds, tz, weekdays } = cron
  const fields = { seconds, minutes, hours, days, months, weekdays, onDstOverlap }
  // `Cron` has no public field that says whether both the day and the weekday must match.
  const and = Cron.equals(cron, Cron.make({ ...fields, tz: Option.getOrUndefined(tz), and: true }))
  // A schedule without a zone uses UTC, since the local zones of nodes may differ.
  const zone = Option.match(tz, { onNone: () => "UTC", onSome: DateTime.zoneToString })
  return JSON.stringify({ ...fields, and, zone }, (_, value) => value instanceof Set ? [...value] : value)
}

/**
 * Returns the `Cron` that was encoded. It has no time zone if this runtime lacks the zone, in which case its timer
 * can't fire.
 */
export const decodeSchedule = (schedule: string): Cron.Cron => {
  const { zone, ...fields } = JSON.parse(schedule)
  return Cron.make({ ...fields, tz: Option.getOrUndefined(DateTime.zoneFromString(zone)) })
}

/**
 * Returns the next time of a schedule. The result is `Infinity` if no date matches, or if this runtime lacks the time
 * zone.
 */
export const nextInSchedule = (schedule: string, afterMs: number): number => {
  try {
    const { zone, ...fields } = JSON.parse(schedule)
    // As in cron(8), a schedule that matches every hour keeps its period when the clocks go back, so it fires in both
    // occurrences of the repeated hour. A schedule matches every hour if it lists all 24 hours, or none.
    const onDstOverlap = fields.hours.length % 24 === 0 && fields.onDstOverlap !== "later"
      ? "both"
      : fields.onDstOverlap
    const tz = Option.getOrThrow(DateTime.zoneFromString(zone))
    return Cron.next(Cron.make({ ...fields, onDstOverlap, tz }), afterMs).getTime()
  } catch {
    return Infinity
  }
}

/** Returns the first time after `afterMs` at which a cron timer fires, or `Infinity` for other timers. */
export const nextRunMs = (timer: Timer, afterMs: number): number => {
  const schedule = scheduleOf(timer)
  return schedule === undefined ? Infinity : nextInSchedule(schedule, afterMs)
}

/** The clocks of nodes may differ this much before a timer counts as set by a wrong clock. */
export const MAX_SKEW_MS = 60_000

const withoutTimeZone = (schedule: string): string => schedule.replace(/"zone":"[^"]*"/, "")

/**
 * Lets a cron timer with a changed schedule fire for the tick that has just woken its process, if both the old and the
 * new schedule have that tick. The tick may be of any age if only the time zone differs, since versions of effect give
 * one zone different names.
 */
export const withSharedRun = (timers: TimerList, timer: Timer): Timer => {
  const { atMs = 0, cron } = timers.find(({ id }) => id === timer.id) ?? {}
  if (cron === undefined || timer.cron === undefined || cron.schedule === timer.cron.schedule) return timer
  const lateMs = timer.cron.sinceMs - atMs
  const limitMs = withoutTimeZone(cron.schedule) === withoutTimeZone(timer.cron.schedule) ? Infinity : MAX_SKEW_MS
  return lateMs >= 0 && lateMs < limitMs && nextRunMs(timer, atMs - 1) === atMs ? { ...timer, atMs } : timer
}

/**
 * Returns a warning if a repeated timer is due later than its schedule allows, which happens when a clock is set back.
 * The timer is not reset, since ticks would be repeated if the current clock is the wrong one.
 */
export const describeTimerAhead = (
  sworm: string,
  name: string,
  timers: TimerList,
  wallMs: number
): string | undefined => {
  const fromMs = wallMs + MAX_SKEW_MS
  const timer = timers.find((candidate) =>
    candidate.atMs > (candidate.everyMs === undefined ? nextRunMs(candidate, fromMs) : fromMs + candidate.everyMs)
  )
  return timer && `The timer "${timer.id}" of "${name}" of "${sworm}" skips its runs, since a clock was set back. ` +
      "If this node's clock is right, cancel the timer and set it again"
}
