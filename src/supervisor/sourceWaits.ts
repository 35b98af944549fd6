/**
 * Tracks instances that are moving to this node, and have seen a serving instance with a higher epoch, but not yet the
 * registry entry (claim) of their source node (rule R6 in protocol.md). They wait up to `handoffTimeout` for that
 * entry, because the source may have handed the only copy of the state to them.
 */
import type { Core } from "../node/core.ts"
import type { Slot } from "../node/directory/nameEntries.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { later } from "../util/alarms.ts"

/** Limits how long an instance that is moving here waits for the registry entry of its source node. */
export class SourceWaits {
  readonly #core: Core
  readonly #onTimeout: (process: LocalProcess) => void
  readonly #waits = new WeakMap<LocalProcess, "running" | "over">()

  constructor(core: Core, onTimeout: (process: LocalProcess) => void) {
    this.#core = core
    this.#onTimeout = onTimeout
  }

  /**
   * Returns whether an instance should keep waiting for the registry entry of its source node. The first call starts
   * the timeout.
   */
  awaits(process: LocalProcess): boolean {
    const { authority, fork, nowMs, options } = this.#core.parts
    // An instance doesn't wait on a strict backend, which delivers all registry entries in order, so a missing entry
    // was erased and will never arrive.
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
   * Whether an instance that is moving here has waited in vain for the registry entry of its source node. The instance
   * then closes even if the instance with the higher epoch has died, because it would block the failover.
   */
  isOverdue({ name, sworm, view }: Slot): boolean {
    const process = this.#core.parts.processes.get(sworm, name)
    return process?.status === "prepared" && this.#waits.get(process) === "over" &&
      !view.claims.some(({ section }) => section === process.arrival.handoffSourceSection)
  }
}
