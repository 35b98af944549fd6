/** Metrics of the time that this node's processes need for calls. */
import { Effect, Metric } from "effect"
import type { NodeInternals } from "../../src/services/inspection/nodeInternals.ts"

const handledCalls = Metric.counter("sworm_handled_calls", {
  description:
    "Calls and messages of timers that processes of this node have handled, by message: estimated from those that were timed",
  incremental: true
})
const handledCallSeconds = Metric.counter("sworm_handled_call_seconds", {
  description: "Time of these calls, by part: waiting, handler, replicas, store, busy",
  incremental: true
})

/** Creates an effect that increases the call counters to the totals that this node has measured since it started. */
export const makeTimesMetrics = ({ totalTimes }: Pick<NodeInternals, "totalTimes">) => {
  const publishedTotals = new Map<string, number>()
  const raiseTo = (counter: Metric.Counter<number>, labels: Readonly<Record<string, string>>, value: number) => {
    const key = `${counter.id}${JSON.stringify(labels)}`
    const increase = value - (publishedTotals.get(key) ?? 0)
    publishedTotals.set(key, value)
    return Metric.update(Metric.withAttributes(counter, labels), Math.max(0, increase))
  }
  return Effect.suspend(() => {
    const updates = totalTimes().flatMap(({ calls, message = "", parts, sworm, type }) => {
      const labels = { sworm, type, message }
      return [
        raiseTo(handledCalls, labels, calls),
        ...Object.entries(parts).map(([part, ms]) => raiseTo(handledCallSeconds, { ...labels, part }, ms / 1000))
      ]
    })
    return Effect.all(updates, { discard: true })
  })
}
