/**
 * Each request of a client ends with a typed result, and within its timeout, which counts from the end of a starting
 * node's wait for silent peers.
 */
import { CALL_MS } from "../client.ts"
import type { Asked } from "../oracle.ts"
import type { Checker } from "./checker.ts"

/** Registrations and changes end, at worst, after their `init` and a few questions, each with its limit. */
const CHANGE_MS = 45_000

/** A cast waits for its process where that is not running, each for as long as a call does by default. */
const CAST_MS = 5000

/** A node whose peers are silent holds its operations for at most two backstops. Their timeouts start afterwards. */
const START_HOLD_MS = 8000

const limitOf = ({ operation }: Asked): number =>
  operation._tag === "Add"
    ? operation.messages.length * CALL_MS
    : operation._tag === "Cast"
    ? Math.max(CHANGE_MS, operation.messages.length * CAST_MS)
    : operation._tag === "Slow" || operation._tag === "Crash"
    ? CALL_MS
    : CHANGE_MS

export const deadlines: Checker = {
  name: "deadlines",
  end: (world, oracle, judge) =>
    oracle.asked.flatMap((asked) => {
      const { endedMs, node, operation, outcome, sinceMs } = asked
      const request = { unit: "requests", id: asked }
      const what = `${operation._tag} of ${operation.name}`
      if (outcome?._tag === "Died") return judge({ ...request, violations: [`died: ${what}: ${outcome.detail}`] })
      // time in which the node was held up is subtracted, and its clock may run slower
      const tookMs = (endedMs ?? world.timeline.nowMs) - sinceMs - node.machine.heldMs
      const late = `late: ${what} at ${node.id} ${endedMs === undefined ? "hangs" : `took ${tookMs} ms`}`
      const isGone = node.machine.isDead || node.leaving !== undefined
      const holdMs = Math.max(0, (oracle.startedMs.get(node.machine) ?? -Infinity) + START_HOLD_MS - sinceMs)
      return judge({
        ...request,
        violations: tookMs <= (holdMs + limitOf(asked)) * 1.15 + 250 ? [] : [late],
        excuse: isGone ? "the client's node is gone" : undefined
      })
    })
}
