/**
 * Health checks, metrics, traces, a dashboard and an HTTP API for operators. You need the layer only on the nodes that
 * you want to query, because those nodes request data from the others.
 *
 * @module observe
 */
import { Context, Effect, Layer } from "effect"
import type { Dispatch } from "../../src/Dispatch.ts"
import type { Handoff } from "../../src/Handoff.ts"
import type { Membership } from "../../src/Membership.ts"
import { TracesLocalCalls } from "../../src/messaging/calls/callObservation.ts"
import type { Registry } from "../../src/Registry.ts"
import type { Supervisor } from "../../src/Supervisor.ts"
import type { InvalidInput, TransportError } from "../../src/SwormError.ts"
import * as Known from "../../src/util/options/knownOptions.ts"
import { checkedOptions } from "../../src/util/options/checks.ts"
import { actionRoutes } from "./actions.ts"
import { dashboardRoutes } from "./dashboard.ts"
import { inboxRoutes } from "./inboxes.ts"
import * as Metrics from "./metrics.ts"
import { findRoutes } from "./processSearch.ts"
import { projectionRoutes } from "./projections.ts"
import { routes } from "./routes.ts"
import { serve, type ServeOptions } from "./server.ts"
import { stateRoutes } from "./states.ts"
import { storedRoutes } from "./storedNames.ts"
import { viewRoutes } from "./views.ts"
import { workflowRoutes } from "./workflows.ts"

export { type Health, live, ready, started } from "./health.ts"
export type { ServeOptions } from "./server.ts"

/** The services that this module observes. Every backend provides them. */
export type Observed = Membership | Registry | Supervisor | Handoff | Dispatch

/** Publishes this node's state as Effect metrics, for use with your own exporter. `layer` includes this layer. */
export const metrics: Layer.Layer<never, never, Observed> = Layer.effectDiscard(Layer.build(Metrics.layer))

/**
 * Creates spans for messages between processes of the same node. Messages to other nodes always have spans if their
 * sender has one. Provide it to the backend's layer; it adds a few microseconds per message.
 *
 * Without this layer, a local handler runs in the caller's span, because creating a span would take longer than the
 * call. Calls made outside a span have no tracing overhead. If `ensure` finds a name unregistered or already taken, its
 * span records that in `sworm.outcome`, and doesn't fail. `Web.layer` and `Remote.connect` create a span for each call
 * if they have a tracer. Otherwise they only propagate the caller's trace context.
 */
export const traceLocalCalls: Layer.Layer<never> = Layer.succeed(TracesLocalCalls)(true)

/** The address at which the HTTP endpoints of `layer` are served. */
export interface Shown {
  /** `host:port`. */
  readonly address: string
}

/** The service that has the address of this node's dashboard. `Observe.layer` provides it. */
export const Shown: Context.Service<Shown, Shown> = Context.Service<Shown>("sworm/observe/Shown")

/**
 * Publishes this node's metrics, and serves the dashboard and these HTTP endpoints: `/live`, `/started` and `/ready`
 * for health checks, `/metrics` for Prometheus, and the admin API (docs/api/routes.md). The layer also detects the
 * condition `CallsFail`.
 *
 * Each node keeps its own history for the dashboard. Charts, call counts and events are therefore marked as _partial_
 * if a node has stopped in their period, or doesn't respond. Three deaths of nodes in ten minutes are reported as a
 * crash loop, if one of those nodes had only joined since the first death. A node that was cut off and has returned
 * doesn't count.
 *
 * @example
 * ```ts
 * import { Layer } from "effect"
 * import * as Gossip from "@sworm/sworm/gossip"
 * import * as Observe from "@sworm/sworm/observe"
 * import * as WebSocketTransport from "@sworm/sworm/websocket"
 *
 * export const Node = Observe.layer({ listen: "127.0.0.1:4180" }).pipe(
 *   Layer.provideMerge(Gossip.layer()),
 *   Layer.provide(WebSocketTransport.layer())
 * )
 * ```
 */
export const layer = (options: ServeOptions = {}): Layer.Layer<Shown, TransportError | InvalidInput, Observed> =>
  Layer.effect(Shown)(Effect.gen(function* () {
    const context = yield* Effect.context<Observed>()
    const metricsContext = yield* Layer.build(Metrics.layer)
    const services = Layer.succeedContext(Context.merge(context, metricsContext))
    const showsStates = options.states === true
    const endpoints = Layer.provide(
      Layer.mergeAll(
        routes,
        dashboardRoutes,
        findRoutes,
        inboxRoutes,
        storedRoutes,
        workflowRoutes(showsStates),
        viewRoutes,
        actionRoutes,
        projectionRoutes,
        stateRoutes(showsStates)
      ),
      services
    )
    return { address: yield* serve(endpoints, checkedOptions("Observe.layer", Known.observe, options)) }
  }))
