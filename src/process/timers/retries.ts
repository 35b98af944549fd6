/** Pauses of timers whose messages were not handled: a timer stays due until it is consumed. */
import type { Timer } from "../../protocol/rules/claims.ts"
import { ownId } from "../../protocol/rules/timers.ts"

/** How often a timer whose handler dies is tried again. The pauses double from `FIRST_RETRY_MS`, to a minute in all. */
export const MAX_RETRIES = 6
const FIRST_RETRY_MS = 1000
/** Pauses of a timer whose turn was refused or undone. */
const MIN_PAUSE_MS = 100
const MAX_PAUSE_MS = 10_000

interface TimerAttempts {
  readonly timer: Timer
  deaths: number
  refusals: number
  /** In ms since 1970. */
  untilMs: number
}

/** By process. A map outside the processes, since few have any. */
const attempts = new WeakMap<object, Array<TimerAttempts>>()

/** Attempts count by id: `init` sets a timer anew after each crash, with a later time. */
const isSame = (a: Timer, b: Timer): boolean => ownId(a) === ownId(b)

const find = (process: object, timer: Timer): TimerAttempts | undefined =>
  attempts.get(process)?.find((one) => isSame(one.timer, timer))

const open = (process: object, timer: Timer): TimerAttempts => {
  const known = find(process, timer)
  if (known !== undefined) return known
  const first = { timer, deaths: 0, refusals: 0, untilMs: 0 }
  attempts.set(process, [...attempts.get(process) ?? [], first])
  return first
}

/** When a timer may fire: at its time, or after its pause. */
export const dueMs = (process: object, timer: Timer): number => Math.max(timer.atMs, find(process, timer)?.untilMs ?? 0)

export const pause = (process: object, timer: Timer, wallMs: number): void => {
  const one = open(process, timer)
  one.untilMs = Math.max(one.untilMs, wallMs + Math.min(MAX_PAUSE_MS, MIN_PAUSE_MS * 2 ** one.refusals++))
}

/** Pauses a timer until its process is moved, reset or restarted by hand, or a repeated one until its next tick. */
export const suspend = (process: object, timer: Timer, wallMs: number): void =>
  void (open(process, timer).untilMs = wallMs + (timer.everyMs ?? Infinity))

/** A single timer that doesn't fire until an operator acts. */
export interface KeptTimer {
  readonly id: string
  /** Whether its handler has died too often. Otherwise its message can't be read. */
  readonly hasCrashed: boolean
}

const NONE_KEPT: ReadonlyArray<KeptTimer> = []

export const keptTimersOf = (process: object): ReadonlyArray<KeptTimer> =>
  attempts.get(process)?.filter(({ untilMs }) => untilMs === Infinity)
    .map(({ deaths, timer }) => ({ id: ownId(timer), hasCrashed: deaths === MAX_RETRIES })) ?? NONE_KEPT

/** Counts a death of the timer's handler; returns whether the timer is tried again soon. */
export const countDeath = (process: object, timer: Timer, wallMs: number): boolean => {
  const one = open(process, timer)
  if (one.deaths === MAX_RETRIES) return false
  one.untilMs = wallMs + FIRST_RETRY_MS * 2 ** one.deaths++
  return true
}

/** Forgets the attempts of a timer; returns whether there were any. */
export const forget = (process: object, timer: Timer): boolean => {
  const known = find(process, timer)
  if (known !== undefined) attempts.set(process, attempts.get(process)!.filter((one) => one !== known))
  return known !== undefined
}

export const forgetAll = (process: object): boolean => attempts.delete(process)

/** Forgets the attempts of timers that are consumed or cancelled. */
export const keepAttemptsOf = (process: object, timers: ReadonlyArray<Timer>): void => {
  const left = attempts.get(process)?.filter((one) => timers.some((timer) => isSame(timer, one.timer)))
  if (left === undefined) return
  if (left.length === 0) attempts.delete(process)
  else attempts.set(process, left)
}
