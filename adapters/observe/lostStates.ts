/** Reports the states that the cluster has lost recently. */
import type { NodeRecord } from "../../src/services/inspection/clusterRecord.ts"
import type { Finding } from "./doctorFinding.ts"

const REPORTED_MINUTES = 10
/** `StateGone` is the failover of a process that had no snapshot. */
const LOSS_KINDS: ReadonlySet<string> = new Set(["StateLost", "StateGone"])

/** Returns one finding for the losses that the nodes have logged, if there are any. */
export const lostStates = (nodes: ReadonlyArray<NodeRecord>, nowMs: number): ReadonlyArray<Finding> => {
  const sinceMs = nowMs - REPORTED_MINUTES * 60_000
  const losses = nodes
    .flatMap(({ events }) => events.filter(({ kind, untilMs }) => LOSS_KINDS.has(kind) && untilMs >= sinceMs))
    .sort((a, b) => b.untilMs - a.untilMs)
  if (losses.length === 0) return []
  const total = losses.reduce((sum, { count }) => sum + count, 0)
  const { names: [name], sworm } = losses[0]!
  const example = `${name === undefined ? "a process" : `"${name}"`} of "${sworm}"`
  const period = `in the last ${REPORTED_MINUTES} minutes`
  return [{
    of: "states",
    isWell: false,
    text: total === 1
      ? `The state of ${example} was lost ${period}`
      : `${total} states were lost ${period}, such as that of ${example}`,
    advice: "sworm explain shows the cause. To keep such states, give their type snapshots, or make the sworm durable"
  }]
}
