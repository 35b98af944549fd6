/** A node on etcd without a database, which hosts append-only lists with `"eachCall"`. */
import { Effect, Latch, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { parseArgs } from "node:util"
import { Membership, Placement, Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { type CommandsOf, Quiet, runUntilStopped, serve } from "./commands.ts"

export interface Settings {
  readonly etcd: NonNullable<Setup.SetupOptions["etcd"]>
  readonly leaseSeconds: number
  readonly redistribution: "active" | "passive"
  /** The ids of all nodes. The placement chooses the first one that is available. */
  readonly preferredNodes: ReadonlyArray<string>
  /** Whether a list that arrives on this node waits in its `init` until the command `admitArrivals`. */
  readonly holdsArrivals: boolean
}

const { values } = parseArgs({ options: { id: { type: "string" }, settings: { type: "string" } } })
const { etcd, holdsArrivals, leaseSeconds, preferredNodes, redistribution } = JSON.parse(values.settings!) as Settings

const List = Process.make("List", {
  state: Schema.Array(Schema.String),
  snapshot: "eachCall",
  protocol: [
    Rpc.make("Append", {
      payload: { value: Schema.String },
      success: Schema.Struct({ length: Schema.Int, host: Schema.String })
    }),
    Rpc.make("Read", { success: Schema.Array(Schema.String) })
  ]
})

class Lists extends Sworm.Service<Lists>()("Lists", {
  processes: [List],
  durable: false,
  redistribution,
  placement: Placement.make(
    "preferred",
    (_, candidates) => preferredNodes.flatMap((node) => candidates.filter(({ id }) => id === node))[0]
  )
}) {}

const arrivals: Array<string> = []
let appendCount = 0
const admission = Latch.makeUnsafe(!holdsArrivals)

const ListLayer = Lists.toLayer(List, {
  init: ({ name }) => Effect.as(Effect.andThen(Effect.sync(() => arrivals.push(name)), admission.await), []),
  handlers: {
    Append: ({ value }, { node, state }) =>
      Effect.suspend(() => {
        appendCount++
        return Ref.modify(state, (list) => [{ length: list.length + 1, host: node }, [...list, value]])
      }),
    Read: (_, { state }) => Ref.get(state)
  }
})

const main = Effect.gen(function* () {
  const [membership, lists] = [yield* Membership.Membership, yield* Lists]
  return yield* serve({
    // `seeEachOther` needs these two commands.
    membership: () =>
      Effect.map(membership.members, (members) => members.map(({ id, status, synced }) => ({ id, status, synced }))),
    hosts: () => Effect.map(lists.explain("nobody"), ({ candidates }) => candidates.map(({ node }) => node)),

    /** Returns the names of the lists whose `init` has begun on this node. */
    arrivals: () => Effect.succeed(arrivals),
    /** Returns how many appends this node has executed, whether or not it has acknowledged them. */
    appendCount: () => Effect.succeed(appendCount),
    admitArrivals: () => admission.open,

    register: (name: string) => lists.register(name, List, {}),
    append: ({ name, value }: { readonly name: string; readonly value: string }) =>
      lists.client(List, name).Append({ value }),
    read: (name: string) => lists.client(List, name).Read()
  })
})

/** Commands that the test can send. */
export type Commands = CommandsOf<Effect.Success<typeof main>>

const Backend = Setup.layerWithoutDatabase({
  id: values.id,
  listen: "127.0.0.1:0",
  etcd,
  leaseTtl: `${leaseSeconds} seconds`
})
runUntilStopped(Effect.provide(
  main,
  Lists.layer.pipe(Layer.provide(ListLayer), Layer.provideMerge(Backend), Layer.provideMerge(Quiet))
))
