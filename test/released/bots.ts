/** A chat bot with a `temporary` process for each conversation. This file runs on 0.5.0 and all later versions. */
import { Effect, Layer, Ref, Schema, type Scope } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"

const Chat = Process.make("Chat", {
  state: Schema.Int,
  restart: "temporary",
  protocol: [Rpc.make("Say", { success: Schema.Int })]
})
export class Chats extends Sworm.Service<Chats>()("Chats", { processes: [Chat], durable: true }) {}

export const layerBot = (database: string, listen: () => Effect.Effect<unknown, never, Scope.Scope>) =>
  Chats.layer.pipe(
    Layer.provide(Chats.toLayer(Chat, {
      init: () => Effect.succeed(0),
      run: () => Effect.asVoid(Effect.suspend(listen)),
      handlers: { Say: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
    })),
    Layer.provideMerge(Setup.layer({ database, listen: "127.0.0.1:0" }))
  )

/** Returns the number of the message in its conversation. */
export const say = Chats.use((chats) => chats.ensure(Chat, "ada", {}).Say())
