/**
 * The list of a process's timers. A timer that is due stays in the list until its message has been handled, so it fires
 * again if its node is lost meanwhile.
 *
 * In a process's image, the time of a repeated timer is exact, because each tick advances it. If only the process's
 * claim has the timer, the time just gives the phase, except for the cases that `TimerScheduler.inherit` lists.
 */
import { nextFiringMs } from "./claimExtras.ts"
import type { Timer } from "./claims.ts"
import { msgpack } from "../wire/codec.ts"
import { areSame } from "../wire/patches.ts"

export type TimerList = ReadonlyArray<Timer>

/** This suffix is appended to the id of a due timer when a new timer with the same id replaces it. */
const FIRED_SUFFIX = "\nfired"
const HALF_DONE_SUFFIX = "\nhalf done"

/** The id of a pseudo-timer that only wakes a durable process. The pseudo-timer has no message. */
const WAKE_ID = "\nwake"

/** The id of the pseudo-timer that marks a process as busy. The pseudo-timer stays due, and has no message. */
export const BUSY_ID = "\nbusy"

export const busySince = (atMs: number): Timer => ({ id: BUSY_ID, atMs, everyMs: undefined, tag: "", payload: null })

export const isBusy = (timers: TimerList): boolean => timers.some(({ id }) => id === BUSY_ID)

export const withoutBusyMarks = (timers: TimerList): TimerList => withoutTimer(timers, BUSY_ID)

/**
 * The tag and id of the timer with which a room closes its lost connections. The timer doesn't belong to the program,
 * so it is not listed, and doesn't count towards the limits.
 */
export const ROOM_SWEEP_TAG = "~Sweep"

/** The id that the process has given to a timer. */
export const userTimerId = ({ id }: Pick<Timer, "id">): string =>
  id.endsWith(FIRED_SUFFIX) ? id.slice(0, -FIRED_SUFFIX.length) : id

/** Whether two timers stand for the same message at the same time. */
export const isSameFiring = (a: Timer, b: Timer): boolean => a === b || (a.atMs === b.atMs && isSameMessage(a, b))

const asOverdueTimer = (timer: Timer, atMs: number = timer.atMs): Timer => ({
  ...timer,
  id: userTimerId(timer) + FIRED_SUFFIX,
  atMs,
  everyMs: undefined
})

const hasOverdueTimer = (timers: TimerList, timer: Timer): boolean =>
  timers.some(({ id }) => id === userTimerId(timer) + FIRED_SUFFIX)

/**
 * Sets a timer. At most one replaced timer with the same id stays in the list, if `isUnhandled` says that its message
 * has yet to be handled.
 */
export const withTimer = (timers: TimerList, timer: Timer, isUnhandled: (replaced: Timer) => boolean): TimerList => {
  const unhandledTimers = timers.filter((other) => userTimerId(other) === timer.id && isUnhandled(other))
  const remaining = unhandledTimers.find(({ id }) => id.endsWith(FIRED_SUFFIX)) ??
    (unhandledTimers[0] && asOverdueTimer(unhandledTimers[0]))
  return withoutTimer(timers, timer.id).concat(remaining ?? [], timer)
}

/**
 * Returns the placeholder that replaces a timer once a part of the turn that handles the timer is committed. The
 * placeholder has no message, and is removed when that turn ends.
 */
export const halfDoneMark = (timer: Timer): Timer => ({
  ...wakeAt(timer.atMs),
  id: userTimerId(timer) + HALF_DONE_SUFFIX
})

/** Returns the id of the original timer if the argument is a placeholder from `halfDoneMark`. */
export const halfDoneId = ({ id }: Timer): string | undefined =>
  id.endsWith(HALF_DONE_SUFFIX) ? id.slice(0, -HALF_DONE_SUFFIX.length) : undefined

/** Whether two timers have the same id, tag and payload, whatever their times. */
export const isSameMessage = (a: Timer, b: Timer): boolean =>
  userTimerId(a) === userTimerId(b) && a.tag === b.tag &&
  areSame(new Uint8Array(msgpack.encode(a.payload ?? null)), msgpack.encode(b.payload ?? null))

/**
 * Returns the schedule of a cron timer. A timer that was replaced while it was due has no further firings, and so no
 * schedule.
 */
export const scheduleOf = ({ cron, id }: Timer): string | undefined =>
  id.endsWith(FIRED_SUFFIX) ? undefined : cron?.schedule

