/** Three servers that send each message to all their clients: a room, raw `ws` and Socket.IO. Each has its default options. */
import { Context, Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Buffer } from "node:buffer"
import { once } from "node:events"
import { createServer, type Server } from "node:http"
import type { AddressInfo } from "node:net"
import process from "node:process"
import v8 from "node:v8"
import { WebSocketServer } from "ws"
import { Process, Sworm } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import { usedBytes } from "../../test/support/heap.ts"
import { start } from "../program.ts"
import { serve } from "../web.ts"
import { load } from "../yardsticks/packages.ts"

export interface ServerPorts {
  readonly clients: number
  /** Responds to `/heap` with the bytes in use, and to `/cpu` with the microseconds of processor time so far. */
  readonly meter: number
}

const listen = async (server: Server): Promise<number> => {
  await once(server.listen(0, "127.0.0.1"), "listening")
  return (server.address() as AddressInfo).port
}

export const withMeter = async (clients: number): Promise<ServerPorts> => {
  // V8 would drop the bytecode of the program's start during some round, which outweighs that round's clients.
  v8.setFlagsFromString("--no-flush-bytecode")
  const meter = createServer(({ url }, response) => {
    const { system, user } = process.cpuUsage()
    response.setHeader("connection", "close").end(`${url === "/heap" ? usedBytes() : system + user}`)
  })
  return { clients, meter: await listen(meter) }
}

const Line = Schema.Struct({ user: Schema.String, text: Schema.String })

const Topic = Room.from(
  Process.make("Topic", {
    state: Schema.Int,
    protocol: [
      Rpc.make("Say", { payload: Line.fields }).middleware(Room.Connected),
      Rpc.make("Signal", { payload: Line.fields }).middleware(Room.Connected)
    ],
    snapshot: { every: "call", groupCommit: true }
  }),
  { join: Rpc.make("Join"), connection: Schema.Struct({ user: Schema.String }), event: Line, signal: Line }
)

class Topics extends Sworm.Service<Topics>()("Topics", { processes: [Topic], durable: true }) {}

/** Serves the room "news", which stores each event in the SQLite file before it sends the event. */
export const serveRoom = async (file: string): Promise<ServerPorts> => {
  const TopicLayer = Topics.toLayer(Topic, {
    init: () => Effect.succeed(0),
    handlers: {
      ...Room.handlers(Topic, { connect: () => Effect.succeed({ user: "ada" }), snapshot: () => Effect.void }),
      Say: (line, self) => Topic.emit(self, line),
      Signal: (line, self) => Topic.signal(self, line)
    }
  }).pipe(Layer.provide(Room.layer))
  const node = await start(Layer.provide(Topics.layer, [TopicLayer, Setup.layer({ database: file })]))
  await node.run(Context.get(node.context, Topics).register("news", Topic, {}))
  const TopicApi = Remote.expose(Topic, ["Say", "Signal"], { room: true })
  const routes = Web.layer(Topics, TopicApi, { path: "/topics", allow: () => Effect.succeed(true) })
  return await withMeter(await serve(Layer.provide(routes, Layer.succeedContext(node.context))))
}

/** Parses each message, and encodes it once for all clients. It has no heartbeats. */
export const serveWs = async (): Promise<ServerPorts> => {
  const server = createServer()
  const sockets = new WebSocketServer({ server })
  sockets.on("connection", (socket) =>
    socket.on("message", (data) => {
      const bytes = Buffer.from(JSON.stringify(JSON.parse(String(data))))
      for (const client of sockets.clients) client.send(bytes, { binary: false })
    }))
  return await withMeter(await listen(server))
}

/** The part of Socket.IO's server that is used. */
interface SocketIoServer {
  on(event: "connection", listener: (socket: SocketIoSocket) => void): void
  to(room: string): { emit(event: string, value: unknown): void }
}

interface SocketIoSocket {
  join(room: string): void
  on(event: string, listener: (value: unknown) => void): void
}

export const serveSocketIo = async (): Promise<ServerPorts> => {
  const { Server } = load<{ Server: new (server: Server, options: object) => SocketIoServer }>("socket.io")!
  const server = createServer()
  const io = new Server(server, { transports: ["websocket"] })
  io.on("connection", (socket) => {
    socket.join("news")
    socket.on("say", (line) => io.to("news").emit("say", line))
  })
  return await withMeter(await listen(server))
}
