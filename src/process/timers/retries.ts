/**
 * The retry delays of timers whose messages were not handled. The delays are not stored. A timer stays due until it is
 * consumed, which keeps its process in memory, and the next node retries the timer immediately, since that node may run
 * a fixed program.
 */
import type { Timer } from "../../protocol/rules/claims.ts"
import { isRepeated, isSameMessage, isSameSetting, userTimerId } from "../../protocol/rules/timers.ts"
import { nextRunMs } from "./cron.ts"

/**
 * How often a timer whose turn fails is tried before it is reported. The pauses double from `FIRST_RETRY_MS`, to a
 * minute in all.
 */
export const FAST_RETRY_COUNT = 7
export const FIRST_RETRY_MS = 1000
/** After the fast retries, the delay between the attempts of a one-off timer doubles from a minute to a day. */
const MINUTE_MS = 60_000
const DAY_MS = 86_400_000
/** The first retry delay for a timer whose turn has to wait, for example for the store or for room in the outbox. */
const MIN_PAUSE_MS = 100
/** The longest retry delay for a timer whose turn has to wait. */
const MAX_PAUSE_MS = 10_000

interface TimerAttempts {
  timer: Timer
  failures: number
  /**
   * The number of failures of the timer's current tick, and the time at which the next tick replaces it. Only a cron
   * timer has a next tick here.
   */
  run?: { failures: number; readonly untilMs: number }
  postponements: number
  isUnreadable?: true
  /** The timer that may fire once without the unknown fields of its message. */
  cleared?: Timer | undefined
  /** The time before which the timer is not retried, in ms since 1970. */
  untilMs: number
}

/**
 * The failed attempts of each process's timers. They aren't a field of the process, since few processes have failing
 * timers.
 */
const attemptsByProcess = new WeakMap<object, Array<TimerAttempts>>()

/**
 * Whether recorded attempts belong to a timer. One-off timers are matched by id, since `init` sets them again after
 * each crash, with a later time. A timer whose message can't be decoded is matched exactly, so that it doesn't delay
 * the timer that has replaced it.
 */
const attemptsBelongToTimer = ({ isUnreadable, timer: triedTimer }: TimerAttempts, timer: Timer): boolean => {
  if (isUnreadable) return isSameSetting(triedTimer, timer)
  return isRepeated(triedTimer) || isRepeated(timer)
    ? isSameMessage(triedTimer, timer)
    : userTimerId(triedTimer) === userTimerId(timer)
}

const findAttempts = (process: object, timer: Timer): TimerAttempts | undefined =>
  attemptsByProcess.get(process)?.find((timerAttempts) => attemptsBelongToTimer(timerAttempts, timer))

const findOrCreateAttempts = (process: object, timer: Timer): TimerAttempts => {
  const existing = findAttempts(process, timer)
  if (existing !== undefined) return existing
  const created = { timer, failures: 0, postponements: 0, untilMs: 0 }
  attemptsByProcess.set(process, [...attemptsByProcess.get(process) ?? [], created])
  return created
}

/** Returns the time at which a timer may fire: its due time, or the end of its pause. */
export const dueMs = (process: object, timer: Timer): number =>
  Math.max(timer.atMs, findAttempts(process, timer)?.untilMs ?? 0)

/** Pauses a timer whose message was not handled. The pause doubles each time. */
export const pause = (process: object, timer: Timer, wallMs: number): void => {
  const timerAttempts = findOrCreateAttempts(process, timer)
  const pauseMs = Math.min(MAX_PAUSE_MS, MIN_PAUSE_MS * 2 ** timerAttempts.postponements++)
  timerAttempts.untilMs = Math.max(timerAttempts.untilMs, Math.min(wallMs + pauseMs, nextRunMs(timer, wallMs)))
}

/**
 * Pauses a timer whose message can't be decoded, until its process is moved, reset or restarted by an operator. A
 * repeated timer pauses only until its next tick.
 */
