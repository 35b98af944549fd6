/** A chat room, as servers and pages know it: a process whose state is its latest lines. */
import { Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, View } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"

const text = (max: number) => Schema.String.check(Schema.isNonEmpty(), Schema.isMaxLength(max))

/** A line by a visitor, whose page chooses the `id`. */
const said = { id: text(50), who: text(30), text: text(1000) }
export const Line = Schema.Struct({ ...said, at: Schema.Number })
export type Line = typeof Line.Type

export const Room = Process.make("Room", {
  state: Schema.Array(Line),
  // a line that a page sends again is said once
  protocol: [Rpc.make("Say", { payload: said, primaryKey: ({ id }) => id })]
})

export const Latest = View.of(Room, "Latest", Schema.Array(Line), (lines) => lines)

/** What pages may do. */
export const RoomApi = Remote.expose(Room, ["Say"], { views: [Latest], create: true, list: true })
