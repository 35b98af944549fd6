/** What a chat room does. Pages import only `api.ts`. */
import { Effect, Ref } from "effect"
import { Sworm } from "@sworm/sworm"
import { type Line, Room } from "./api.ts"

// `Say` is answered once the line is in the store, so that the loss of all nodes loses nothing
export class Rooms extends Sworm.Service<Rooms>()("Rooms", { processes: [Room], durable: true }) {}

const latest = (lines: ReadonlyArray<Line>): ReadonlyArray<Line> => lines.slice(-100)

export const RoomLayer = Rooms.toLayer(Room, {
  init: () => Effect.succeed([]),
  handlers: {
    Say: (line, { state }) => Ref.update(state, (lines) => latest([...lines, { ...line, at: Date.now() }]))
  },
  // after a split: the lines of both sides
  resolveConflict: (mine, theirs) => {
    const lines = new Map([...theirs, ...mine].map((line) => [line.id, line]))
    return latest([...lines.values()].sort((a, b) => a.at - b.at))
  }
})
