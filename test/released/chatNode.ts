/** A node that hosts and serves the rooms of `chats.ts`, and that a test drives. */
import { Effect, Layer, Option, Ref } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import { parseArgs } from "node:util"
import { Handoff, Sworm } from "@sworm/sworm"
import * as Room from "@sworm/sworm/room"
import * as Setup from "@sworm/sworm/setup"
import * as Web from "@sworm/sworm/web"
import { Chat, ChatApi, hasSignals } from "./chats.ts"
import { type CommandsOf, Quiet, runUntilStopped, serve } from "./commands.ts"

const text = { type: "string", default: "" } as const
const { values: { id, join, place, setup } } = parseArgs({
  options: { id: text, place: text, setup: text, join: { type: "string", multiple: true, default: [] } }
})

class Chats extends Sworm.Service<Chats>()("Chats", { processes: [Chat], durable: true, redistribution: "passive" }) {}

let isCloseBroken = false

const post = (self: Sworm.SelfOf<typeof Chat>, line: string, audience?: Room.Audience) =>
  Effect.andThen(Ref.update(self.state, (lines) => [...lines, line]), Chat.emit(self, line, audience)).pipe(
    Effect.andThen(hasSignals ? Chat.signal(self, `signal of ${line}`, audience) : Effect.void)
  )

const ChatLayer = Chats.toLayer(Chat, {
  init: () => Effect.succeed([]),
  handlers: {
    ...Room.handlers(Chat, {
      connect: ({ payload }) => payload.user === "troll" ? Effect.fail("banned" as const) : Effect.succeed(payload),
      snapshot: (_, self) => Ref.get(self.state),
      close: ({ data, reason }, self) => isCloseBroken ? Effect.die("a bug") : post(self, `${data.user}: ${reason}`)
    }),
    Say: ({ text, ...audience }, self) =>
      Effect.flatMap(Chat.caller(self), ({ data }) => post(self, `${data.user}: ${text}`, audience)),
    Kick: ({ id }, self) => Effect.asVoid(Chat.kick(self, id))
  }
}).pipe(Layer.provide(Room.layer))

const listen = "127.0.0.1:0"
const Routes = Web.layer(Chats, ChatApi, { path: "/chats", allow: () => Effect.succeed(true) })
const App = HttpRouter.serve(Routes, { disableLogger: true, disableListenLog: true }).pipe(
  Layer.provideMerge(Web.layerServer({ listen })),
  Layer.provideMerge(Layer.provide(Chats.layer, ChatLayer)),
  Layer.provideMerge(Setup.layer({ id, database: place, listen, peers: setup === "postgres" ? undefined : join })),
  Layer.provideMerge(Quiet)
)

const main = Effect.gen(function* () {
  const [handoff, chats] = [yield* Handoff.Handoff, yield* Chats]
  return yield* serve({
    url: () => HttpServer.addressFormattedWith((server) => Effect.succeed(`${server}/chats`)),
    hosts: () => Effect.map(chats.explain("nobody"), ({ candidates }) => candidates.map(({ node }) => node)),
    /** Runs a room on this node. */
    take: Effect.fnUntraced(function* (name: string) {
      yield* chats.whereisOrRegister(name, Chat, {})
      if (Option.getOrThrow(yield* chats.whereis(name)).node !== id) yield* handoff.move("Chats", name, id)
    }),
    /** Makes the `close` hook die on this node, so that closes stay pending in the store. */
    breakClose: () => Effect.sync(() => void (isCloseBroken = true))
  })
})

/** Commands that the test can send. */
export type Commands = CommandsOf<Effect.Success<typeof main>>

runUntilStopped(Effect.provide(main, App))
