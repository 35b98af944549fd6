/**
 * A node with `Setup` and `durable: true`, whose boxes keep each value in a versioned state and in a collection. It runs on
 * 7753f74 and on all later versions. Its index and its cron timers need 22978dd. `depots.ts` starts it.
 */
import { Cron, Effect, Layer, Option, Ref, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { parseArgs } from "node:util"
import { Collection, Membership, Process, Sworm, Versions } from "@sworm/sworm"
import * as Library from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { type CommandsOf, Quiet, runUntilStopped, serve } from "./commands.ts"

const text = { type: "string", default: "" } as const
const { values: { aheadMs, hasIndex, id, join: seeds, place, setup } } = parseArgs({
  options: {
    ...{ id: text, setup: text, place: text, aheadMs: text, hasIndex: text },
    join: { type: "string", multiple: true, default: [] }
  }
})

const now = Date.now
Date.now = () => now() + Number(aheadMs)

const Ints = Schema.Array(Schema.Int)

/** `life` is the argument from which the state has begun, and `args` the one that the process has now. */
const Contents = Schema.Struct({ life: Schema.Int, args: Schema.Int, values: Ints, entries: Ints })
export type Contents = typeof Contents.Type

// States and entries are stored in the second of three versions, so their reader has to find the tag, and to convert them.
const State = Schema.Struct({ life: Schema.Int, values: Ints })
const stateVersions = Versions.from(Schema.Int)
  .to(Schema.Tuple([Schema.Int, Ints]), (life) => [life, []] as const)
  .to(State, ([life, values]) => ({ life, values }), ({ life, values }) => [life, values] as const)
const entryVersions = Versions.from(Schema.Boolean).to(Schema.String, String).to(Schema.Int, Number, String)

const Box = Process.make("Box", {
  args: { life: Schema.Int },
  state: State,
  versions: stateVersions,
  restart: "transient",
  idleTimeout: "300 millis",
  protocol: [
    Rpc.make("Append", { payload: { value: Schema.Int }, success: Contents }),
    Rpc.make("Read", { success: Contents }),
    Rpc.make("Schedule", { payload: { cron: Schema.String, value: Schema.Int } }),
    Rpc.make("Clear"),
    Rpc.make("Stop", { success: Contents })
  ]
})
const entries = Collection.of(Box, "entries", Schema.Int, { keys: "integer", versions: entryVersions })

// A named import would fail on 7753f74, which doesn't export `Index`.
const { Index } = Library
const byLife = hasIndex === "true" ? Index.of(Box, "byLife", ({ life, values }) => [life, values.length]) : undefined

const Counter = Process.make("Counter", {
  state: Schema.Int,
  snapshot: { every: "call", groupCommit: true },
  protocol: [
    Rpc.make("Count", { payload: { key: Schema.Int }, success: Schema.Int, primaryKey: ({ key }) => `${key}` })
  ]
})

class Depot extends Sworm.Service<Depot>()("Depot", { processes: [Box, Counter], durable: true }) {}

type BoxSelf = Parameters<typeof entries.list>[0] & { readonly args: { readonly life: number } }

const contentsOf = Effect.fnUntraced(function* (self: BoxSelf) {
  const page = yield* entries.list(self, { limit: 1000 })
  return { ...yield* Ref.get(self.state), args: self.args.life, entries: page.entries.map(({ value }) => value) }
})

const BoxLayer = Depot.toLayer(Box, {
  init: ({ args: { life } }) => Effect.succeed({ life, values: [] }),
  handlers: {
    Append: Effect.fnUntraced(function* ({ value }, self) {
      const before = yield* Ref.getAndUpdate(self.state, ({ life, values }) => ({ life, values: [...values, value] }))
      yield* entries.set(self, before.values.length, value)
      return yield* contentsOf(self)
    }),
    Read: (_, self) => contentsOf(self),
    Schedule: ({ cron, value }, { timers }) => timers.cron!("Append", Cron.parseUnsafe(cron), { value }),
    Clear: (_, self) =>
      Effect.andThen(entries.clear(self), Ref.update(self.state, ({ life }) => ({ life, values: [] }))),
    Stop: (_, self) => Effect.tap(contentsOf(self), self.stop)
  }
})
const CounterLayer = Depot.toLayer(Counter, {
  init: () => Effect.succeed(0),
  handlers: { Count: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
})

const App = Depot.layer.pipe(
  Layer.provide([BoxLayer, CounterLayer]),
  Layer.provideMerge(
    Setup.layer({ id, database: place, listen: "127.0.0.1:0", peers: setup === "postgres" ? undefined : seeds })
  ),
  Layer.provideMerge(Quiet)
)

/** `value` is what a command appends, and the `life` of a box that it creates. */
interface Operands {
  readonly name: string
  readonly value: number
}

const main = Effect.gen(function* () {
  const membership = yield* Membership.Membership
  const depot = yield* Depot
  const counter = depot.ensure(Counter, "counter", {})

  return yield* serve({
    // the same responses as in the program of the cluster tests
    membership: () =>
      Effect.map(membership.members, (members) => members.map(({ id, status, synced }) => ({ id, status, synced }))),
    hosts: () => Effect.map(depot.explain("nobody"), ({ candidates }) => candidates.map(({ node }) => node)),

    register: ({ lease, name, value }: Operands & { readonly lease?: number }) =>
      Effect.asVoid(depot.register(name, Box, { life: value }, { lease })),
    ensure: ({ name, value }: Operands) => depot.ensure(Box, name, { life: value }).Append({ value }),
    append: ({ name, value }: Operands) => depot.client(Box, name).Append({ value }),
    read: (name: string) => depot.client(Box, name).Read(),
    /** Sets a cron timer that appends the value. */
    schedule: ({ name, ...timer }: Operands & { readonly cron: string }) => depot.client(Box, name).Schedule(timer),
    /** Returns all entries of the index, without waking a process. */
    indexed: () =>
      Stream.runCollect(
        Stream.map(Index.find(Depot, byLife!), ({ key: [life, size], name }) => ({ name, life, size }))
      ),
    clear: (name: string) => depot.client(Box, name).Clear(),
    stop: (name: string) => depot.client(Box, name).Stop(),
    unregister: (name: string) => depot.unregister(name),
    isInMemory: (name: string) => Effect.map(depot.whereis(name), Option.isSome),
    count: (keys: ReadonlyArray<number>) =>
      Effect.forEach(keys, (key) => counter.Count({ key }), { concurrency: "unbounded" })
  })
})

/** Commands that the test can send. */
export type Commands = CommandsOf<Effect.Success<typeof main>>

runUntilStopped(Effect.provide(main, App))
