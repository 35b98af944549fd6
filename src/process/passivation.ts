/**
 * Passivation: processes that are idle for `idleTimeout` release their resources. If a sworm has more than `maxResident`
 * resident processes on this node, the least recently used ones do so earlier.
 */
import { Effect, type Scope } from "effect"
import { Ticker } from "../util/ticking.ts"
import type { LocalProcess } from "./localProcess.ts"

const LOOK_EVERY_MS = 100

/** When processes with the same timeout were last used. Invariant: the least recently used process is first. */
type Used = Map<LocalProcess, number>

export class Residency {
  readonly #nowMs: () => number
  readonly #onPassive: (process: LocalProcess) => void
  /** Resident processes by sworm and timeout. */
  readonly #sworms = new Map<string, Map<number, Used>>()
  readonly #ticker = new Ticker()

  constructor(nowMs: () => number, onPassive: (process: LocalProcess) => void) {
    this.#nowMs = nowMs
    this.#onPassive = onPassive
  }

  /** Records that a process is used now. */
  used(process: LocalProcess): void {
    const timeout = process.options.idleTimeoutMs ?? Infinity
    let sworm = this.#sworms.get(process.sworm)
    if (sworm === undefined) this.#sworms.set(process.sworm, sworm = new Map())
    let used = sworm.get(timeout)
    if (used === undefined) sworm.set(timeout, used = new Map())
    const isNew = !used.delete(process)
    used.set(process, this.#nowMs())
    if (isNew) this.#ticker.wake()
  }

  forget(process: LocalProcess): void {
    const sworm = this.#sworms.get(process.sworm)
    const timeout = process.options.idleTimeoutMs ?? Infinity
    const used = sworm?.get(timeout)
    if (sworm === undefined || used?.delete(process) !== true || used.size > 0) return
    sworm.delete(timeout)
    if (sworm.size === 0) this.#sworms.delete(process.sworm)
  }

  /** Number of a sworm's resident processes. Processes without `idleTimeout` count only if the sworm has `maxResident`. */
  count(sworm: string): number {
    return [...this.#sworms.get(sworm)?.values() ?? []].reduce((sum, used) => sum + used.size, 0)
  }

  /** Time until the next process becomes passive unless it is used; `Infinity` if there is none. */
  get nextInMs(): number {
    let nextMs = Infinity
    for (const [sworm, timeouts] of this.#sworms) {
      if (this.#excess(sworm) > 0) return 0
      for (const [timeout, used] of timeouts) {
        const [oldestMs] = used.values()
        nextMs = Math.min(nextMs, oldestMs! + timeout)
      }
    }
    return nextMs - this.#nowMs()
  }

  drive(isAlone: () => boolean): Effect.Effect<void, never, Scope.Scope> {
    return this.#ticker.drive({
      everyMs: LOOK_EVERY_MS,
      tick: () => this.sweep(),
      isIdle: () => isAlone() && this.nextInMs > LOOK_EVERY_MS,
      restMs: () => this.nextInMs
    })
  }

  sweep(): void {
    const now = this.#nowMs()
    for (const [sworm, timeouts] of [...this.#sworms]) {
      for (const [timeout, used] of [...timeouts]) {
        const due: Array<LocalProcess> = []
        for (const [process, usedAtMs] of used) {
          if (now - usedAtMs < timeout) break
          due.push(process)
        }
        // Busy processes go to the end of the order, or each sweep would go through all of them.
        for (const process of due) if (!this.#passivate(process) && process.timetable.isBusy) this.used(process)
      }
      this.#shrink(sworm)
    }
  }

  /** Number of resident processes above the sworm's `maxResident`. */
  #excess(sworm: string): number {
    const [used] = this.#sworms.get(sworm)?.values() ?? []
    return this.count(sworm) - (used?.keys().next().value?.hosted.maxResident ?? Infinity)
  }

  #shrink(sworm: string): void {
    let excess = this.#excess(sworm)
    if (excess <= 0) return
    const oldest = [...this.#sworms.get(sworm)?.values() ?? []]
    const inOrder = oldest.flatMap((used) => [...used]).sort((a, b) => a[1] - b[1])
    for (const [process] of inOrder) if (excess > 0 && this.#passivate(process)) excess--
  }

  #passivate(process: LocalProcess): boolean {
    // A passive process is listed again after it has been frozen.
    if (!process.isIdle && process.status !== "passive") return false
    // The process is forgotten first, since its `stop` hook may wake it.
    this.forget(process)
    if (process.isIdle) process.lifecycle.sleep()
    this.#onPassive(process)
    return true
  }
}
