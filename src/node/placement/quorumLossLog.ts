/** Logs when a sworm loses its quorum, and when it continues without the side that may have run it meanwhile. */
import { nodeOf, type SectionId } from "../../protocol/rules/ids.ts"
import {
  describeEndedMajority,
  describeLostQuorum,
  LOST_QUORUM_ADVICE,
  type LostQuorum
} from "../../protocol/rules/lostQuorum.ts"
import type { Electorate } from "./electorate.ts"

interface LossLogParts {
  /** Id of this node. */
  readonly self: string
  readonly warn: (text: string, kind: string) => void
  readonly electorateOf: (sworm: string) => Electorate | undefined
}

interface LoggedLoss {
  readonly text: string
  /** The voters that have been unreachable at any time during the loss. */
  readonly missing: ReadonlySet<SectionId>
}

export class QuorumLossLog {
  readonly #parts: LossLogParts
  readonly #logged = new Map<string, LoggedLoss>()

  constructor(parts: LossLogParts) {
    this.#parts = parts
  }

  /** Logs each of the current losses once, and again if other members become unreachable. */
  update(losses: ReadonlyArray<LostQuorum>): void {
    const { electorateOf, self, warn } = this.#parts
    for (const [sworm, { missing }] of this.#logged) {
      if (losses.some((loss) => loss.sworm === sworm)) continue
      this.#logged.delete(sworm)
      const electorate = electorateOf(sworm)
      if (electorate === undefined || missing.values().some((voter) => electorate.fateOf(voter) === "mayRun")) continue
      // No other node can report this loss, since the nodes that knew of those changes have ended.
      warn(describeEndedMajority(sworm, [...missing].map(nodeOf).sort()), `ended majority ${sworm}`)
    }
    for (const loss of losses) {
      const { kind, sworm, unreachableIds } = loss
      const before = this.#logged.get(sworm)
      const text = `${describeLostQuorum(loss, self)}. What to do: ${LOST_QUORUM_ADVICE[kind]}`
      if (before?.text !== text) warn(text, `quorum ${sworm}`)
      const voters = electorateOf(sworm)?.counted().filter((voter) => unreachableIds.includes(nodeOf(voter))) ?? []
      this.#logged.set(sworm, { text, missing: new Set([...before?.missing ?? [], ...voters]) })
    }
  }
}
