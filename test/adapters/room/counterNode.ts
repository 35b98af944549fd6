/** A node that hosts and serves the processes of `counters.ts`, and that a test drives. */
import { Effect, Layer, Option, Ref } from "effect"
import { HttpRouter, HttpServer } from "effect/http"
import { parseArgs } from "node:util"
import { Discovery, Handoff, Membership, Sworm } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as Room from "@sworm/sworm/room"
import * as Sql from "@sworm/sworm/sql"
import * as Web from "@sworm/sworm/web"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { type CommandsOf, Quiet, runUntilStopped, serve } from "../../cluster/commands.ts"
import * as Declared from "./counters.ts"

const text = { type: "string", default: "" } as const
const { values: { id, join: seeds, place } } = parseArgs({
  options: { id: text, place: text, join: { type: "string", multiple: true, default: [] } }
})

// The node "old" runs the program from before the deploy.
const hasRoom = id !== "old"
const { Counter, CounterApi } = hasRoom
  ? Declared
  : { Counter: Declared.PlainCounter, CounterApi: Declared.PlainApi } as unknown as typeof Declared

class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: true }) {}

const hooks = hasRoom ? Room.handlers(Counter, { snapshot: (_, self) => Ref.get(self.state) }) : undefined
const CounterLayer = Counters.toLayer(Counter, {
  init: () => Effect.succeed(0),
  handlers: {
    ...hooks!,
    Add: (_, self) =>
      Effect.tap(
        Ref.updateAndGet(self.state, (sum) => sum + 1),
        (sum) => hasRoom ? Counter.emit(self, sum) : Effect.void
      )
  }
})

const Routes = Web.layer(Counters, CounterApi, { path: "/counters", allow: () => Effect.succeed(true) })
const App = HttpRouter.serve(Routes, { disableLogger: true, disableListenLog: true }).pipe(
  Layer.provideMerge(Web.layerServer({ listen: "127.0.0.1:0" })),
  Layer.provideMerge(Layer.provide(Counters.layer, Layer.provide(CounterLayer, Room.layer))),
  Layer.provideMerge(Layer.provide(Gossip.layer(), Sql.layerSqlite({ file: place }))),
  Layer.provide(WebSocketTransport.layer({ id, listen: "127.0.0.1:0", discovery: Discovery.seeds(seeds) })),
  Layer.provideMerge(Quiet)
)

const main = Effect.gen(function* () {
  const [membership, handoff, counters] = [yield* Membership.Membership, yield* Handoff.Handoff, yield* Counters]
  const { port } = (yield* HttpServer.HttpServer).address as unknown as { readonly port: number }
  return yield* serve({
    // the same responses as in the program of the cluster tests
    membership: () =>
      Effect.map(membership.members, (members) => members.map(({ id, status, synced }) => ({ id, status, synced }))),
    hosts: () => Effect.map(counters.explain("nobody"), ({ candidates }) => candidates.map(({ node }) => node)),

    url: () => Effect.succeed(`ws://127.0.0.1:${port}/counters`),
    /** Runs a counter on this node. */
    take: Effect.fnUntraced(function* (name: string) {
      yield* counters.whereisOrRegister(name, Counter, {})
      if (Option.getOrThrow(yield* counters.running().whereis(name)).node !== id) {
        yield* handoff.move("Counters", name, id)
      }
    })
  })
})

/** Commands that the test can send. */
export type Commands = CommandsOf<Effect.Success<typeof main>>

runUntilStopped(Effect.provide(main, App))
