/**
 * Prepared copies that know of a serving copy above them, but not the claim of their source (PROTOCOL R6). That claim gets
 * `handoffTimeout` to arrive, since the source may have released its only state to the prepared copy.
 */
import type { Core } from "../node/core.ts"
import type { Slot } from "../node/directory/nameEntries.ts"
import type { LocalProcess } from "../process/localProcess.ts"
import { later } from "../util/alarms.ts"

export class SourceWaits {
  readonly #core: Core
  readonly #onOver: (process: LocalProcess) => void
  readonly #waits = new WeakMap<LocalProcess, "running" | "over">()

  constructor(core: Core, onOver: (process: LocalProcess) => void) {
    this.#core = core
    this.#onOver = onOver
  }

  /** Begins the wait of a copy, once; returns whether it has time left. */
  awaits(process: LocalProcess): boolean {
    const { authority, fork, nowMs, options } = this.#core.parts
    // a strict store delivers all claims in order, so a missing one was erased
    if (authority !== undefined) return false
    if (this.#waits.has(process)) return this.#waits.get(process) === "running"
    const leftMs = process.arrival.preparedMs + options.handoffTimeoutMs - nowMs()
    if (leftMs < 1) return false
    this.#waits.set(process, "running")
    fork(later(leftMs, () => {
      this.#waits.set(process, "over")
      if (process.status === "prepared") this.#onOver(process)
    }))
    return true
  }

  /** Whether a copy has waited in vain. It closes even if the copy above it has died, since a failover would wait for it. */
  isOverdue({ name, sworm, view }: Slot): boolean {
    const process = this.#core.parts.processes.get(sworm, name)
    return process?.status === "prepared" && this.#waits.get(process) === "over" &&
      !view.claims.some(({ section }) => section === process.arrival.preparedFrom)
  }
}
