/** The metrics of this program in Prometheus' text format. */
import { Effect, Metric } from "effect"
import { PrometheusMetrics } from "effect/observability"

/** The conventional suffix of a counter's name (https://prometheus.io/docs/practices/naming). */
const COUNTER_SUFFIX = "_total"

export const CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8"

/** Renders all metrics as the body of `/metrics`. */
export const text: Effect.Effect<string> = Effect.flatMap(Metric.snapshot, (snapshots) => {
  const counterNames = new Set(snapshots.filter(({ type }) => type === "Counter").map(({ id }) => id))
  return PrometheusMetrics.format({
    metricNameMapper: (name) => counterNames.has(name) && !name.endsWith(COUNTER_SUFFIX) ? name + COUNTER_SUFFIX : name
  })
})
