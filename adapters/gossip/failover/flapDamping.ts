/**
 * Flap damping: each time that a node is declared dead and returns, all others take over its names and hand them back.
 * A node to which this happens repeatedly announces itself as not synced until it has been stable for a while: like a
 * joining node, it runs no processes and registers no names. All members agree on it, since the node announces it
 * itself (H19).
 */
import { Effect } from "effect"
import { warn } from "../../../src/util/log.ts"
import type { Members } from "../../../src/membership/backend.ts"

const DEATHS = 3
const WITHIN_MS = 60_000
const QUIET_MS = 30_000
const LOOK_MS = 1000

export class FlapDamping {
  readonly #members: () => Members
  readonly #nowMs: () => number
  readonly #fork: (effect: Effect.Effect<unknown>) => void
  readonly #isNeeded: () => boolean
  #deaths: Array<number> = []
  #isActive = true

  /** `isNeeded`: whether a sworm would lose its quorum without this node. */
  constructor(
    members: () => Members,
    nowMs: () => number,
    fork: (effect: Effect.Effect<unknown>) => void,
    isNeeded: () => boolean
  ) {
    this.#members = members
    this.#nowMs = nowMs
    this.#fork = fork
    this.#isNeeded = isNeeded
  }

  /** This node was declared dead by others. */
  died(): void {
    const now = this.#nowMs()
    this.#deaths = [...this.#deaths.filter((atMs) => now - atMs < WITHIN_MS), now]
    if (this.#deaths.length < DEATHS || !this.#isActive) return
    if (!this.#members().self().synced || !this.#isSpare()) return
    this.#isActive = false
    this.#fork(Effect.gen({ self: this }, function* () {
      yield* warn(
        `Others declared this node dead ${DEATHS} times within a minute: it runs no processes until it has been stable for ` +
          `${QUIET_MS / 1000} seconds. Look for long computations, and for a network that stalls`
      )
      this.#members().announce({ synced: false })
      do yield* Effect.sleep(LOOK_MS)
      while (this.#nowMs() - this.#deaths.at(-1)! < QUIET_MS && !this.#areTooManyOut())
      this.#isActive = true
      this.#members().announce({ synced: true })
    }))
  }

  /** Whether the remaining nodes can run the processes. */
  #isSpare(): boolean {
    const self = this.#members().self().id
    return this.#members().view().active.filter(({ id }) => id !== self).length >= 2 && !this.#isNeeded()
  }

  /** Whether a node on which this one has counted has stepped back, too, or is lost. A node that sees no other may be cut off. */
  #areTooManyOut(): boolean {
    const self = this.#members().self().id
    const others = this.#members().view().present.filter(({ id }) => id !== self)
    return others.some(({ synced }) => !synced) ? !this.#isSpare() : others.length > 0 && this.#isNeeded()
  }
}
