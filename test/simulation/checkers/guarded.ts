/**
 * With a quorum, no instance begins to handle a message once a later instance has begun one. Epochs order the
 * instances, unless a whole quorum was lost in between.
 */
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
  name: "guarded",
  end: (_, oracle, judge) => {
    const latest = new Map<string, Tick>()
    const found: Array<string> = []
    for (const tick of oracle.ticks) {
      const { atMs, epoch, name, node } = tick
      const before = latest.get(name)
      const isFallen = before !== undefined && before.epoch > epoch
      const violations = judge({
        unit: "messages",
        id: tick,
        violations: isFallen
          ? [`two: ${name} at ${node}@${epoch} goes on after ${before.node}@${before.epoch} has`]
          : [],
        excuse: isFallen && isQuorumLost(oracle, before, atMs) ? "a whole quorum was lost" : undefined
      })
      if (violations.length === 0 && before?.epoch !== epoch) latest.set(name, tick)
      found.push(...violations)
    }
    return found.slice(0, 3)
  }
}
