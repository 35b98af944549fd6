/**
 * Remembers the sworms whose processes are all where their placement wants them. A round of rebalancing skips these
 * sworms, because a round takes seconds for a million processes, and most changes of a cluster leave the hosts of a
 * sworm as they are.
 */
import type { Hosted } from "../model/hosted/hostedSworm.ts"
import type { Core } from "../node/core.ts"

export class BalancedSworms {
  readonly #core: Core
  /** For each balanced sworm, the serialized inputs of its placement other than process names, such as its hosts. */
  readonly #placementInputs = new Map<string, string>()

  constructor(core: Core) {
    this.#core = core
  }

  /**
   * Begins a round of rebalancing, and returns the ids of the sworms that the round may skip. Every other sworm counts
   * as balanced until the round finds a misplaced process, or the sworm's hosts change. The placement inputs are
   * recorded now, so that a change of hosts during the round is noticed, too.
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

  /** Stops counting a sworm as balanced if its hosts or its quorum have changed. */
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
