// Nightly only.
// The gauge of open web connections, which the dashboard shows for each node.
import { it } from "@effect/vitest"
import { Effect, Metric } from "effect"
import { WebSocket } from "ws"
import * as Remote from "@sworm/sworm/remote"
import { webConnections } from "../../../src/messaging/calls/webConnections.ts"
import { until } from "../../engine/support.ts"
import { Latest, node, RoomApi, serve } from "./rooms.ts"

const untilOpen = (count: number): Effect.Effect<void> =>
  until(`${count} are open`, Effect.map(Metric.value(webConnections), ({ value }) => value === count))

it.live.each(["websocket", "http"] as const)(
  "the connection count includes a client over %s until it closes",
  (protocol) =>
    Effect.gen(function* () {
      const { url } = yield* serve(yield* node)
      const rooms = Remote.client(RoomApi, { url, protocol, webSocket: (url) => new WebSocket(url) as never })
      rooms.view(Latest, "kitchen").subscribe(() => {})
      yield* untilOpen(1)
      yield* Effect.promise(rooms.close)
      yield* untilOpen(0)
    }).pipe(Effect.provideService(Metric.MetricRegistry, new Map()))
)
