/** A chat room, as servers and pages know it. Its state is its latest lines, and each new line is an event. */
import { Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"

const text = (max: number) => Schema.String.check(Schema.isNonEmpty(), Schema.isMaxLength(max))
const [who, said] = [text(30), { id: text(50), text: text(1000) }]

export const Line = Schema.Struct({ ...said, who, at: Schema.Number })
export type Line = typeof Line.Type
export const append = (lines: ReadonlyArray<Line>, line: Line): ReadonlyArray<Line> => [...lines, line].slice(-100)

// The page chooses a random id, so a line that the page sends again is said once. Without logins, all pages share the ids.
const Say = Rpc.make("Say", { payload: said, primaryKey: ({ id }) => id }).middleware(Room.Member)
  .annotate(Process.KeyPerCaller, false)

export const Chat = Room.from(Process.make("Chat", { state: Schema.Array(Line), protocol: [Say] }), {
  join: Rpc.make("Join", { payload: { who }, success: Schema.Array(Line) }),
  connection: Schema.Struct({ who }),
  presence: Schema.Struct({ who, isTyping: Schema.optionalKey(Schema.Boolean) }),
  event: Line,
  reduce: append
})

export const ChatApi = Remote.expose(Chat, ["Say"], { room: true, create: true, list: true })
