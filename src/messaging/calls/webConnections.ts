/** The number of open web connections, which the web adapter counts and the node reports. */
import { Metric } from "effect"

export const webConnections: Metric.Gauge<number> = Metric.gauge("sworm_web_connections", {
  description: "WebSockets and HTTP requests that web clients have open"
})
