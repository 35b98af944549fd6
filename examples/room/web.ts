/** The web server of a node: the page, and what it may do. */
import { Effect, Layer } from "effect"
import { HttpRouter } from "effect/http"
import * as Web from "@sworm/sworm/web"
import { ChatApi } from "./api.ts"
import { pageRoutes } from "./bundle.ts"
import { Chats } from "./room.ts"

/** Anybody may talk, and create and list rooms. */
const Calls = Web.layer(Chats, ChatApi, { path: "/api", allow: () => Effect.succeed(true) })

const Pages = pageRoutes(new URL("page", import.meta.url))

/** Serves the rooms on a port. When the node leaves, its visitors go to the others. */
export const serve = (port: number): Layer.Layer<never, unknown, Chats> =>
  HttpRouter.serve(Layer.merge(Pages, Calls), { disableLogger: true }).pipe(
    Layer.provide(Web.layerServer({ listen: `127.0.0.1:${port}` }))
  )
