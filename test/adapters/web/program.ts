/** A node with its own web server, as an operating-system process. It leaves on SIGTERM. */
import { Effect, Layer } from "effect"
import { HttpRouter } from "effect/http"
import process from "node:process"
import { Discovery } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as Web from "@sworm/sworm/web"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { Room, RoomApi, RoomLayer, Rooms } from "./rooms.ts"

/** The arguments of the program. */
export interface NodeArguments {
  readonly id: string
  readonly listen: string
  readonly seeds: ReadonlyArray<string>
  readonly web: Web.ServerOptions
  /** Names to register, if they are not. */
  readonly rooms: ReadonlyArray<string>
}

const main = ({ id, listen, rooms, seeds, web }: NodeArguments): void => {
  const Cluster = Rooms.layer.pipe(
    Layer.provide(RoomLayer),
    // no node is killed, and none may be taken for dead on a busy machine
    Layer.provide(Gossip.layer({ preset: "wan" })),
    Layer.provide(WebSocketTransport.layer({ id, listen, discovery: Discovery.seeds(seeds) }))
  )
  const Registered = Layer.effectDiscard(
    Effect.flatMap(
      Rooms,
      (client) =>
        Effect.forEach(rooms, (name) => client.whereisOrRegister(name, Room, {}), { concurrency: "unbounded" })
    )
  )
  const Routes = Web.layer(Rooms, RoomApi, { path: "/rooms", allow: () => Effect.succeed(true) })
  const App = HttpRouter.serve(Routes, { disableLogger: true, disableListenLog: true }).pipe(
    Layer.provide(Web.layerServer(web)),
    Layer.provide(Registered),
    Layer.provide(Cluster)
  )
  const fiber = Effect.runFork(Layer.launch(App))
  fiber.addObserver(() => process.exit())
  process.once("SIGTERM", () => fiber.interruptUnsafe())
  // its test has ended
  process.stdin.resume().once("end", () => process.exit())
}

const [, , marker, json = ""] = process.argv
// tests import this file as well
if (marker === "serve") main(JSON.parse(json) as NodeArguments)
