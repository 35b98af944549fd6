/** Serves the same routes in each kind of server that this runtime has. */
import { Context, Effect, Exit, Layer, Scope } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import { once } from "node:events"
import { createServer } from "node:http"
import type { AddressInfo, Server } from "node:net"
import { WebSocket } from "ws"
import * as Web from "@sworm/sworm/web"

export interface Listening {
  readonly port: number
  /** Stops the server, and waits for its open connections. */
  readonly stop: () => Promise<unknown>
}

export const { Bun, Deno } = globalThis as {
  readonly Bun?: { serve(options: object): { port: number; stop(force?: boolean): Promise<void> } }
  readonly Deno?: { serve(options: object, fetch: unknown): { addr: AddressInfo; shutdown(): Promise<void> } }
}

export const LOOPBACK = { hostname: "127.0.0.1", port: 0 }

export const listen = async (server: Server): Promise<Listening> => {
  await once(server.listen(0, "127.0.0.1"), "listening")
  return { port: (server.address() as AddressInfo).port, stop: () => new Promise((done) => server.close(done)) }
}

export const starters = {
  "node:http": (web) => listen(createServer(web.listener).on("upgrade", web.upgrade)),
  "Deno.serve": (web) => {
    const server = Deno!.serve({ ...LOOPBACK, onListen: () => {} }, web.fetch)
    return Promise.resolve({ port: server.addr.port, stop: () => server.shutdown() })
  },
  "Bun.serve": ({ fetch, websocket }) => {
    const server = Bun!.serve({ ...LOOPBACK, fetch, websocket })
    return Promise.resolve({ port: server.port, stop: () => server.stop() })
  }
} satisfies Record<string, (web: Web.WebHandlers) => Promise<Listening>>

export type HostKind = keyof typeof starters | "layerServer"

export const userHosts: ReadonlyArray<HostKind> = Bun
  ? ["node:http", "Bun.serve"]
  : Deno
  ? ["node:http", "Deno.serve"]
  : ["node:http"]

/** Serves routes until the scope closes. `drain` closes the routes earlier, and leaves a user's server running. */
export const serveIn = Effect.fnUntraced(
  function* (
    kind: HostKind,
    routes: Layer.Layer<never, never, HttpRouter.HttpRouter>,
    options: Web.HandlersOptions = {}
  ) {
    const scope = yield* Scope.fork(yield* Effect.scope)
    const drain = Scope.close(scope, Exit.void)
    if (kind === "layerServer") {
      const app = HttpRouter.serve(routes, { disableLogger: true, disableListenLog: true }).pipe(
        Layer.provideMerge(Web.layerServer({ listen: "127.0.0.1:0", ...options }))
      )
      const { address } = Context.get(yield* Layer.buildWithScope(app, scope), HttpServer.HttpServer)
      return { drain, port: (address as { readonly port: number }).port, stop: Effect.void }
    }
    const web = yield* Scope.provide(Web.handlers(routes, options), scope)
    const server = yield* Effect.promise(() => starters[kind](web))
    const stop = yield* Effect.cached(Effect.asVoid(Effect.promise(server.stop)))
    yield* Effect.addFinalizer(() => Effect.andThen(drain, Effect.forkDetach(stop)))
    return { drain, port: server.port, stop }
  }
)

/** Opens a WebSocket, and records its messages and its close code. */
export const openSocket = Effect.fnUntraced(function* (port: number, path: string) {
  const socket = new WebSocket(`ws://127.0.0.1:${port}${path}`).on("error", () => {})
  const client = { socket, messages: [] as Array<string>, code: undefined as number | undefined }
  socket.on("message", (data) => client.messages.push(String(data))).on("close", (code) => client.code = code)
  yield* Effect.addFinalizer(() => Effect.sync(() => socket.terminate()))
  yield* Effect.promise(() => once(socket, "open"))
  return client
})
