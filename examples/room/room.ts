/** The handlers of a chat room. Pages import only `api.ts`. */
import { Effect, Layer, Ref } from "effect"
import { Sworm } from "@sworm/sworm"
import * as Room from "@sworm/sworm/room"
import { append, Chat } from "./api.ts"

export class Chats extends Sworm.Service<Chats>()("Chats", { processes: [Chat], durable: true }) {}

export const ChatLayer = Chats.toLayer(Chat, {
  init: () => Effect.succeed([]),
  handlers: {
    ...Room.handlers(Chat, {
      connect: ({ payload }) => Effect.succeed(payload),
      snapshot: (_, self) => Ref.get(self.state)
    }),
    Say: Effect.fnUntraced(function* (said, self) {
      const line = { ...said, who: (yield* Chat.caller(self)).data.who, at: Date.now() }
      yield* Ref.update(self.state, (lines) => append(lines, line))
      yield* Chat.emit(self, line)
    })
  }
}).pipe(Layer.provide(Room.layer))
