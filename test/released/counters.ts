/** A process type that is a plain process before a deploy, and a room afterwards. */
import { Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process } from "@sworm/sworm"
import * as Remote from "@sworm/sworm/remote"
import { Room } from "./roomModule.ts"

const Plain = Process.make("Counter", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
const WithRoom = Room?.from(Plain, { join: Rpc.make("Join", { success: Schema.Int }), event: Schema.Int })

export const Counter = WithRoom ?? Plain as unknown as NonNullable<typeof WithRoom>
export const CounterApi = Remote.expose(Counter, ["Add"], (Room ? { room: true } : {}) as { room: true })
