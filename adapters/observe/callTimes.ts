/** Metrics of the time that this node's processes need for calls. */
import { Effect, Metric } from "effect"
import type { Inside } from "../../src/services/inspection/inside.ts"

const count = Metric.counter("sworm_handled_calls", {
  description:
    "Calls and messages of timers that processes of this node have handled, by message: estimated from those that were timed",
  incremental: true
})
const seconds = Metric.counter("sworm_handled_call_seconds", {
  description: "Time of these calls, by part: waiting, handler, replicas, store, busy",
  incremental: true
})

/** Creates an effect that raises the metrics to the totals since the node started. */
export const makeTimesMetrics = ({ totalTimes }: Pick<Inside, "totalTimes">) => {
  const published = new Map<string, number>()
  const raiseTo = (counter: Metric.Counter<number>, labels: Readonly<Record<string, string>>, value: number) => {
    const key = `${counter.id}${JSON.stringify(labels)}`
    const increase = value - (published.get(key) ?? 0)
    published.set(key, value)
    return Metric.update(Metric.withAttributes(counter, labels), Math.max(0, increase))
  }
  return Effect.suspend(() => {
    const raised = totalTimes().flatMap(({ calls, message = "", parts, sworm, type }) => {
      const labels = { sworm, type, message }
      return [
        raiseTo(count, labels, calls),
        ...Object.entries(parts).map(([part, ms]) => raiseTo(seconds, { ...labels, part }, ms / 1000))
      ]
    })
    return Effect.all(raised, { discard: true })
  })
}
