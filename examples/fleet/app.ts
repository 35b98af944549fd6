/** What each node runs: the processes, the rollouts, and a web server for devices and operators. */
import { Effect, Layer, Schema } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import * as Web from "@sworm/sworm/web"
import * as Workflows from "@sworm/sworm/workflow"
import { serveDevice } from "./gateway.ts"
import { Command, Connections, Id, nameOf, Site, Sites, tenantOf, Twin, Twins } from "./model.ts"
import { Rollout, RolloutLive } from "./rollout.ts"
import { overviewOf, SiteLive } from "./site.ts"
import { TwinLive } from "./twin.ts"

/** Layers close in reverse order: the web server with its sockets, the rollouts, the sites, the twins, and then the node. */
export const Fleet = RolloutLive.pipe(
  Layer.provideMerge([Workflows.layer(), Layer.provide(Sites.layer, SiteLive)]),
  Layer.provideMerge(Layer.provide(Twins.layer, TwinLive)),
  Layer.provideMerge(Connections.layerClient)
)

const body = HttpServerRequest.schemaBodyJson
const STATUSES: Readonly<Record<string, number>> = { SchemaError: 400, Offline: 409, NoReply: 504 }

/** A route that responds with JSON. */
const route = <E extends { readonly _tag: string }, R>(
  method: "GET" | "PUT" | "POST" | "DELETE",
  path: HttpRouter.PathInput,
  handle: Effect.Effect<unknown, E, R>
) =>
  HttpRouter.route(
    method,
    path,
    Effect.matchEffect(handle, {
      onSuccess: (result) => HttpServerResponse.json(result ?? null),
      onFailure: (error) =>
        HttpServerResponse.json(String(error), { status: STATUSES[error._tag] ?? Web.httpStatus(error) })
    })
  )

/** Passes on the name of the device or site in the path. */
const named = <A, E, R>(handle: (name: string) => Effect.Effect<A, E, R>) =>
  Effect.flatMap(
    HttpRouter.schemaPathParams(Schema.Struct({ tenant: Id, id: Id })),
    ({ id, tenant }) => handle(nameOf(tenant, id))
  )

export const provision = Effect.fnUntraced(function* (name: string, siteId: string) {
  const site = nameOf(tenantOf(name), siteId)
  yield* (yield* Sites).whereisOrRegister(site, Site, {})
  return yield* (yield* Twins).whereisOrRegister(name, Twin, { site })
})

const Routes = HttpRouter.addAll(Effect.map(Twins, (twins) => [
  route(
    "PUT",
    "/:tenant/devices/:id",
    named((name) => Effect.flatMap(body(Schema.Struct({ site: Id })), ({ site }) => provision(name, site)))
  ),
  route("DELETE", "/:tenant/devices/:id", named((name) => twins.unregister(name))),
  route("GET", "/:tenant/devices/:id/socket", named(serveDevice)),
  route("GET", "/:tenant/devices/:id/history", named((name) => twins.client(Twin, name).History())),
  route(
    "POST",
    "/:tenant/devices/:id/commands",
    named((name) => Effect.flatMap(body(Command), twins.client(Twin, name).Command))
  ),
  route("GET", "/:tenant/sites/:id", named(overviewOf)),
  route(
    "POST",
    "/rollouts",
    Effect.flatMap(body(Rollout.payloadSchema), (to) => Rollout.execute(to, { discard: true }))
  ),
  route("GET", "/rollouts/:id", Effect.flatMap(HttpRouter.params, ({ id = "" }) => Rollout.poll(id)))
]))

export const serve = (listen: string | undefined) =>
  HttpRouter.serve(Routes, { disableLogger: true }).pipe(
    Layer.provideMerge(Web.layerServer({ listen })),
    Layer.provideMerge(Fleet)
  )
