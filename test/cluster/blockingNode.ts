/** A node on gossip whose processes block the event loop in their `init`, for as long as their args say. */
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { parseArgs } from "node:util"
import { Membership, Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { type CommandsOf, Quiet, runUntilStopped, serve } from "./commands.ts"

const { values: { id, join = [] } } = parseArgs({
  options: { id: { type: "string" }, join: { type: "string", multiple: true } }
})

const Model = Process.make("Model", {
  args: { blockMs: Schema.Int },
  protocol: [Rpc.make("Where", { success: Schema.String })]
})

class Models extends Sworm.Service<Models>()("Models", { processes: [Model], durable: false }) {}

const ModelLayer = Models.toLayer(Model, {
  init: ({ args: { blockMs } }) => {
    for (const untilMs = Date.now() + blockMs; Date.now() < untilMs;);
    return Effect.void
  },
  handlers: { Where: (_, { node }) => Effect.succeed(node) }
})

const main = Effect.gen(function* () {
  const [membership, models] = [yield* Membership.Membership, yield* Models]
  return yield* serve({
    // `seeEachOther` needs these two commands.
    membership: () =>
      Effect.map(membership.members, (members) => members.map(({ id, status, synced }) => ({ id, status, synced }))),
    hosts: () => Effect.map(models.explain("nobody"), ({ candidates }) => candidates.map(({ node }) => node)),

    /** Calls a new process, and returns its node. */
    firstCall: (
      { blockMs, name, timeout }: { readonly name: string; readonly blockMs: number; readonly timeout: number }
    ) => models.ensure(Model, name, { blockMs }, { timeout }).Where()
  })
})

/** Commands that the test can send. */
export type Commands = CommandsOf<Effect.Success<typeof main>>

// Without `joinGrace`, first calls need no lookup as soon as the nodes see each other.
const Backend = Setup.layerWithoutDatabase({ id, listen: "127.0.0.1:0", peers: join, joinGrace: 1 })
runUntilStopped(Effect.provide(
  main,
  Models.layer.pipe(Layer.provide(ModelLayer), Layer.provideMerge(Backend), Layer.provideMerge(Quiet))
))
