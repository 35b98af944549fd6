/** A node of Sworm for the core figures, with the default options. */
import { Context, Effect, Layer, Ref, Schema } from "effect"
import { parseArgs } from "node:util"
import { Membership, Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { start } from "../program.ts"
import { Add, serve } from "./caller.ts"

const { values: { database, id, peer, plain } } = parseArgs({
  options: {
    id: { type: "string", default: "a" },
    peer: { type: "string" },
    // The backend is gossip unless this option has a URL of PostgreSQL.
    database: { type: "string" },
    plain: { type: "boolean", default: false }
  }
})

const Counter = Process.make("Counter", { state: Schema.Int, protocol: [Add] })

class Counters extends Sworm.Service<Counters>()("Counters", {
  processes: [Counter],
  durable: false,
  ...plain && { snapshot: false as const }
}) {}

const CounterLayer = Counters.toLayer(Counter, {
  init: () => Effect.succeed(0),
  handlers: {
    Add: ({ by }, { state }) => Ref.modify(state, (count) => [{ node: id, count: count + by }, count + by])
  }
})

const listen = "127.0.0.1:0"
const backend = database === undefined
  ? Setup.layerWithoutDatabase({ id, listen, peers: peer === undefined ? [] : [peer] })
  : Setup.layer({ id, listen, database })
const { context, end, run } = await start(Counters.layer.pipe(Layer.provide(CounterLayer), Layer.provideMerge(backend)))
const counters = Context.get(context, Counters)
const { awaitSynced, self } = Context.get(context, Membership.Membership)
const { address } = await run(Effect.andThen(awaitSynced, self))

serve(id, { address, add: (name, by) => counters.ensure(Counter, name, {}).Add({ by }), run, leave: end })
