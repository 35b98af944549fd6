/** The schedules of cron timers, stored as the JSON of the arguments of `Cron.make`. */
import { Cron, DateTime, Option } from "effect"
import type { Timer } from "../../protocol/rules/claims.ts"
import { scheduleOf } from "../../protocol/rules/timers.ts"

export const encodeSchedule = (cron: Cron.Cron): string => {
  const { days, hours, minutes, months, onDstOverlap, seconds, tz, weekdays } = cron
  const fields = { seconds, minutes, hours, days, months, weekdays, onDstOverlap }
  // whether both the day and the weekday must match is no public field
  const and = Cron.equals(cron, Cron.make({ ...fields, tz: Option.getOrUndefined(tz), and: true }))
  // the local zones of nodes may differ
  const zone = Option.match(tz, { onNone: () => "UTC", onSome: DateTime.zoneToString })
  return JSON.stringify({ ...fields, and, zone }, (_, value) => value instanceof Set ? [...value] : value)
}

/** `Infinity` for a date that never comes, and for a time zone that this runtime lacks. */
export const nextInSchedule = (schedule: string, afterMs: number): number => {
  try {
    const { zone, ...fields } = JSON.parse(schedule)
    return Cron.next(Cron.make({ ...fields, tz: Option.getOrThrow(DateTime.zoneFromString(zone)) }), afterMs).getTime()
  } catch {
    return Infinity
  }
}

/** The next run of a cron timer; `Infinity` for other timers. */
export const nextRunMs = (timer: Timer, afterMs: number): number => {
  const schedule = scheduleOf(timer)
  return schedule === undefined ? Infinity : nextInSchedule(schedule, afterMs)
}
