/** With a quorum, no copy handles a message after a later one has. */
import { quorumOf } from "../nodes.ts"
import type { Oracle, Tick } from "../oracle.ts"
import type { Checker } from "./checker.ts"

/**
 * Whether the copy of `before` was lost together with a whole quorum. Epochs are kept in memory, so the remaining nodes
 * may not know its epoch, and a copy with a lower one is the later copy.
 */
const isQuorumLost = (oracle: Oracle, before: Tick, untilMs: number): boolean => {
  const ended = oracle.endings.filter(({ atMs }) => atMs >= before.atMs && atMs <= untilMs).map(({ node }) => node)
  return ended.includes(before.node) && new Set(ended).size >= quorumOf(oracle.size)
}

export const guarded: Checker = {
  name: "never two of a guarded name",
  end: (_, oracle) => {
    const latest = new Map<string, Tick>()
    const found: Array<string> = []
    for (const tick of oracle.ticks) {
      const before = latest.get(tick.name)
      if (before?.epoch === tick.epoch) continue
      if (before === undefined || before.epoch < tick.epoch || isQuorumLost(oracle, before, tick.atMs)) {
        latest.set(tick.name, tick)
      } else {
        found.push(`two: ${tick.name} at ${tick.node}@${tick.epoch} goes on after ${before.node}@${before.epoch} has`)
      }
    }
    return found.slice(0, 3)
  }
}
