/**
 * The metrics of rooms. Web servers count their clients, and the host of a room counts what the room has stored. The
 * dashboard's charts look up the metrics for connections and events by their names.
 */
import { type Context, Metric } from "effect"

export const roomConnections: Metric.Gauge<number> = /* @__PURE__ */ Metric.gauge("sworm_room_connections", {
  description: "Connections to rooms whose sockets are on this node"
})

export const slowClients: Metric.Counter<number> = /* @__PURE__ */ Metric.counter("sworm_room_slow_clients_total", {
  description: "Clients that fell more than maxLagBytes behind their room, and had to resume"
})

export const roomEvents: Metric.Counter<number> = /* @__PURE__ */ Metric.counter("sworm_room_events_total", {
  description: "Events that the rooms on this node have stored and published"
})

export const droppedSignals: Metric.Counter<number> = /* @__PURE__ */ Metric.counter(
  "sworm_room_dropped_signals_total",
  {
    description: "Signals that were dropped for a slow client or a slow web server, by reason"
  }
)

export const countDroppedSignals = (
  reason: "SlowClient" | "SlowServer",
  count: number,
  services: Context.Context<never>
): void => {
  if (count > 0) Metric.withAttributes(droppedSignals, { reason }).updateUnsafe(count, services)
}

export const roomCloses: Metric.Counter<number> = /* @__PURE__ */ Metric.counter("sworm_room_closes_total", {
  description: "Connections that the rooms on this node have closed, by reason"
})

export const closeFailures: Metric.Counter<number> = /* @__PURE__ */ Metric.counter("sworm_room_close_failures_total", {
  description: "Runs of a room's close hook that died, and will be retried"
})