export const isRepeated = (timer: Timer): boolean => (timer.everyMs ?? scheduleOf(timer)) !== undefined

/** Whether two timers were set with the same arguments. Repeated timers may be at different ticks. */
export const isSameSetting = (a: Timer, b: Timer): boolean =>
  a.everyMs === b.everyMs && scheduleOf(a) === scheduleOf(b) &&
  (isRepeated(a) || a.atMs === b.atMs) && isSameMessage(a, b)

/**
 * Sets a timer on behalf of `init`, which runs at each start and can't see the existing timers. So an overdue timer is
 * not replaced, and a timer that is set again stays unchanged, which preserves the phase of a repeated timer. Only a
 * new cron schedule drops the overdue firing.
 */
export const withTimerOfInit = (timers: TimerList, timer: Timer, wallMs: number): TimerList => {
  if (timers.some((other) => isSameSetting(other, timer)) || (timer.id === BUSY_ID && isBusy(timers))) return timers
  const isRescheduled = ({ cron }: Timer): boolean =>
    cron !== undefined && cron.schedule !== (timer.cron ?? cron).schedule
  return withTimer(timers, timer, (before) => before.atMs <= wallMs && !isRescheduled(before))
}

/** The most ids of one-shot timers that a process remembers for `init`. Only computed ids can reach this limit. */
const MAX_IDS_OF_INIT = 256

/** Adds ids to those of the one-shot timers that `init` has set. Returns `undefined` instead of an empty list. */
export const withIdsOfInit = (
  known: ReadonlyArray<string> = [],
  added: ReadonlyArray<string>
): ReadonlyArray<string> | undefined =>
  known.length + added.length === 0 ? undefined : [...new Set([...known, ...added])].slice(-MAX_IDS_OF_INIT)

export const hasOneShotTimer = (timers: TimerList, id: string): boolean =>
  timers.some((timer) => timer.id === id && !isRepeated(timer))

export const withoutTimer = (timers: TimerList, id: string): TimerList =>
  timers.some((timer) => userTimerId(timer) === id) ? timers.filter((timer) => userTimerId(timer) !== id) : timers

/**
 * Removes a one-time timer, or advances a repeated timer. Returns `undefined` if the timer was cancelled or replaced
 * since it fired.
 */
export const consumeTimer = (
  timers: TimerList,
  firing: Timer,
  wallMs: number,
  nextRunMs: (timer: Timer, afterMs: number) => number = () => Infinity
): TimerList | undefined => {
  const matching = timers.filter((timer) => isSameFiring(timer, firing))
  const timer = matching.find(({ id }) => id.endsWith(FIRED_SUFFIX)) ?? matching[0]
  if (timer === undefined) return undefined
  const { atMs, everyMs } = timer
  const afterMs = Math.max(atMs, wallMs)
  const nextMs = everyMs === undefined ? nextRunMs(timer, afterMs) : nextFiringMs(atMs, everyMs, afterMs)
  return nextMs === Infinity
    ? timers.filter((other) => other !== timer)
    : timers.map((other) => other === timer ? { ...timer, atMs: nextMs } : other)
}

/** Gives each repeated timer from a claim the time of its next tick. */
export const withNextTicks = (timers: TimerList, wallMs: number): TimerList =>
  timers.map((timer) =>
    timer.everyMs === undefined ? timer : { ...timer, atMs: nextFiringMs(timer.atMs, timer.everyMs, wallMs) }
  )

/** Adds one message for each repeated timer that has had a tick since `sinceMs`, while no node ran its process. */
export const withMissedTicks = (
  timers: TimerList,
  sinceMs: number,
  wallMs: number,
  isSelected: (timer: Timer) => boolean = () => true
): TimerList => [
  ...timers,
  ...timers.filter(isSelected).flatMap((timer) => {
    if (timer.everyMs === undefined || hasOverdueTimer(timers, timer)) return []
    const tickMs = nextFiringMs(timer.atMs, timer.everyMs, sinceMs - 1)
    return tickMs <= wallMs ? [asOverdueTimer(timer, tickMs)] : []
  })
]

/**
 * The most consumed, cancelled or replaced timers that a process remembers, so that a merge with another instance
 * doesn't bring them back.
 */
const MAX_ENDED_TIMERS = 64

/** Returns a key that identifies a timer in all instances of a process, and a repeated timer across all its ticks. */
const keyOf = (timer: Timer): string =>
  scheduleOf(timer) !== undefined
    ? `${timer.cron!.sinceMs}/cron ${timer.id}`
    : `${timer.everyMs === undefined ? timer.atMs : `${timer.atMs % timer.everyMs}/${timer.everyMs}`} ${
      userTimerId(timer)
    }`

