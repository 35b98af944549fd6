/**
 * Tracks prepared instances that have seen a serving instance with a higher epoch, but not yet the claim of their
 * source (PROTOCOL R6). They wait up to `handoffTimeout` for that claim, because the source may have released the only
 * state to them.
 */
import type { Core } from "../node/core.ts"
import type { Slot } from "../node/directory/nameEntries.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { later } from "../util/alarms.ts"

export class SourceWaits {
  readonly #core: Core
  readonly #onTimeout: (process: LocalProcess) => void
  readonly #waits = new WeakMap<LocalProcess, "running" | "over">()

  constructor(core: Core, onTimeout: (process: LocalProcess) => void) {
    this.#core = core
    this.#onTimeout = onTimeout
  }

  /** Starts the wait of an instance on the first call, and returns whether the instance has time left. */
  awaits(process: LocalProcess): boolean {
    const { authority, fork, nowMs, options } = this.#core.parts
    // A strict store delivers all claims in order, so a missing claim was erased and will never arrive.
    if (authority !== undefined) return false
    if (this.#waits.has(process)) return this.#waits.get(process) === "running"
    const remainingMs = process.arrival.preparedMs + options.handoffTimeoutMs - nowMs()
    if (remainingMs < 1) return false
    this.#waits.set(process, "running")
    fork(later(remainingMs, () => {
      this.#waits.set(process, "over")
      if (process.status === "prepared") this.#onTimeout(process)
    }))
    return true
  }

  /**
   * Whether an instance has waited in vain. It then closes even if the instance with the higher epoch has died, because
   * it would block the failover.
   */
  isOverdue({ name, sworm, view }: Slot): boolean {
    const process = this.#core.parts.processes.get(sworm, name)
    return process?.status === "prepared" && this.#waits.get(process) === "over" &&
      !view.claims.some(({ section }) => section === process.arrival.preparedFrom)
  }
}
