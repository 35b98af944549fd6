/** The web server of a node: the page, and what it may do. */
import { Effect, Layer } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import * as Web from "@sworm/sworm/web"
import { RoomApi } from "./api.ts"
import { bundlePage } from "./bundle.ts"
import { Rooms } from "./room.ts"

/** Anybody may talk, and create and list rooms. */
const Calls = Web.layer(Rooms, RoomApi, { path: "/api", allow: () => Effect.succeed(true) })

let bundled: ReturnType<typeof bundlePage> | undefined

const file = (path: string, type: string) =>
  Effect.map(
    Effect.promise(() => bundled ??= bundlePage()),
    (files) =>
      files.has(path)
        ? HttpServerResponse.text(files.get(path)!, { contentType: `${type}; charset=utf-8` })
        : HttpServerResponse.empty({ status: 404 })
  )

const Pages = HttpRouter.addAll([
  HttpRouter.route("GET", "/", file("index.html", "text/html")),
  HttpRouter.route("GET", "/:room", file("index.html", "text/html")),
  HttpRouter.route("GET", "/assets/:script", ({ url }) => file(url.slice(1), "text/javascript"))
])

/** Serves the rooms on a port. When the node leaves, its visitors go to the others. */
export const serve = (port: number): Layer.Layer<never, unknown, Rooms> =>
  HttpRouter.serve(Layer.merge(Pages, Calls), { disableLogger: true }).pipe(
    Layer.provide(Web.layerServer({ listen: `127.0.0.1:${port}` }))
  )
