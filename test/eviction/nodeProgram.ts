/** A program with one node of the setup, which hosts durable counters. */
import { Effect, Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { Transport } from "../../src/Transport.ts"
import { serveCommands } from "./commands.ts"

const Tally = Process.make("Tally", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { success: Schema.Int }), Rpc.make("Where", { success: Schema.String })]
})
class Tallies extends Sworm.Service<Tallies>()("Tallies", { processes: [Tally], durable: true }) {}

let node: Setup.SetupNode<Tallies>
let transport: Transport

const tally = (name: string) => node.sworm(Tallies).ensure(Tally, name, {})

serveCommands({
  start: async (options: Setup.SetupOptions) => {
    const code = Tallies.toLayer(Tally, {
      init: () => Effect.succeed(0),
      handlers: {
        Add: (_, { state }) => Ref.updateAndGet(state, (sum) => sum + 1),
        Where: () => Effect.succeed(options.id!)
      }
    })
    node = await Setup.start(Layer.provide(Tallies.layer, code), options)
    transport = Option.getOrThrow(await node.run(Effect.serviceOption(Transport)))
    return transport.deathProofs?.describePort()
  },
  peers: () => transport.peers().length,
  add: (name: string) => tally(name).Add(),
  where: (name: string) => tally(name).Where()
})
