/** A node with durable processes, some of which are asleep. */
import { Context, Effect, Layer } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { waitUntil } from "../../cluster/wait.ts"
import { start } from "./support.ts"

export const Room = Process.make("Room", { protocol: [Rpc.make("Enter")], idleTimeout: "50 millis" })
export const Hall = Process.make("Hall", { protocol: [Rpc.make("Enter")] })
export class Rooms extends Sworm.Service<Rooms>()("Rooms", { processes: [Room, Hall], durable: true }) {}
const implementation = { init: () => Effect.void, handlers: { Enter: () => Effect.void } }
export const Hosting = Rooms.layer.pipe(
  Layer.provide([Rooms.toLayer(Room, implementation), Rooms.toLayer(Hall, implementation)])
)

/** A node with a hall in memory, and rooms that are asleep. */
export const startAsleep = Effect.fnUntraced(function* (...names: ReadonlyArray<string>) {
  const node = yield* start({ also: Hosting, hasStore: true })
  const rooms = Context.getUnsafe(node.services, Rooms) as Context.Service.Shape<typeof Rooms>
  yield* rooms.register("room-hall", Hall, {})
  for (const name of names) yield* rooms.register(name, Room, {})
  const inMemory = Effect.map(rooms.running().registered, (refs) => refs.map(({ name }) => name).join())
  yield* waitUntil("the rooms are asleep", Effect.map(inMemory, (all) => all === "room-hall"))
  return { ...node, rooms, inMemory }
})