/** Extends a list of ended timers by the timers that a change has consumed, cancelled or replaced. */
export const withEndedTimers = (
  ended: ReadonlyArray<string>,
  before: TimerList,
  after: TimerList
): ReadonlyArray<string> => {
  const remainingKeys = new Set(after.map(keyOf))
  return [...new Set([...ended, ...before.map(keyOf)])].filter((key) => !remainingKeys.has(key)).slice(
    -MAX_ENDED_TIMERS
  )
}

/**
 * The timers of an instance, and the keys of the timers that the instance has consumed, cancelled or replaced
 * (`ended`).
 */
export interface InstanceTimers {
  readonly timers: TimerList
  readonly ended: ReadonlyArray<string>
}

/**
 * Merges the timers of two instances. A timer that either instance has consumed or cancelled stays removed, and a
 * repeated timer continues from its later tick. If two different timers have the same id, the timer in `mine` wins.
 */
export const mergedTimers = (mine: InstanceTimers, theirs: InstanceTimers): InstanceTimers => {
  const ended = new Set([...theirs.ended, ...mine.ended])
  const byId = new Map<string, Timer>()
  for (const timer of [...mine.timers, ...theirs.timers].filter((timer) => !ended.has(keyOf(timer)))) {
    const existing = byId.get(timer.id)
    if (existing === undefined || (keyOf(existing) === keyOf(timer) && existing.atMs < timer.atMs)) {
      byId.set(timer.id, timer)
    }
  }
  return { timers: [...byId.values()], ended: [...ended].slice(-MAX_ENDED_TIMERS) }
}

/**
 * Returns the timers of one instance that a merge has dropped, because the result lists them neither as set nor as
 * ended. A repeated timer that continues with another phase doesn't count as dropped.
 */
export const droppedByMerge = (result: InstanceTimers, timers: TimerList): TimerList =>
  withoutBusyMarks(withoutWakeTimer(timers)).filter((timer) =>
    !result.ended.includes(keyOf(timer)) && !result.timers.some((remaining) => isSameSetting(remaining, timer))
  )

/** Returns the time of the earliest timer, or `Infinity` for an empty list. */
export const earliestMs = (timers: TimerList): number => Math.min(...timers.map(({ atMs }) => atMs))

/**
 * Returns one entry for each id that the process has set, in the order of their times. A timer that has replaced an
 * overdue timer has the time of the overdue message, which is still to be handled.
 */
export const onePerId = (timers: TimerList): TimerList => {
  const userTimers = timers.filter(({ tag }) => tag !== "")
  const merged = Array.from(new Set(userTimers.map(userTimerId)), (id): Timer => {
    const timersWithId = userTimers.filter((timer) => userTimerId(timer) === id)
    const current = timersWithId.find((timer) => timer.id === id) ?? { ...timersWithId[0]!, id, cron: undefined }
    return { ...current, atMs: earliestMs(timersWithId) }
  })
  return merged.sort((a, b) => a.atMs - b.atMs)
}

export const wakeAt = (atMs: number): Timer => ({ id: WAKE_ID, atMs, everyMs: undefined, tag: "", payload: null })

export const withoutWakeTimer = (timers: TimerList): TimerList => withoutTimer(timers, WAKE_ID)

/** The claim is updated after each tick of a timer with at least this period. */
const LONG_PERIOD_MS = 30_000

export const hasShortPeriod = ({ everyMs = Infinity }: Timer): boolean => everyMs < LONG_PERIOD_MS

/** Whether two lists are the same, except that timers with short periods may be at other ticks of the same phase. */
export const differOnlyInShortTicks = (a: TimerList, b: TimerList): boolean =>
  a.length === b.length && a.every((timer, at) => {
    const other = b[at]!
    return isSameTimer(
      timer,
      hasShortPeriod(timer) && keyOf(timer) === keyOf(other) ? { ...other, atMs: timer.atMs } : other
    )
  })

/** Compares lists by their ids, times and messages. */
export const areSameTimers = (a: TimerList, b: TimerList): boolean =>
  a === b || (a.length === b.length && a.every((timer, at) => isSameTimer(timer, b[at]!)))

const isSameTimer = (a: Timer, b: Timer): boolean =>
  a === b || (a.id === b.id && a.atMs === b.atMs && isSameSetting(a, b))
