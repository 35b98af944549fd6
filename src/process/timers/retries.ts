/**
 * Pauses of timers whose messages were not handled. They are not stored: a timer stays due until it is consumed, which keeps its
 * process in memory, and the next node tries it at once, since its program may be corrected.
 */
import type { Timer } from "../../protocol/rules/claims.ts"
import { isRepeated, isSameMessage, isSameSetting, ownId } from "../../protocol/rules/timers.ts"
import { nextRunMs } from "./cron.ts"

/** How often a timer whose turn fails is tried before it is reported. The pauses double from `FIRST_RETRY_MS`, to a minute in all. */
export const QUICK_TRIES = 7
export const FIRST_RETRY_MS = 1000
/** The later pauses of a single timer double from a minute to a day. */
const MINUTE_MS = 60_000
const DAY_MS = 86_400_000
/** Pauses of a timer whose turn has to wait, for the store or for room. */
const MIN_PAUSE_MS = 100
const MAX_PAUSE_MS = 10_000

interface TimerAttempts {
  timer: Timer
  failures: number
  /** The failures of the current run, and when the next run replaces it. Only a cron timer has more than one run. */
  run?: { failures: number; readonly untilMs: number }
  refusals: number
  isUnreadable?: true
  /** In ms since 1970. */
  untilMs: number
}

/** By process. A map outside the processes, since few have any. */
const attempts = new WeakMap<object, Array<TimerAttempts>>()

/**
 * Attempts of single timers count by id: `init` sets them anew after each crash, with a later time. But the overdue message of an
 * earlier program must not hold up the timer that has replaced it.
 */
const areOf = ({ isUnreadable, timer: tried }: TimerAttempts, timer: Timer): boolean => {
  if (isUnreadable) return isSameSetting(tried, timer)
  return isRepeated(tried) || isRepeated(timer) ? isSameMessage(tried, timer) : ownId(tried) === ownId(timer)
}

const find = (process: object, timer: Timer): TimerAttempts | undefined =>
  attempts.get(process)?.find((one) => areOf(one, timer))

const open = (process: object, timer: Timer): TimerAttempts => {
  const known = find(process, timer)
  if (known !== undefined) return known
  const first = { timer, failures: 0, refusals: 0, untilMs: 0 }
  attempts.set(process, [...attempts.get(process) ?? [], first])
  return first
}

/** When a timer may fire: at its time, or after its pause. */
export const dueMs = (process: object, timer: Timer): number => Math.max(timer.atMs, find(process, timer)?.untilMs ?? 0)

export const pause = (process: object, timer: Timer, wallMs: number): void => {
  const one = open(process, timer)
  const pauseMs = Math.min(MAX_PAUSE_MS, MIN_PAUSE_MS * 2 ** one.refusals++)
  one.untilMs = Math.max(one.untilMs, Math.min(wallMs + pauseMs, nextRunMs(timer, wallMs)))
}

/** Pauses a timer until its process is moved, reset or restarted by hand, or a repeated one until its next tick. */
export const suspend = (process: object, timer: Timer, wallMs: number): void =>
  void Object.assign(open(process, timer), { timer, isUnreadable: true, untilMs: wallMs + (timer.everyMs ?? Infinity) })

/** A timer that needs an operator. */
export interface StuckTimer {
  readonly id: string
  /** Whether its turn has failed too often. Otherwise its message can't be read. */
  readonly hasFailed: boolean
}

const NO_STUCK_TIMERS: ReadonlyArray<StuckTimer> = []

export const stuckTimersOf = (process: object): ReadonlyArray<StuckTimer> =>
  attempts.get(process)?.flatMap(({ failures, isUnreadable, timer }) => {
    const hasFailed = failures >= QUICK_TRIES
    return hasFailed || isUnreadable ? [{ id: ownId(timer), hasFailed }] : []
  }) ?? NO_STUCK_TIMERS

/** Counts a failed turn, and pauses its timer. `persists`: whether a single timer goes on after its quick tries. */
export const countFailure = (
  process: object,
  timer: Timer,
  wallMs: number,
  persists: boolean
): Readonly<TimerAttempts> => {
  const one = open(process, timer)
  one.failures++
  one.refusals = 0
  if (one.run === undefined || wallMs >= one.run.untilMs) one.run = { failures: 0, untilMs: nextRunMs(timer, wallMs) }
  const failures = ++one.run.failures
  const slowMs = persists ? Math.min(MINUTE_MS * 2 ** (failures - QUICK_TRIES), DAY_MS) : Infinity
  one.untilMs = wallMs + (failures < QUICK_TRIES ? FIRST_RETRY_MS * 2 ** (failures - 1) : timer.everyMs ?? slowMs)
  one.untilMs = Math.min(one.untilMs, nextRunMs(timer, wallMs))
  return one
}

/** Forgets the attempts of a timer, unless an overdue message in `listed` shares them; returns whether it did. */
export const forget = (process: object, timer: Timer, listed: ReadonlyArray<Timer> = []): boolean => {
  const known = find(process, timer)
  if (known === undefined || listed.some((other) => other.id !== ownId(other) && areOf(known, other))) return false
  attempts.set(process, attempts.get(process)!.filter((one) => one !== known))
  return true
}

export const forgetAll = (process: object): boolean => attempts.delete(process)

/** Forgets the attempts of timers that are consumed or cancelled. */
export const pruneAttemptsOf = (process: object, timers: ReadonlyArray<Timer>): void => {
  const left = attempts.get(process)?.filter((one) => timers.some((timer) => areOf(one, timer)))
  if (left === undefined) return
  if (left.length === 0) attempts.delete(process)
  else attempts.set(process, left)
}
