// The readiness check of the web server follows its node.
import { assert, it } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import { HttpRouter, HttpServer, HttpServerResponse } from "effect/http"
import { Handoff, Memory } from "@sworm/sworm"
import { VirtualNetwork } from "@sworm/sworm/testing"
import * as Web from "@sworm/sworm/web"
import { waitUntil } from "../../cluster/wait.ts"
import { RoomApi, RoomLayer, Rooms } from "./rooms.ts"

const quiet = { disableLogger: true, disableListenLog: true }
const nodeOf = (options: Memory.MemoryOptions) => Layer.build(Layer.fresh(Memory.layerNode(options)))
const server = () => Web.layerServer({ listen: "127.0.0.1:0", notice: 0 })

/** The ways in which a server can depend on its node. */
const apps = {
  "Web.layer, for a sworm that hides its node": (node: Layer.Layer<Memory.Services>) =>
    HttpRouter.serve(Web.layer(Rooms, RoomApi, { path: "/rooms", allow: () => Effect.succeed(true) }), quiet).pipe(
      Layer.provideMerge(server()),
      Layer.provide(Rooms.layer.pipe(Layer.provide(RoomLayer), Layer.provide(node)))
    ),
  "routes of the program": (node: Layer.Layer<Memory.Services>) =>
    HttpRouter.serve(HttpRouter.add("GET", "/", HttpServerResponse.empty()), quiet).pipe(
      Layer.provideMerge(server()),
      Layer.provide(node)
    )
}

for (const [what, appOf] of Object.entries(apps)) {
  it.live(`A server with ${what} is ready once its node has joined, even if the node is cordoned`, () =>
    Effect.gen(function* () {
      const joiner = yield* nodeOf({ id: "b", seeds: ["a"], expect: "existing", redialInterval: "50 millis" })
      const { address } = Context.get(yield* Layer.build(appOf(Layer.succeedContext(joiner))), HttpServer.HttpServer)
      const url = `http://127.0.0.1:${(address as { readonly port: number }).port}/ready`
      const status = Effect.promise(async () => (await fetch(url)).status)
      assert.strictEqual(yield* status, 503)

      yield* nodeOf({ id: "a", formDelay: 0 })
      yield* waitUntil("the server is ready", Effect.map(status, (status) => status === 200))
      // A cordoned node still passes calls on, and an upgrade may cordon all old nodes together.
      yield* Context.get(joiner, Handoff.Handoff).cordon()
      assert.strictEqual(yield* status, 200)
    }).pipe(Effect.provide(VirtualNetwork.layer())))
}
