/** A node with durable append-only lists, which can hold a list in its `init` while the test causes a fault. */
import { Effect, Latch, Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { parseArgs } from "node:util"
import { Handoff, Membership, Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { type CommandsOf, Quiet, runUntilStopped, serve } from "../commands.ts"

const { values } = parseArgs({ options: { id: { type: "string" }, settings: { type: "string" } } })

/** A caller soon gives up on a node that it can't reach, so that other names stay busy during a fault. */
const timeout = "2 seconds"

/** `init` can't tell a failover from a wake, so both count as `"wake"`. */
const Origin = Schema.Literals(["start", "wake", "move"])
export type Origin = typeof Origin.Type

const Instance = Schema.Struct({ node: Schema.String, epoch: Schema.Int })

const List = Process.make("List", {
  state: Schema.Array(Schema.String),
  idleTimeout: "500 millis",
  protocol: [
    Rpc.make("Append", {
      payload: { value: Schema.String },
      success: Schema.Struct({ length: Schema.Int, ref: Instance, origin: Origin })
    }),
    Rpc.make("Read", { success: Schema.Struct({ values: Schema.Array(Schema.String), ref: Instance }) })
  ]
})

class Lists extends Sworm.Service<Lists>()("Lists", { processes: [List], durable: true }) {}

/** How the latest instance of each list has begun on this node. */
const origins = new Map<string, Origin>()
let trap: { readonly name: string; readonly latch: Latch.Latch; caught?: Origin } | undefined

const ListLayer = Lists.toLayer(List, {
  init: ({ handoff, name, snapshotAge }) =>
    Effect.suspend(() => {
      const origin = handoff === undefined ? "start" : snapshotAge === undefined ? "move" : "wake"
      origins.set(name, origin)
      if (trap?.name !== name) return Effect.succeed([])
      trap.caught ??= origin
      return Effect.as(trap.latch.await, [])
    }),
  handlers: {
    Append: ({ value }, { epoch, name, node, state }) =>
      Ref.modify(
        state,
        (list) => [{ length: list.length + 1, ref: { node, epoch }, origin: origins.get(name)! }, [...list, value]]
      ),
    Read: (_, { epoch, node, state }) => Effect.map(Ref.get(state), (values) => ({ values, ref: { node, epoch } }))
  }
})

const main = Effect.gen(function* () {
  const [handoff, membership, lists] = [yield* Handoff.Handoff, yield* Membership.Membership, yield* Lists]
  return yield* serve({
    // `seeEachOther` needs these two commands.
    membership: () =>
      Effect.map(membership.members, (members) => members.map(({ id, status, synced }) => ({ id, status, synced }))),
    hosts: () => Effect.map(lists.explain("nobody"), ({ candidates }) => candidates.map(({ node }) => node)),

    /** Makes the `init` of this list wait until `release`. */
    trap: (name: string) => Effect.sync(() => void (trap = { name, latch: Latch.makeUnsafe() })),
    /** Returns the origin of the first instance that has reached the trap. */
    caught: () => Effect.succeed(trap?.caught ?? null),
    release: () => Effect.asVoid(trap?.latch.open ?? Effect.void),

    append: ({ name, value }: { readonly name: string; readonly value: string }) =>
      Effect.timeout(lists.ensure(List, name, {}).Append({ value }), timeout),
    read: (name: string) => Effect.timeout(lists.ensure(List, name, {}).Read(), timeout),
    move: ({ name, to }: { readonly name: string; readonly to: string }) => handoff.move("Lists", name, to),
    whereis: ({ guarantee, name }: { readonly name: string; readonly guarantee: "cached" | "linearizable" }) =>
      Effect.map(Effect.timeout(lists.whereis(name, guarantee), timeout), ({ ref }) => Option.getOrNull(ref))
  })
})

/** Commands that the test can send. */
export type Commands = CommandsOf<Effect.Success<typeof main>>

const Backend = Setup.layer({ id: values.id, ...JSON.parse(values.settings!) as Setup.SetupOptions })
runUntilStopped(Effect.provide(
  main,
  Lists.layer.pipe(Layer.provide(ListLayer), Layer.provideMerge(Backend), Layer.provideMerge(Quiet))
))
