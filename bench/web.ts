/**
 * Calls through `Web.layer` to processes in memory, beside effect's `RpcServer`. Each is a program of its own on the same
 * kind of HTTP server, and is called by its own typed client.
 */
import { Context, Effect, Layer, Scope } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import * as Remote from "@sworm/sworm/remote"
import * as Web from "@sworm/sworm/web"
import { Callees } from "./callees.ts"
import { Counter, Counters, namesOf, registerAll, startAlone } from "./counters.ts"
import { eachWanted, type Figures, measure, roundMsOf } from "./measure.ts"
import { start } from "./program.ts"
import { CALLERS, type Increment, Load, NAMES, rate } from "./stored/load.ts"
import { connectRpc, type Protocol, rpcRoutes } from "./yardsticks/rpcServer.ts"

const CounterApi = Remote.expose(Counter, ["Increment"])

const PROTOCOLS: ReadonlyArray<Protocol> = ["websocket", "http"]

export const serve = async (routes: Layer.Layer<never, never, HttpRouter.HttpRouter>): Promise<number> => {
  const served = HttpRouter.serve(routes, { disableLogger: true, disableListenLog: true })
  const { context } = await start(Layer.provideMerge(served, Web.layerServer({ listen: "127.0.0.1:0" })))
  return (Context.get(context, HttpServer.HttpServer).address as { readonly port: number }).port
}

/** Serves counters for each protocol, whose names begin with it. Returns the port. */
export const serveWeb = async (): Promise<number> => {
  const node = await startAlone()
  await registerAll(node, PROTOCOLS.flatMap((protocol) => namesOf(NAMES, `${protocol}-name`)))
  const routes = Web.layer(Counters, CounterApi, { path: "/counters", allow: () => Effect.succeed(true) })
  return await serve(Layer.provide(routes, Layer.succeedContext(node.context)))
}

export const serveRpc = (): Promise<number> => serve(rpcRoutes)

const connectWeb = async (port: number, protocol: Protocol): Promise<Increment> => {
  const connecting = Remote.connect(CounterApi, { url: `http://127.0.0.1:${port}/counters`, protocol })
  const counters = await Effect.runPromise(Scope.provide(connecting, Scope.makeUnsafe()))
  return (name) => Effect.runPromise(counters(`${protocol}-${name}`).Increment({ by: 1 }))
}

export const webFigures: Figures = async (wanted, options) => {
  const roundMs = roundMsOf(options)
  const callees = new Callees()
  const figure = (protocol: Protocol, [web, rpc]: ReadonlyArray<unknown>) => async (): Promise<void> => {
    const ours = await new Load(await connectWeb(Number(web), protocol)).prepare()
    const theirs = await new Load(await connectRpc(Number(rpc), protocol)).prepare()
    await measure({
      id: `web.${protocol}`,
      unit: "ops/s",
      params: { callers: CALLERS, names: NAMES, roundMs },
      round: () => rate(ours.many(roundMs)),
      yardsticks: [{ name: "effect's RpcServer", round: () => rate(theirs.many(roundMs)) }]
    }, options)
  }
  try {
    const ports = await Promise.all([callees.start("web"), callees.start("rpc")])
    await eachWanted(wanted, { "web.websocket": figure("websocket", ports), "web.http": figure("http", ports) })
  } finally {
    callees.end()
  }
}
