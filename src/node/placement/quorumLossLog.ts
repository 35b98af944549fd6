/** Logs when a sworm loses its quorum, and when it continues without the side that may have run it meanwhile. */
import type { Hosted } from "../../model/hosted/hostedSworm.ts"
import type { LocalProcesses } from "../../process/localProcesses.ts"
import { nodeOf } from "../../protocol/rules/ids.ts"
import {
  describeEndedMajority,
  describeLostQuorum,
  LOST_QUORUM_ADVICE,
  type LostQuorum
} from "../../protocol/rules/lostQuorum.ts"
import { isQuorumOf, NO_VOTERS, type Seats } from "../../protocol/rules/voterLists.ts"
import type { Electorate } from "./electorate.ts"

interface LossLogParts {
  /** Id of this node. */
  readonly self: string
  readonly warn: (text: string, kind: string) => void
  readonly processes: Pick<LocalProcesses, "hosted">
  readonly electorateOf: (hosted: Hosted) => Electorate | undefined
}

interface LoggedLoss {
  readonly text: string
  /** The seats when the loss began. */
  readonly seats: Seats
}

/** A sworm can lose changes with its hosts only if its states have replicas instead of a store. */
const hasReplicas = ({ types }: Hosted): boolean =>
  types.values().some(({ hasState, options }) => hasState && (options.snapshot?.replicas ?? 0) > 0)

export class QuorumLossLog {
  readonly #parts: LossLogParts
  readonly #logged = new Map<string, LoggedLoss>()

  constructor(parts: LossLogParts) {
    this.#parts = parts
  }

  /** Logs each of the current losses once, and again if other members become unreachable. */
  update(losses: ReadonlyArray<LostQuorum>): void {
    const { electorateOf, processes, self, warn } = this.#parts
    for (const [sworm, { seats }] of this.#logged) {
      if (losses.some((loss) => loss.sworm === sworm)) continue
      this.#logged.delete(sworm)
      const hosted = processes.hosted(sworm)
      if (hosted !== undefined && hasReplicas(hosted)) this.#warnOfEndedMajority(hosted, seats)
    }
    for (const loss of losses) {
      const { kind, sworm } = loss
      const before = this.#logged.get(sworm)
      const text = `${describeLostQuorum(loss, self)}. What to do: ${LOST_QUORUM_ADVICE[kind]}`
      if (before?.text !== text) warn(text, `quorum ${sworm}`)
      const seats = before?.seats ?? electorateOf(processes.hosted(sworm)!)?.list ?? NO_VOTERS
      this.#logged.set(sworm, { text, seats })
    }
  }

  /** No other node can report the changes of a side that has ended, since only that side knew of them. */
  #warnOfEndedMajority(hosted: Hosted, seats: Seats): void {
    const { id, placement: { survives } } = hosted
    const electorate = this.#parts.electorateOf(hosted)
    if (electorate === undefined || survives === undefined) return
    const ended = seats.voters.filter((voter) => electorate.fateOf(voter) !== "mayRun")
    if (!isQuorumOf(survives, seats, new Set(ended)) || !ended.some((voter) => seats.hosts.includes(voter))) return
    this.#parts.warn(describeEndedMajority(id, ended.map(nodeOf).sort()), `ended majority ${id}`)
  }
}
