/** A card table, as servers and pages know it. Its state has all hands, and each player receives only a `Sight`. */
import { Context, Schema } from "effect"
import { Rpc, RpcMiddleware } from "effect/rpc"
import { Process } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"
import { Game, Sight } from "./rules.ts"

export class Denied extends Schema.TaggedError<Denied>()("Denied", { message: Schema.String }) {}
export class Player extends Context.Service<Player, string>()("Player") {}
export class Auth extends RpcMiddleware.Service<Auth, { provides: Player }>()("Auth", { error: Denied }) {}

const protocol = [
  Rpc.make("Deal").middleware(Auth).middleware(Room.Member),
  Rpc.make("Play", { payload: { card: Schema.String } }).middleware(Auth).middleware(Room.Member),
  Rpc.make("Draw").middleware(Auth).middleware(Room.Member),
  Rpc.make("Forfeit", { payload: { player: Schema.String } })
] as const

export const Table = Room.from(Process.make("Table", { state: Game, protocol }), {
  join: Rpc.make("Join", { success: Sight }).middleware(Auth),
  owner: Player,
  connection: Schema.Struct({ player: Schema.String }),
  presence: Schema.Struct({ player: Schema.String }),
  event: Sight,
  reduce: (_, sight) => sight,
  grace: "15 seconds"
})

// Pages can't send `Forfeit`, which is the message of a timer.
export const TableApi = Remote.expose(Table, ["Deal", "Play", "Draw"], { room: true, create: true })
