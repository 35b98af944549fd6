/** Defines a sworm of the rooms of a house, which has schemas for its keys and metadata. */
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

/** A second process type, which the older program implements too. */
export const Closet = Process.make("Closet", { protocol: [Rpc.make("Where", { success: Schema.String })] })

export class Rooms extends Sworm.Service<Rooms>()("conformance/Rooms", {
  processes: [Room, Closet],
  key: RoomKey,
  metadata: RoomMetadata
}) {}

/** The same sworm in an older program, which lacks the type `Room`. */
class OlderRooms extends Sworm.Service<OlderRooms>()("conformance/Rooms", {
  processes: [Closet],
  key: RoomKey,
  metadata: RoomMetadata
}) {}

const room = Rooms.toLayer(Room, {
  init: () => Effect.succeed<ReadonlyArray<string>>([]),
  handlers: {
    Enter: ({ who }, { state }) =>
      Effect.map(Ref.updateAndGet(state, (occupants) => [...occupants, who]), (occupants) => occupants.length),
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
