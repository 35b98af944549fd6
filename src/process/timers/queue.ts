/** The alarms for the timers of this node's processes. An alarm rings once, and its process then sets the next one. */
import { Clock, Effect, type Scope } from "effect"
import { afterInScope, type Alarm, Alarms } from "../../util/alarms.ts"
import { isTestClock, wallMs } from "../../util/clocks.ts"
import { type Pacer, unpaced } from "../../util/pacer.ts"
import type { LocalProcess } from "../localProcess.ts"
import { MAX_SKEW_MS, whySkipping } from "./cron.ts"

interface Armed extends Alarm {
  readonly process: LocalProcess
  readonly id: string
  /** The time of the timer. The alarm rings later if the process could not take the message then. */
  readonly dueMs: number
}

/** Delay before a timer is tried again if its process can't take the message. */
const RETRY_MS = 100

/** The processes that have had a timer ahead of its schedule. Computing that for all processes would slow each inspection. */
const suspects = new WeakSet<LocalProcess>()

/** Describes a timer of the process that waits because a clock was set back. */
export const skippingTimerOf = (process: LocalProcess): string | undefined =>
  suspects.has(process) ? whySkipping(process.sworm, process.name, process.image.timers, process.wallMs()) : undefined

export const checkTimers = (process: LocalProcess): void => {
  suspects.add(process)
  const text = skippingTimerOf(process)
  if (text === undefined) suspects.delete(process)
  else process.warn(text, "timer ahead")
}

export class TimerQueue {
  readonly #alarms: Alarms
  readonly #nowMs: () => number
  /** A process stays a key while it serves, since deleting and adding one key for each timer is slow in a large `Map`. */
  readonly #of = new Map<LocalProcess, Map<string, Armed> | undefined>()
  readonly #pacer: Pacer

  constructor(alarms: Alarms, nowMs: () => number, pacer: Pacer = unpaced()) {
    this.#pacer = pacer
    this.#alarms = alarms
    this.#nowMs = nowMs
  }

  /** Replaces the alarms of a process. Without `times`, it cancels them. */
  replace(process: LocalProcess, times?: ReadonlyMap<string, number>): void {
    for (const armed of this.#of.get(process)?.values() ?? []) {
      // A postponed alarm belongs to an earlier time, even if a new timer happens to be due when that alarm rings.
      if (times?.get(armed.id) === armed.atMs && armed.dueMs === armed.atMs) continue
      this.#alarms.cancel(armed)
      this.#forget(armed)
    }
    if (times === undefined) this.#of.delete(process)
    for (const [id, atMs] of times ?? []) if (this.#of.get(process)?.has(id) !== true) this.#set(process, id, atMs)
  }

  /** Called when the wall clock has been set back. */
  checkAll(): void {
    for (const process of this.#of.keys()) this.#pacer.background.add({ run: () => checkTimers(process) })
  }

  #set(process: LocalProcess, id: string, atMs: number, dueMs = atMs): void {
    const armed: Armed = { process, id, dueMs, atMs, isCancelled: false, ring: this.#ring }
    this.#of.set(process, (this.#of.get(process) ?? new Map()).set(id, armed))
    this.#alarms.set(armed)
  }

  readonly #ring = (armed: Armed): void => {
    const { background } = this.#pacer
    if (!this.#pacer.mustQueue(background)) return this.#fire(armed)
    background.add({ run: () => this.#of.get(armed.process)?.get(armed.id) === armed && this.#fire(armed) })
  }

  #fire(armed: Armed): void {
    const { dueMs, id, process } = armed
    if (!process.timetable.takesTimer()) return this.#set(process, id, this.#nowMs() + RETRY_MS, dueMs)
    // A timer must not overtake an earlier one that has had to wait, so all return to their times.
    const all = [...this.#of.get(process)?.values() ?? []]
    if (all.some((other) => other.atMs !== other.dueMs && other.dueMs < dueMs)) {
      this.#forget(armed)
      return this.replace(process, new Map(all.map((other) => [other.id, other.dueMs])))
    }
    this.#forget(armed)
    process.timetable.fire(id)
  }

  #forget({ id, process }: Armed): void {
    const alarms = this.#of.get(process)
    alarms?.delete(id)
    if (alarms?.size !== 0) return
    if (process.isServing) this.#of.set(process, undefined)
    else this.#of.delete(process)
  }
}

export const make = Effect.fnUntraced(function* (pacer?: Pacer): Effect.fn.Return<TimerQueue, never, Scope.Scope> {
  const clock = yield* Clock.Clock
  const read = wallMs(clock)
  let lastMs = read()
  // The alarms read the clock regularly, since it may be set.
  const nowMs = (): number => {
    const beforeMs = lastMs
    if ((lastMs = read()) < beforeMs - MAX_SKEW_MS) queue.checkAll()
    return lastMs
  }
  const alarms = new Alarms(nowMs, yield* afterInScope, isTestClock(clock) ? Infinity : undefined)
  const queue: TimerQueue = new TimerQueue(alarms, nowMs, pacer)
  return queue
})
