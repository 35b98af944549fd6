/** A room that uses each kind of data that rooms store, and its web client. Both run on 0.4.0 and all later versions. */
import { Effect, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Versions } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"

const user = Schema.String
const Lines = Schema.Array(Schema.String)
const ids = Schema.optionalKey(Schema.Array(Schema.Int))
const Connection = Schema.Struct({ user })

/** Signals were released together with `Room.Member`. */
export const hasSignals: boolean = "Member" in Room

export const Chat = Room.from(
  Process.make("Chat", {
    state: Lines,
    protocol: [
      Rpc.make("Say", { payload: { text: Schema.String, to: ids, except: ids } }).middleware(Room.Connected),
      Rpc.make("Kick", { payload: { id: Schema.Int } })
    ]
  }),
  {
    join: Rpc.make("Join", { payload: { user }, success: Lines, error: Schema.Literal("banned") }),
    event: Schema.String,
    ...hasSignals && { signal: Schema.String },
    reduce: (lines, line) => [...lines, line],
    owner: Effect.succeed("owner"),
    connection: Connection,
    versions: Versions.from(user).to(Connection, (user) => ({ user })),
    presence: Schema.Struct({ user, isTyping: Schema.optionalKey(Schema.Boolean) }),
    grace: "5 minutes"
  }
)

export const ChatApi = Remote.expose(Chat, ["Say", "Kick"], { room: true })

export const connect = (options: Parameters<typeof Remote.connect>[1]) => Remote.connect(ChatApi, options)
