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
    // As in cron(8), a schedule that matches every hour keeps its period when the clocks go back. An empty field
    // matches all values.
    const onDstOverlap = fields.hours.length % 24 === 0 && fields.onDstOverlap !== "later"
      ? "both"
      : fields.onDstOverlap
    const tz = Option.getOrThrow(DateTime.zoneFromString(zone))
    return Cron.next(Cron.make({ ...fields, onDstOverlap, tz }), afterMs).getTime()
  } catch {
    return Infinity
  }
}

/** The next run of a cron timer; `Infinity` for other timers. */
export const nextRunMs = (timer: Timer, afterMs: number): number => {
  const schedule = scheduleOf(timer)
  return schedule === undefined ? Infinity : nextInSchedule(schedule, afterMs)
}

/** The clocks of nodes may differ this much before a timer counts as set by a wrong clock. */
export const MAX_SKEW_MS = 60_000

const withoutZone = (schedule: string): string => schedule.replace(/"zone":"[^"]*"/, "")

/**
 * Lets a new schedule begin with the run that has just woken its process, if both schedules have that run. The run may
 * be of any age if only the zone differs, since versions of effect give one zone different names.
 */
export const withSharedRun = (timers: TimerList, timer: Timer): Timer => {
  const { atMs = 0, cron } = timers.find(({ id }) => id === timer.id) ?? {}
  if (cron === undefined || timer.cron === undefined || cron.schedule === timer.cron.schedule) return timer
  const lateMs = timer.cron.sinceMs - atMs
  const limitMs = withoutZone(cron.schedule) === withoutZone(timer.cron.schedule) ? Infinity : MAX_SKEW_MS
  return lateMs >= 0 && lateMs < limitMs && nextRunMs(timer, atMs - 1) === atMs ? { ...timer, atMs } : timer
}

/**
 * Describes a repeated timer that is ahead of its schedule, if there is such a timer. The timer is not reset, since
 * runs would be repeated if the present clock is the wrong clock.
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
