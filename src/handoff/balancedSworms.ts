/**
 * Remembers the sworms whose processes are all where their placement wants them. A round of rebalancing skips these
 * sworms, because a round takes seconds for a million processes, and most changes of a cluster leave the hosts of a
 * sworm as they are.
 */
import type { Hosted } from "../model/hosted/hosted.ts"
import type { Core } from "../node/core.ts"

export class BalancedSworms {
  readonly #core: Core
  /** For each balanced sworm, everything besides names that its placement depends on. */
  readonly #placementInputs = new Map<string, string>()

  constructor(core: Core) {
    this.#core = core
  }

  /**
   * Begins a round, and returns the sworms that it may skip. All other sworms count as balanced until a misplaced
   * process is found or their hosts change. Their inputs are recorded now, so that a change during the round is
   * noticed, too.
   */
  beginRound(): ReadonlySet<string> {
    this.dropChanged()
    const balanced = new Set(this.#placementInputs.keys())
    for (const hosted of this.#core.parts.processes.sworms()) {
      this.#placementInputs.set(hosted.id, this.#inputsOf(hosted))
    }
    return balanced
  }

  delete(sworm: string): void {
    this.#placementInputs.delete(sworm)
  }

  clear(): void {
    this.#placementInputs.clear()
  }

  /** Drops the sworms whose hosts or quorum have changed. */
  dropChanged(): void {
    for (const [sworm, inputs] of this.#placementInputs) {
      const hosted = this.#core.parts.processes.hosted(sworm)
      if (hosted === undefined || this.#inputsOf(hosted) !== inputs) this.#placementInputs.delete(sworm)
    }
  }

  #inputsOf(hosted: Hosted): string {
    const { hosts, parts: { directory }, quorum } = this.#core
    const members = hosts.of(hosted.id).map(({ isCordoned, labels, section }) => [section, isCordoned, labels])
    return JSON.stringify([directory.generation(hosted.id), quorum.mayStart(hosted), members])
  }
}
