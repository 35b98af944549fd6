/**
 * Implements flap damping. Each time that a node is declared dead and returns, the other nodes take over its processes
 * and then hand them back (failure history H19 in protocol.md). If this happens repeatedly, the node announces itself
 * as not synced until it has been stable for a while. Like a joining node, it then runs no processes and registers no
 * names. All members agree on this state, because the node announces it itself.
 */
import { Effect } from "effect"
import { warn } from "../../../src/util/log.ts"
import type { Members } from "../../../src/membership/backend.ts"

const FLAP_DEATH_COUNT = 3
const DEATH_WINDOW_MS = 60_000
const STABLE_PERIOD_MS = 30_000
const CHECK_INTERVAL_MS = 1000

export class FlapDamping {
  readonly #members: () => Members
  readonly #nowMs: () => number
  readonly #fork: (effect: Effect.Effect<unknown>) => void
  readonly #isNeededForQuorum: () => boolean
  #deathTimesMs: Array<number> = []
  #acceptsProcesses = true

  constructor(
    members: () => Members,
    nowMs: () => number,
    fork: (effect: Effect.Effect<unknown>) => void,
    isNeededForQuorum: () => boolean
  ) {
    this.#members = members
    this.#nowMs = nowMs
    this.#fork = fork
    this.#isNeededForQuorum = isNeededForQuorum
  }

  /**
   * Records that other members have declared this node dead, and takes this node out of service for a while if that has
   * happened too often.
   */
  recordDeath(): void {
    const now = this.#nowMs()
    this.#deathTimesMs = [...this.#deathTimesMs.filter((atMs) => now - atMs < DEATH_WINDOW_MS), now]
    if (this.#deathTimesMs.length < FLAP_DEATH_COUNT || !this.#acceptsProcesses) return
    if (!this.#members().self().synced || !this.#canOthersTakeOver()) return
    this.#acceptsProcesses = false
    this.#fork(Effect.gen({ self: this }, function* () {
      yield* warn(
        `Others declared this node dead ${FLAP_DEATH_COUNT} times within a minute: it runs no processes until it has been stable for ` +
          `${STABLE_PERIOD_MS / 1000} seconds. Look for long computations, and for a network that stalls`
      )
      this.#members().announce({ synced: false })
      do yield* Effect.sleep(CHECK_INTERVAL_MS)
      while (this.#nowMs() - this.#deathTimesMs.at(-1)! < STABLE_PERIOD_MS && !this.#areTooFewNodesActive())
      this.#acceptsProcesses = true
      this.#members().announce({ synced: true })
    }))
  }

  /** Whether enough other nodes remain to run this node's processes if this node stops running them. */
  #canOthersTakeOver(): boolean {
    const self = this.#members().self().id
    return this.#members().view().active.filter(({ id }) => id !== self).length >= 2 && !this.#isNeededForQuorum()
  }

  /**
   * Whether this node, which is out of service because it was flapping, must return to service early. This is the case
   * if too few other nodes remain, because they are flapping too or have died. A node that sees no other member stays
   * out of service, because it may be cut off.
   */
  #areTooFewNodesActive(): boolean {
    const self = this.#members().self().id
    const others = this.#members().view().present.filter(({ id }) => id !== self)
    return others.some(({ synced }) => !synced)
      ? !this.#canOthersTakeOver()
      : others.length > 0 && this.#isNeededForQuorum()
  }
}
