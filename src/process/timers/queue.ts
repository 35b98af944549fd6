/** Fires the timers of this node's processes. Claims store the timers, so that they survive moves and restarts. */
import { Clock, Effect, Equal, type Scope } from "effect"
import type { Timer } from "../../protocol/rules/claims.ts"
import { nextAt } from "../../protocol/rules/claimExtras.ts"
import { afterInScope, type Alarm, Alarms } from "../../util/alarms.ts"
import { isTestClock, wallMs } from "../../util/clocks.ts"
import type { LocalProcess } from "../localProcess.ts"
import { type Pacer, unpaced } from "../../util/pacer.ts"

interface Armed extends Alarm {
  readonly process: LocalProcess
  readonly timer: Timer
}

/** Delay before a one-shot timer is tried again if its process can't take the message. */
const RETRY_MS = 100

/** Compares timers by value: a claim that is decoded again has new objects for the same timers. */
const isSame = (a: Timer, b: Timer): boolean =>
  a === b || (a.atMs === b.atMs && a.everyMs === b.everyMs && a.tag === b.tag && Equal.equals(a.payload, b.payload))

export class TimerQueue {
  readonly #alarms: Alarms
  readonly #nowMs: () => number
  readonly #of = new Map<LocalProcess, Map<string, Armed>>()
  readonly #pacer: Pacer

  constructor(alarms: Alarms, nowMs: () => number, pacer: Pacer = unpaced()) {
    this.#pacer = pacer
    this.#alarms = alarms
    this.#nowMs = nowMs
  }

  set(process: LocalProcess, timer: Timer): void {
    let timers = this.#of.get(process)
    if (timers === undefined) this.#of.set(process, timers = new Map())
    const before = timers.get(timer.id)
    if (before !== undefined && isSame(before.timer, timer)) return
    if (before !== undefined) this.#alarms.cancel(before)
    const atMs = timer.everyMs === undefined ? timer.atMs : nextAt(timer.atMs, timer.everyMs, this.#nowMs())
    const armed: Armed = { process, timer, atMs, isCancelled: false, ring: this.#ring }
    timers.set(timer.id, armed)
    this.#alarms.set(armed)
  }

  /** Arms these timers of a process, and disarms its others. */
  replace(process: LocalProcess, timers: ReadonlyArray<Timer>): void {
    for (const id of [...this.#of.get(process)?.keys() ?? []]) {
      if (!timers.some((timer) => timer.id === id)) this.clear(process, id)
    }
    for (const timer of timers) this.set(process, timer)
  }

  /** Disarms one timer of a process, or all without `id`. */
  clear(process: LocalProcess, id?: string): void {
    for (const [key, armed] of this.#of.get(process) ?? []) {
      if (id !== undefined && key !== id) continue
      this.#alarms.cancel(armed)
      this.#forget(process, key)
    }
  }

  readonly #ring = (armed: Armed, now: number): void => {
    const { background } = this.#pacer
    if (!this.#pacer.holdsBack(background)) return this.#fire(armed, now)
    const isArmed = (): boolean => this.#of.get(armed.process)?.get(armed.timer.id) === armed
    background.add({ run: () => isArmed() && this.#fire(armed, this.#nowMs()) })
  }

  #fire(armed: Armed, now: number): void {
    const { process, timer } = armed
    const isTaken = process.timetable.takesTimer()
    if (timer.everyMs !== undefined) armed.atMs = nextAt(timer.atMs, timer.everyMs, now)
    else if (!isTaken) armed.atMs = now + RETRY_MS
    else this.#forget(process, timer.id)
    if (timer.everyMs !== undefined || !isTaken) this.#alarms.set(armed)
    if (isTaken) process.timetable.fire(timer)
  }

  #forget(process: LocalProcess, id: string): void {
    const timers = this.#of.get(process)
    timers?.delete(id)
    if (timers?.size === 0) this.#of.delete(process)
  }
}

export const make = Effect.fnUntraced(function* (pacer?: Pacer): Effect.fn.Return<TimerQueue, never, Scope.Scope> {
  const nowMs = wallMs(yield* Clock.Clock)
  return new TimerQueue(
    new Alarms(nowMs, yield* afterInScope, isTestClock(yield* Clock.Clock) ? Infinity : undefined),
    nowMs,
    pacer
  )
})
