/** The chat in real time, with its web server and its room on different nodes. */
import { Context, Effect, Layer, References } from "effect"
import { HttpRouter, HttpServer, type HttpServerResponse } from "effect/http"
import { SnapshotStore } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import * as Web from "@sworm/sworm/web"
import { startNode, untilHosts } from "../../../examples/device/nodes.ts"
import { allowAll, makeChat } from "./chat.ts"

type Files = Readonly<Record<`/${string}`, HttpServerResponse.HttpServerResponse>>

/** Serves the room "r" at `/chats`, and the given files. Without its host, the room is unreachable, but sockets stay open. */
export const serveFromRemoteHost = Effect.fnUntraced(function* (files: Files = {}) {
  const { Chat, ChatApi, Chats, layer } = makeChat()
  const shared = yield* Layer.build(Layer.mergeAll(
    VirtualNetwork.layer(),
    SnapshotStore.layerMemory,
    Layer.succeed(References.MinimumLogLevel)("None")
  ))
  const start = (id: string, app: typeof layer, through?: string) =>
    Effect.provideContext(startNode(id, app, through), shared)
  const web = yield* start("web", Chats.layerClient)
  let hosts = 0
  const startHost = Effect.suspend(() => start(`host-${++hosts}`, layer, "web"))
  const host = yield* startHost
  yield* untilHosts(web, Chats, 1)
  const chats = yield* web.run(Chats)
  yield* chats.register("r", Chat, {})

  const pages = Object.entries(files).map(([path, file]) => HttpRouter.route("GET", path as `/${string}`, file))
  const routes = Layer.merge(Web.layer(Chats, ChatApi, { path: "/chats", allow: allowAll }), HttpRouter.addAll(pages))
  const server = HttpRouter.serve(routes, { disableLogger: true, disableListenLog: true }).pipe(
    Layer.provideMerge(Web.layerServer({ listen: "127.0.0.1:0" }))
  )
  const { address } = Context.get(yield* web.run(Layer.build(server)), HttpServer.HttpServer)
  const url = `http://127.0.0.1:${(address as unknown as { readonly port: number }).port}`
  return { ChatApi, host, room: chats.client(Chat, "r"), startHost, url }
})
