/** A process type that is a plain process before a deploy, and a room afterwards. */
import { Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import * as Room from "@sworm/sworm/room"

export const PlainCounter = Process.make("Counter", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { success: Schema.Int }).middleware(Room.Connected)]
})
export const Counter = Room.from(PlainCounter, { join: Rpc.make("Join", { success: Schema.Int }), event: Schema.Int })

export const PlainApi = Remote.expose(PlainCounter, ["Add"])
export const CounterApi = Remote.expose(Counter, ["Add"], { room: true })
