/**
 * A node on gossip that hosts append-only lists, or only calls them if it has the flag `--client`. Neither the sworm nor the
 * backend has any option beyond the addresses.
 */
import { Effect, Latch, Layer, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { parseArgs } from "node:util"
import { Handoff, Membership, Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { nodeInternalsOf } from "../../src/services/inspection/nodeInternals.ts"
import { type CommandsOf, Quiet, runUntilStopped, serve } from "./commands.ts"

export type Settings = Pick<Setup.SetupOptions, "listen" | "observe" | "peers" | "secret" | "tls">

const { values } = parseArgs({
  options: { id: { type: "string" }, settings: { type: "string" }, client: { type: "boolean" } }
})

/** Opens when this node begins to handle `Work`. */
const isWorking = Latch.makeUnsafe()

const List = Process.make("List", {
  state: Schema.Array(Schema.String),
  protocol: [
    Rpc.make("Append", {
      payload: { value: Schema.String },
      success: Schema.Struct({ length: Schema.Int, host: Schema.String })
    }),
    Rpc.make("Read", { success: Schema.Array(Schema.String) }),
    Rpc.make("Work")
  ]
})

class Lists extends Sworm.Service<Lists>()("Lists", { processes: [List] }) {}

const ListLayer = Lists.toLayer(List, {
  init: () => Effect.succeed([]),
  handlers: {
    Append: ({ value }, { node, state }) =>
      Ref.modify(state, (list) => [{ length: list.length + 1, host: node }, [...list, value]]),
    Read: (_, { state }) => Ref.get(state),
    Work: () => Effect.uninterruptible(Effect.andThen(isWorking.open, Effect.sleep("12 seconds")))
  }
})

const main = Effect.gen(function* () {
  const [membership, handoff, lists] = [yield* Membership.Membership, yield* Handoff.Handoff, yield* Lists]
  return yield* serve({
    // `seeEachOther` needs these two commands.
    membership: () =>
      Effect.map(membership.members, (members) => members.map(({ id, status, synced }) => ({ id, status, synced }))),
    hosts: () => Effect.map(lists.explain("nobody"), ({ candidates }) => candidates.map(({ node }) => node)),
    /** Whether this node counts a member as dead, and no dead member has a vote. */
    hasOutvoted: (id: string) =>
      Effect.map(
        membership.members,
        (members) =>
          !members.some((member) => member.id === id && member.status !== "dead") &&
          nodeInternalsOf(membership)!.deadVoters().length === 0
      ),
    /** Drains this node, and returns the final report. */
    drain: () => Effect.map(Stream.runCollect(handoff.drain({ deadline: "60 seconds" })), (reports) => reports.at(-1)!),

    append: ({ name, value }: { readonly name: string; readonly value: string }) =>
      lists.ensure(List, name, {}).Append({ value }),
    read: (name: string) => lists.ensure(List, name, {}).Read(),
    /** Begins a long call of a process on this node, which delays the node's shutdown. */
    beginWork: () =>
      Effect.gen(function* () {
        const { id } = yield* membership.self
        for (let count = 0;; count++) {
          const list = lists.ensure(List, `work-${id}-${count}`, {})
          if ((yield* list.Append({ value: id })).host !== id) continue
          yield* Effect.forkDetach(Effect.ignore(list.Work()))
          return yield* isWorking.await
        }
      })
  })
})

/** Commands that the test can send. */
export type Commands = CommandsOf<Effect.Success<typeof main>>

const Backend = Setup.layerWithoutDatabase({ id: values.id, ...JSON.parse(values.settings!) as Settings })
const Program = values.client ? Lists.layerClient : Layer.provide(Lists.layer, ListLayer)
runUntilStopped(Effect.provide(
  main,
  Program.pipe(Layer.provideMerge(Backend), Layer.provideMerge(Quiet))
))
