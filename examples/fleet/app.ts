/** What each node runs: the processes, the rollouts, and a web server for devices and operators. */
import { Effect, Layer, Schema } from "effect"
import { HttpRouter, HttpServerRequest, HttpServerResponse } from "effect/http"
import * as Web from "@sworm/sworm/web"
import * as Workflows from "@sworm/sworm/workflow"
import { serveDevice } from "./gateway.ts"
import { Command, Connections, Sites, Twin, Twins } from "./model.ts"
import { Rollout, RolloutLive } from "./rollout.ts"
import { overviewOf, SiteLive } from "./site.ts"
import { TwinLive } from "./twin.ts"

export const Fleet = RolloutLive.pipe(
  Layer.provideMerge([Workflows.layer(), Twins.layer, Sites.layer, Connections.layerClient]),
  Layer.provide([TwinLive, SiteLive])
)

const body = HttpServerRequest.schemaBodyJson

/** A route that passes on the `:id` of its path, and responds with JSON. */
const route = <E extends { readonly _tag: string }, R>(
  method: "GET" | "PUT" | "POST" | "DELETE",
  path: HttpRouter.PathInput,
  handle: (id: string) => Effect.Effect<unknown, E, R>
) =>
  HttpRouter.route(
    method,
    path,
    Effect.matchEffect(Effect.flatMap(HttpRouter.params, ({ id = "" }) => handle(id)), {
      onSuccess: (result) => HttpServerResponse.json(result ?? null),
      onFailure: (error) =>
        HttpServerResponse.json(String(error), { status: Schema.isSchemaError(error) ? 400 : Web.httpStatus(error) })
    })
  )

const Routes = HttpRouter.addAll(Effect.map(Twins, (twins) => [
  route(
    "PUT",
    "/devices/:id",
    (id) => Effect.flatMap(body(Twin.args), (args) => twins.whereisOrRegister(id, Twin, args))
  ),
  route("DELETE", "/devices/:id", (id) => twins.unregister(id)),
  route("GET", "/devices/:id/socket", serveDevice),
  route("GET", "/devices/:id/history", (id) => twins.client(Twin, id).History()),
  route("POST", "/devices/:id/commands", (id) => Effect.flatMap(body(Command), twins.client(Twin, id).Command)),
  route("GET", "/sites/:id", overviewOf),
  route(
    "POST",
    "/rollouts",
    () => Effect.flatMap(body(Rollout.payloadSchema), (to) => Rollout.execute(to, { discard: true }))
  ),
  route("GET", "/rollouts/:id", (id) => Rollout.poll(id))
]))

export const serve = (listen: string | undefined) =>
  HttpRouter.serve(Routes, { disableLogger: true }).pipe(
    Layer.provideMerge(Web.layerServer({ listen })),
    Layer.provideMerge(Fleet)
  )
