/**
 * Defines `Rooms`, a test sworm that has schemas for its keys and metadata. Its processes model the rooms of a house,
 * and are unrelated to Sworm's rooms for connected clients.
 */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import * as Process from "../../Process.ts"
import * as Sworm from "../../Sworm.ts"

const RoomKey = Schema.Struct({ floor: Schema.Int, door: Schema.String })

/** The metadata of a room. `since` is sent as a string, and decoded to a date on each node. */
const RoomMetadata = Schema.Struct({ seats: Schema.Int, since: Schema.Date })

export const Room = Process.make("Room", {
  state: Schema.Array(Schema.String),
  protocol: [
    Rpc.make("Enter", { payload: { who: Schema.String }, success: Schema.Int }),
    Rpc.make("Name", { success: Schema.String }),
    Rpc.make("Where", { success: Schema.String })
  ]
})

/** A second process type. Unlike `Room`, this type also exists in `OlderRooms`. */
export const Closet = Process.make("Closet", { protocol: [Rpc.make("Where", { success: Schema.String })] })

export class Rooms extends Sworm.Service<Rooms>()("conformance/Rooms", {
  processes: [Room, Closet],
  durable: false,
  key: RoomKey,
  metadata: RoomMetadata
}) {}

/** The sworm `Rooms` as an older version of the program would declare it, without the process type `Room`. */
class OlderRooms extends Sworm.Service<OlderRooms>()("conformance/Rooms", {
  processes: [Closet],
  durable: false,
  key: RoomKey,
  metadata: RoomMetadata
}) {}

const roomLayer = Rooms.toLayer(Room, {
  init: () => Effect.succeed<ReadonlyArray<string>>([]),
  handlers: {
    Enter: ({ who }, { state }) =>
      Effect.map(Ref.updateAndGet(state, (occupants) => [...occupants, who]), (occupants) => occupants.length),
    Name: (_, { name }) => Effect.succeed(name),
    Where: (_, { node }) => Effect.succeed(node)
  }
})

const closetImplementation = {
  init: () => Effect.void,
  handlers: { Where: (_: void, { node }: Process.Self<void>) => Effect.succeed(node) }
}

/** The layer that hosts the sworm `Rooms` with both of its process types. */
export const roomsLayer = Rooms.layer.pipe(Layer.provide([roomLayer, Rooms.toLayer(Closet, closetImplementation)]))

/** The layer that hosts `OlderRooms`, for a node that simulates an older version of the program. */
export const olderRoomsLayer = OlderRooms.layer.pipe(Layer.provide(OlderRooms.toLayer(Closet, closetImplementation)))
