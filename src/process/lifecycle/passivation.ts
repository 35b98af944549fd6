/**
 * Passivation: processes that are idle for `idleTimeout` release their resources. If a sworm has more than
 * `maxResident` resident processes on this node, the least recently used ones do so earlier.
 */
import { Effect, Iterable, type Scope } from "effect"
import { OrderedMap } from "../../protocol/table/orderedMap.ts"
import { Ticker } from "../../util/time/ticker.ts"
import type { LocalProcess } from "../localProcess.ts"

const SWEEP_EVERY_MS = 100
/**
 * One pass over a sworm stops checking the processes that are past their idle timeout once it has found this many still
 * busy. The next pass continues with the others.
 */
const MAX_STILL_BUSY = 256

/** Processes with the time of their last use. */
type LastUses = OrderedMap<LocalProcess, number>

const timeoutOf = (process: LocalProcess): number => process.options.idleTimeoutMs ?? Infinity

/**
 * Whether a process may be passivated. A process that is passive already qualifies too, since a failed move or a merge
 * puts it back into the lists of resident processes.
 */
const maySleep = (process: LocalProcess): boolean => process.isIdle || process.status === "passive"

/** The resident processes of one sworm. Invariant: each process is in exactly one list. */
class Residents {
  /**
   * The processes by their idle timeout. Invariant: no list is empty, and each begins with its least recently used
   * process.
   */
  readonly byTimeout = new Map<number, LastUses>()
  /** Processes that were busy at their timeout, for example with a slow handler. */
  readonly overdue: LastUses = new OrderedMap()
  /**
   * Processes that are past their idle timeout, but have an open stream. The periodic check skips them, since
   * `onLastReaderLeft` is called when the stream ends.
   */
  readonly streaming: LastUses = new OrderedMap()

  get size(): number {
    return [...this.byTimeout.values()].reduce((sum, { size }) => sum + size, this.overdue.size + this.streaming.size)
  }

  /** The number of processes above the sworm's `maxResident`. */
  get excess(): number {
    const [list = this.overdue.size > 0 ? this.overdue : this.streaming] = this.byTimeout.values()
    return this.size - (list.oldest?.[0].hosted.maxResident ?? Infinity)
  }

  /**
   * Whether the periodic idle check has to keep running, because a busy process may become idle at any moment without a
   * notification.
   */
  get needsSweeps(): boolean {
    const hasNoStream = ([process]: readonly [LocalProcess, number]): boolean => !process.code.hasReadStreams
    return this.overdue.size > 0 ||
      (this.excess > 0 && [...this.byTimeout.values()].some((list) => Iterable.some(list, hasNoStream)))
  }

  /**
   * Records a use of the process. Returns `true` if the periodic idle check has not been tracking the process until
   * now.
   */
  use(process: LocalProcess, nowMs: number): boolean {
    let list = this.byTimeout.get(timeoutOf(process))
    if (list === undefined) this.byTimeout.set(timeoutOf(process), list = new OrderedMap())
    if (!list.set(process, nowMs) || this.overdue.delete(process)) return false
    this.streaming.delete(process)
    return true
  }

  delete(process: LocalProcess): void {
    const list = this.byTimeout.get(timeoutOf(process))
    if (list?.delete(process) === true) {
      if (list.size === 0) this.byTimeout.delete(timeoutOf(process))
    } else if (!this.overdue.delete(process)) this.streaming.delete(process)
  }

  /** Returns up to `count` processes that may sleep, the least recently used first. */
  leastRecent(count: number): ReadonlyArray<LocalProcess> {
    const candidates: Array<readonly [LocalProcess, number]> = []
    for (const list of [this.overdue, ...this.byTimeout.values()]) {
      const limit = candidates.length + count
      for (const entry of list) if (maySleep(entry[0]) && candidates.push(entry) >= limit) break
    }
    return candidates.sort((a, b) => a[1] - b[1]).slice(0, count).map(([process]) => process)
  }
}

