/** A sworm with schemas for keys and metadata: rooms of a house. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import * as Process from "../../Process.ts"
import * as Sworm from "../../Sworm.ts"

const Place = Schema.Struct({ floor: Schema.Int, door: Schema.String })

/** `since` is sent as text, and is a date on each node. */
const About = Schema.Struct({ seats: Schema.Int, since: Schema.Date })

export const Room = Process.make("Room", {
  state: Schema.Array(Schema.String),
  protocol: [
    Rpc.make("Enter", { payload: { who: Schema.String }, success: Schema.Int }),
    Rpc.make("Name", { success: Schema.String }),
    Rpc.make("Where", { success: Schema.String })
  ]
})

/** A second type, for keys that are no rooms. */
export const Closet = Process.make("Closet", { protocol: [Rpc.make("Where", { success: Schema.String })] })

export class Rooms extends Sworm.Service<Rooms>()("conformance/Rooms", {
  processes: [Room, Closet],
  key: Place,
  metadata: About
}) {}

/** The same sworm in an older program, which doesn't know rooms. */
class OlderRooms extends Sworm.Service<OlderRooms>()("conformance/Rooms", {
  processes: [Closet],
  key: Place,
  metadata: About
}) {}

const room = Rooms.toLayer(Room, {
  init: () => Effect.succeed<ReadonlyArray<string>>([]),
  handlers: {
    Enter: ({ who }, { state }) =>
      Effect.map(Ref.updateAndGet(state, (inside) => [...inside, who]), (inside) => inside.length),
    Name: (_, { name }) => Effect.succeed(name),
    Where: (_, { node }) => Effect.succeed(node)
  }
})

const closet = {
  init: () => Effect.void,
  handlers: { Where: (_: void, { node }: Process.Self<void>) => Effect.succeed(node) }
}

/** Hosts Rooms. */
export const roomsLayer = Rooms.layer.pipe(Layer.provide([room, Rooms.toLayer(Closet, closet)]))

/** Hosts the older program's version of the sworm. */
export const olderRoomsLayer = OlderRooms.layer.pipe(Layer.provide(OlderRooms.toLayer(Closet, closet)))
