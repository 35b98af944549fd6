/** A room with routes, and clients that stop reading. */
import { Effect, Latch, Layer, Metric, Ref, Schema } from "effect"
import { HttpRouter, HttpServerResponse } from "effect/http"
import { Rpc } from "effect/rpc"
import { Buffer } from "node:buffer"
import { once } from "node:events"
import { connect } from "node:net"
import { Process, Sworm, View } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import { roomConnections } from "../../../../adapters/room/metrics.ts"
import type { DirectWriter } from "../../../../adapters/web/sockets.ts"
import { stalledClients } from "../../../../adapters/web/unsentBudget.ts"
import { type HostKind, serveIn } from "./servers.ts"

const Show = Room.from(
  Process.make("Show", {
    state: Schema.Int,
    protocol: [
      Rpc.make("Emit", { payload: { bytes: Schema.Int } }).middleware(Room.Connected),
      Rpc.make("Read", { success: Schema.String }).middleware(Room.Connected),
      Rpc.make("Wait").middleware(Room.Connected)
    ]
  }),
  {
    join: Rpc.make("Join", { success: Schema.Int }),
    event: Schema.String,
    reduce: (count) => count + 1,
    maxLagBytes: 1e9
  }
)
export const Count = View.of(Show, "Count", Schema.Int, (count) => count)
const Api = Remote.expose(Show, ["Emit", "Read", "Wait"], { room: true, create: true, views: [Count] })
class Shows extends Sworm.Service<Shows>()("Shows", { processes: [Show], durable: true }) {}

export const LARGE_TEXT = "x".repeat(500_000)

/** Serves the room "a" at `/shows`, and routes of the user's own at `/own/{echo,flood,push,deaf}`. */
export const serveShows = Effect.fnUntraced(function* (kind: HostKind, options: Web.HandlersOptions = {}) {
  const [waiting, released] = [Latch.makeUnsafe(), Latch.makeUnsafe()]
  const implementation = Shows.toLayer(Show, {
    init: () => Effect.succeed(0),
    handlers: {
      ...Room.handlers(Show, { snapshot: (_, self) => Ref.get(self.state) }),
      Emit: ({ bytes }, self) =>
        Effect.andThen(Ref.update(self.state, (count) => count + 1), Show.emit(self, "x".repeat(bytes))),
      Read: () => Effect.succeed(LARGE_TEXT),
      Wait: () => Effect.andThen(waiting.open, released.await)
    }
  })
  const node = yield* Layer.build(
    Shows.layer.pipe(
      Layer.provide(Layer.provide(implementation, Room.layer)),
      Layer.provide(Setup.layer({ database: ":memory:" }))
    )
  )
  const own = { open: 0, writes: 0 }
  const ownRoutes = HttpRouter.add("GET", "/own/:mode", (request) =>
    Effect.gen(function* () {
      const { mode } = yield* HttpRouter.params
      const socket = yield* request.modify({}).upgrade
      const [{ pull }, { write, writeAll }] = [yield* socket.reader, yield* socket.writer]
      yield* Effect.acquireRelease(Effect.sync(() => own.open++), () => Effect.sync(() => own.open--))
      if (mode === "push") {
        const writer = (yield* socket.writer) as DirectWriter
        return yield* Effect.forever(
          Effect.callback<void>((resume) => writer.writeText("x".repeat(8000), () => setImmediate(resume, Effect.void)))
        )
      }
      const flood = Effect.map(write(LARGE_TEXT), () => void own.writes++)
      return yield* mode === "deaf"
        ? Effect.never
        : Effect.forever(mode === "echo" ? Effect.flatMap(pull, writeAll) : flood)
    }).pipe(Effect.orElseSucceed(() => HttpServerResponse.empty())))
  const routes = Layer.provide(
    Web.layer(Shows, Api, { path: "/shows", allow: () => Effect.succeed(true) }),
    Layer.succeedContext(node)
  )
  const server = yield* serveIn(kind, Layer.merge(routes, ownRoutes), options)
  yield* Effect.addFinalizer(() => released.open)
  const clientOver = (protocol: "http" | "websocket") =>
    Effect.acquireRelease(
      Effect.sync(() => Remote.client(Api, { url: `http://127.0.0.1:${server.port}/shows`, protocol })),
      (client) => Effect.promise(() => client.close())
    )
  const writer = yield* clientOver("http")
  yield* Effect.promise(() => writer.create("a"))
  const services = yield* Effect.context<never>()
  return {
    ...server,
    own,
    waiting,
    released,
    clientOver,
    emit: (bytes: number) => Effect.promise(() => writer("a").Emit({ bytes })),
    memberCount: () => roomConnections.valueUnsafe(services).value,
    stalledCount: () => stalledClients.valueUnsafe(services).count
  }
}, (effect) => Effect.provideService(effect, Metric.MetricRegistry, new Map()))

export const requestOf = (tag: string, payload: unknown = null, id = 1): string =>
  JSON.stringify({ _tag: "Request", id, tag, headers: [], payload: { name: "a", payload } })

export const JOIN = requestOf("join", { token: "t".repeat(32) })

/** Sends a request, reads the beginning of the response, and then stops reading. */
export const stallAfter = Effect.fnUntraced(function* (port: number, request: string) {
  const stream = connect(port, "127.0.0.1").on("error", () => {})
  yield* Effect.addFinalizer(() => Effect.sync(() => stream.destroy()))
  stream.write(request)
  const [start] = yield* Effect.promise(() => once(stream, "data"))
  stream.pause()
  /** Sends a WebSocket message of less than 256 bytes, with a mask of zeros. */
  const send = (text: string): void => {
    const length = text.length < 126 ? [0x80 | text.length] : [0x80 | 126, 0, text.length]
    stream.write(Buffer.concat([Buffer.from([0x81, ...length, 0, 0, 0, 0]), Buffer.from(text)]))
  }
  return { send, stream, status: Number(String(start).split(" ")[1]) }
})