/** Tracks when this node's processes were last used, and passivates the idle processes. */
export class Passivation {
  readonly #nowMs: () => number
  readonly #onPassive: (process: LocalProcess) => void
  readonly #sworms = new Map<string, Residents>()
  readonly #ticker = new Ticker()

  constructor(nowMs: () => number, onPassive: (process: LocalProcess) => void) {
    this.#nowMs = nowMs
    this.#onPassive = onPassive
  }

  /** Records that a process is used now. */
  markUsed(process: LocalProcess): void {
    let residents = this.#sworms.get(process.sworm)
    if (residents === undefined) this.#sworms.set(process.sworm, residents = new Residents())
    if (residents.use(process, this.#nowMs())) this.#ticker.wake()
  }

  /** Resumes the periodic idle check for a process that an open stream may have kept from becoming passive. */
  onLastReaderLeft(process: LocalProcess): void {
    const residents = this.#sworms.get(process.sworm)
    if (residents === undefined) return
    const usedAtMs = residents.streaming.get(process)
    if (residents.streaming.delete(process)) residents.overdue.set(process, usedAtMs!)
    if (usedAtMs !== undefined || residents.excess > 0) this.#ticker.wake()
  }

  forget(process: LocalProcess): void {
    const residents = this.#sworms.get(process.sworm)
    residents?.delete(process)
    if (residents?.byTimeout.size === 0 && residents.size === 0) this.#sworms.delete(process.sworm)
  }

  /**
   * Number of a sworm's resident processes. Processes without `idleTimeout` count only if the sworm has `maxResident`.
   */
  count(sworm: string): number {
    return this.#sworms.get(sworm)?.size ?? 0
  }

  /** Time until the next process becomes passive unless it is used; `Infinity` if there is none. */
  get nextInMs(): number {
    let nextMs = Infinity
    for (const { byTimeout, needsSweeps } of this.#sworms.values()) {
      if (needsSweeps) return 0
      for (const [timeout, list] of byTimeout) nextMs = Math.min(nextMs, list.oldest![1] + timeout)
    }
    return nextMs - this.#nowMs()
  }

  drive(isAlone: () => boolean): Effect.Effect<void, never, Scope.Scope> {
    return this.#ticker.drive({
      everyMs: SWEEP_EVERY_MS,
      tick: () => this.sweep(),
      isIdle: () => isAlone() && this.nextInMs > SWEEP_EVERY_MS,
      restMs: () => this.nextInMs
    })
  }

  sweep(): void {
    const now = this.#nowMs()
    for (const residents of [...this.#sworms.values()]) {
      this.#passivateIdle(residents, residents.overdue, Infinity, MAX_STILL_BUSY)
      for (const [timeout, list] of [...residents.byTimeout]) {
        this.#passivateIdle(residents, list, now - timeout, Infinity)
      }
      const { excess } = residents
      if (excess > 0) { for (const process of residents.leastRecent(excess)) this.#passivate(process) }
    }
  }

  /**
   * Passivates the processes of a list that were last used by `untilMs`. Busy processes are moved to the end of a list,
   * so that they don't block the next sweep.
   */
  #passivateIdle(residents: Residents, list: LastUses, untilMs: number, maxBusy: number): void {
    // The number of iterations is limited to the initial size of the list, since a busy process may return to the end
    // of the list.
    for (let remaining = list.size, busyCount = 0; remaining > 0 && list.size > 0 && busyCount < maxBusy; remaining--) {
      const [process, usedAtMs] = list.oldest!
      if (usedAtMs > untilMs) return
      if (this.#passivate(process)) continue
      busyCount++
      if (process.timerScheduler.isBusy) this.markUsed(process)
      else {
        const targetList = process.code.hasReadStreams ? residents.streaming : residents.overdue
        if (list !== targetList) residents.delete(process)
        targetList.set(process, usedAtMs)
      }
    }
  }

  #passivate(process: LocalProcess): boolean {
    if (!maySleep(process)) return false
    // The process is removed from the lists first, since its `stop` hook may wake it and list it again.
    this.forget(process)
    if (process.isIdle) process.lifecycle.sleep()
    this.#onPassive(process)
    return true
  }
}
