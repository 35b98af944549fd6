/** Counters in a `Map` behind effect's `RpcServer`, without tracing, and its `RpcClient`. */
import { Context, Effect, Layer, References, Schema, Scope } from "effect"
import { FetchHttpClient, type HttpRouter } from "effect/http"
import { Rpc, RpcClient, RpcGroup, RpcSerialization, RpcServer } from "effect/rpc"
import { Socket } from "effect/socket"
import { start } from "../program.ts"
import type { Increment } from "../stored/load.ts"

export type Protocol = "websocket" | "http"

const Counters = RpcGroup.make(Rpc.make("Increment", { payload: { name: Schema.String }, success: Schema.Int }))

const handlers = Counters.toLayer(Effect.sync(() => {
  const counts = new Map<string, number>()
  return {
    Increment: ({ name }) => Effect.sync(() => counts.set(name, (counts.get(name) ?? 0) + 1).get(name)!)
  }
}))

/** Serves each protocol at the path of its name, with counters of its own. */
const route = (protocol: Protocol): Layer.Layer<never, never, HttpRouter.HttpRouter> =>
  RpcServer.layerHttp({ group: Counters, path: `/${protocol}`, protocol, disableTracing: true }).pipe(
    Layer.provide([Layer.fresh(handlers), RpcSerialization.layerJson])
  )

export const rpcRoutes: Layer.Layer<never, never, HttpRouter.HttpRouter> = Layer.merge(
  route("websocket"),
  route("http")
)

export const connectRpc = async (port: number, protocol: Protocol): Promise<Increment> => {
  const at = `127.0.0.1:${port}/${protocol}`
  const connection = protocol === "http"
    ? Layer.provide(RpcClient.layerProtocolHttp({ url: `http://${at}` }), FetchHttpClient.layer)
    : RpcClient.layerProtocolSocket().pipe(
      Layer.provide(Socket.layerWebSocket(`ws://${at}`)),
      Layer.provide(Socket.layerWebSocketConstructorGlobal)
    )
  const { run } = await start(Layer.provide(connection, RpcSerialization.layerJson))
  const client = await run(Scope.provide(RpcClient.make(Counters, { disableTracing: true }), Scope.makeUnsafe()))
  const untraced = Effect.runPromiseWith(Context.make(References.TracerEnabled, false))
  return (name) => untraced(client.Increment({ name }))
}
