/** The alarms for the timers of this node's processes. An alarm rings once, and its process then sets the next one. */
import { Clock, Effect, type Scope } from "effect"
import { type Pacer, unpaced } from "../../util/pacing/pacer.ts"
import { afterInScope, type Alarm, Alarms } from "../../util/time/alarms.ts"
import { isTestClock, wallMs } from "../../util/time/clocks.ts"
import type { LocalProcess } from "../localProcess.ts"
import { describeTimerAhead, MAX_SKEW_MS } from "./cron.ts"

interface TimerAlarm extends Alarm {
  readonly process: LocalProcess
  readonly id: string
  /**
   * The due time of the timer. The alarm rings later than this if the process could not take the message at that time.
   */
  readonly dueMs: number
}

/** Delay before a timer is tried again if its process can't take the message. */
const RETRY_MS = 100

/**
 * The processes that have had a timer that was due too late, because a clock was set back. Checking all processes for
 * that would slow down each inspection.
 */
const processesWithTimerAhead = new WeakSet<LocalProcess>()

export const hasTimerAhead = (process: LocalProcess): boolean => processesWithTimerAhead.has(process)

/** Describes a timer of the process that waits because a clock was set back. */
export const timerAheadOf = (process: LocalProcess): string | undefined =>
  hasTimerAhead(process)
    ? describeTimerAhead(process.sworm, process.name, process.image.timers, process.wallMs())
    : undefined

/** Warns if a timer of the process is ahead of its schedule, because a clock was set back. */
export const checkTimers = (process: LocalProcess): void => {
  processesWithTimerAhead.add(process)
  const text = timerAheadOf(process)
  if (text === undefined) return void processesWithTimerAhead.delete(process)
  process.owner.census?.note(process)
  process.warn(text, "timer ahead")
}

/** Holds one alarm for each timer of this node's processes, and fires the timers when they are due. */
export class TimerQueue {
  readonly #alarms: Alarms
  readonly #nowMs: () => number
  /**
   * The alarms of each process, by timer id. A process stays in the map while it serves, even without alarms, since
   * deleting and adding a key for each timer is slow in a large `Map`.
   */
  readonly #alarmsByProcess = new Map<LocalProcess, Map<string, TimerAlarm> | undefined>()
  readonly #pacer: Pacer

  constructor(alarms: Alarms, nowMs: () => number, pacer: Pacer = unpaced()) {
    this.#pacer = pacer
    this.#alarms = alarms
    this.#nowMs = nowMs
  }

  /** Replaces the alarms of a process. Without `times`, it cancels them. */
  replace(process: LocalProcess, times?: ReadonlyMap<string, number>): void {
    for (const alarm of this.#alarmsByProcess.get(process)?.values() ?? []) {
      // An alarm is reused only if its time is unchanged and it wasn't postponed. A postponed alarm belongs to an
      // earlier due time, even if a new timer happens to be due when that alarm rings.
      if (times?.get(alarm.id) === alarm.atMs && alarm.dueMs === alarm.atMs) continue
      this.#alarms.cancel(alarm)
      this.#removeAlarm(alarm)
    }
    if (times === undefined) this.#alarmsByProcess.delete(process)
    for (const [id, atMs] of times ?? []) {
      if (this.#alarmsByProcess.get(process)?.has(id) !== true) this.#setAlarm(process, id, atMs)
    }
  }

  /** Called when the wall clock has been set back. */
  checkAll(): void {
    for (const process of this.#alarmsByProcess.keys()) this.#pacer.background.add({ run: () => checkTimers(process) })
  }

  #setAlarm(process: LocalProcess, id: string, atMs: number, dueMs = atMs): void {
    const alarm: TimerAlarm = { process, id, dueMs, atMs, isCancelled: false, ring: this.#onAlarm }
    this.#alarmsByProcess.set(process, (this.#alarmsByProcess.get(process) ?? new Map()).set(id, alarm))
    this.#alarms.set(alarm)
  }

  readonly #onAlarm = (alarm: TimerAlarm): void => {
    const { background } = this.#pacer
    if (!this.#pacer.mustQueue(background)) return this.#fire(alarm)
    background.add({
      run: () => this.#alarmsByProcess.get(alarm.process)?.get(alarm.id) === alarm && this.#fire(alarm)
    })
  }

  #fire(alarm: TimerAlarm): void {
    const { dueMs, id, process } = alarm
    if (!process.timerScheduler.mayFireTimer()) return this.#setAlarm(process, id, this.#nowMs() + RETRY_MS, dueMs)
    // A timer must not overtake an earlier timer that was postponed, so all alarms are reset to their due times.
    const processAlarms = [...this.#alarmsByProcess.get(process)?.values() ?? []]
    if (processAlarms.some((other) => other.atMs !== other.dueMs && other.dueMs < dueMs)) {
      this.#removeAlarm(alarm)
      return this.replace(process, new Map(processAlarms.map((other) => [other.id, other.dueMs])))
    }
    this.#removeAlarm(alarm)
    process.timerScheduler.fire(id)
  }

  #removeAlarm({ id, process }: TimerAlarm): void {
    const alarms = this.#alarmsByProcess.get(process)
    alarms?.delete(id)
    if (alarms?.size !== 0) return
    if (process.isServing) this.#alarmsByProcess.set(process, undefined)
    else this.#alarmsByProcess.delete(process)
  }
}

/** Creates the node's timer queue, whose alarms end with the scope. */
export const make = Effect.fnUntraced(function* (pacer?: Pacer): Effect.fn.Return<TimerQueue, never, Scope.Scope> {
  const clock = yield* Clock.Clock
  const readWallClock = wallMs(clock)
  let lastMs = readWallClock()
  // Each read of the clock also checks whether the clock has been set back, in which case all timers are checked.
  const nowMs = (): number => {
    const beforeMs = lastMs
    if ((lastMs = readWallClock()) < beforeMs - MAX_SKEW_MS) queue.checkAll()
    return lastMs
  }
  const alarms = new Alarms(nowMs, yield* afterInScope, isTestClock(clock) ? Infinity : undefined)
  const queue: TimerQueue = new TimerQueue(alarms, nowMs, pacer)
  return queue
})