export const suspend = (process: object, timer: Timer, wallMs: number): void =>
  void Object.assign(findOrCreateAttempts(process, timer), {
    timer,
    isUnreadable: true,
    untilMs: wallMs + (timer.everyMs ?? Infinity)
  })

/** Ends the pause of a timer whose message may be handled without its unknown fields. */
export const clear = (process: object, timer: Timer): void =>
  void Object.assign(findOrCreateAttempts(process, timer), { cleared: timer, untilMs: 0 })

/** Whether `clear` has been called for this timer since it last fired. */
export const takeClearance = (process: object, timer: Timer): boolean => {
  const timerAttempts = findAttempts(process, timer)
  if (timerAttempts?.cleared === undefined) return false
  const isCleared = isSameMessage(timerAttempts.cleared, timer)
  timerAttempts.cleared = undefined
  return isCleared
}

/** A timer that needs an operator. */
export interface StuckTimer {
  readonly id: string
  /**
   * Whether the timer's turn has failed too often. Otherwise the timer is stuck because its message can't be decoded.
   */
  readonly hasFailed: boolean
}

const NO_STUCK_TIMERS: ReadonlyArray<StuckTimer> = []

/** Whether a timer of the process has failed, or is paused. */
export const hasAttempts = (process: object): boolean => (attemptsByProcess.get(process)?.length ?? 0) > 0

/** Returns the timers of a process that need an operator. */
export const stuckTimersOf = (process: object): ReadonlyArray<StuckTimer> =>
  attemptsByProcess.get(process)?.flatMap(({ failures, isUnreadable, timer }) => {
    const hasFailed = failures >= FAST_RETRY_COUNT
    return hasFailed || isUnreadable ? [{ id: userTimerId(timer), hasFailed }] : []
  }) ?? NO_STUCK_TIMERS

/** Counts a failed turn, and pauses its timer. */
export const countFailure = (process: object, timer: Timer, wallMs: number): Readonly<TimerAttempts> => {
  const timerAttempts = findOrCreateAttempts(process, timer)
  timerAttempts.failures++
  timerAttempts.postponements = 0
  if (timerAttempts.run === undefined || wallMs >= timerAttempts.run.untilMs) {
    timerAttempts.run = { failures: 0, untilMs: nextRunMs(timer, wallMs) }
  }
  const failures = ++timerAttempts.run.failures
  const slowPauseMs = Math.min(MINUTE_MS * 2 ** (failures - FAST_RETRY_COUNT), DAY_MS)
  timerAttempts.untilMs = wallMs +
    (failures < FAST_RETRY_COUNT ? FIRST_RETRY_MS * 2 ** (failures - 1) : timer.everyMs ?? slowPauseMs)
  timerAttempts.untilMs = Math.min(timerAttempts.untilMs, nextRunMs(timer, wallMs))
  return timerAttempts
}

/**
 * Forgets the failed attempts of a timer, unless `listedTimers` has an overdue tick to which they also apply. Returns
 * whether they were forgotten.
 */
export const forget = (process: object, timer: Timer, listedTimers: ReadonlyArray<Timer> = []): boolean => {
  const existing = findAttempts(process, timer)
  if (
    existing === undefined ||
    listedTimers.some((other) => other.id !== userTimerId(other) && attemptsBelongToTimer(existing, other))
  ) {
    return false
  }
  attemptsByProcess.set(process, attemptsByProcess.get(process)!.filter((timerAttempts) => timerAttempts !== existing))
  return true
}

/** Ends the retry delays of all timers of a process, and returns whether any timer had failed attempts. */
export const forgetAll = (process: object): boolean => attemptsByProcess.delete(process)

/** Forgets the attempts of timers that are consumed or cancelled. */
export const pruneAttemptsOf = (process: object, timers: ReadonlyArray<Timer>): void => {
  const remaining = attemptsByProcess.get(process)?.filter((timerAttempts) =>
    timers.some((timer) => attemptsBelongToTimer(timerAttempts, timer))
  )
  if (remaining === undefined) return
  if (remaining.length === 0) attemptsByProcess.delete(process)
  else attemptsByProcess.set(process, remaining)
}
