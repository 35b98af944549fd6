/** The fixtures that the quick and long tests of stored names share. */
import { Context, Effect, Layer, Schema, Scope, Stream } from "effect"
import { Membership, Process, Registry, SnapshotStore, Sworm } from "@sworm/sworm"
import { Buffer } from "node:buffer"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { harnessOn } from "./nodes.ts"

export const Lot = Process.make("Lot", { protocol: [] })
export const Hall = Process.make("Hall", { protocol: [] })
const metadata = Schema.Struct({ price: Schema.BigInt })
export class Lots extends Sworm.Service<Lots>()("Lots", { processes: [Lot, Hall], durable: true, metadata }) {}
const implementation = { init: () => Effect.void, handlers: {} }
export const Hosting = Lots.layer.pipe(
  Layer.provide([Lots.toLayer(Lot, implementation), Lots.toLayer(Hall, implementation)])
)

export const inOrder = (names: ReadonlyArray<string>) =>
  names.toSorted((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)))
export const namesOf = <E>(entries: Stream.Stream<{ readonly name: string }, E>) =>
  Stream.runCollect(Stream.map(entries, ({ name }) => name))

export const partsOf = (context: Context.Context<Lots | Registry.Registry>) => ({
  lots: Context.get(context, Lots),
  stored: Context.get(context, Registry.Registry).stored!
})

/** Returns a function that starts the nodes of one cluster. */
export const onEtcd = Effect.gen(function* () {
  const etcd = yield* EtcdMemory.make
  const harness = yield* harnessOn((name) => etcd.client({ name, requestTimeout: "500 millis" }))
  const stores = Layer.succeed(SnapshotStore.SnapshotStore)(SnapshotStore.makeMemory())
  return Effect.fnUntraced(function* (id: string, app: Layer.Layer<Lots, never, Sworm.Backend> = Hosting) {
    const scope = yield* Scope.fork(yield* Effect.scope)
    const { kill, services } = yield* Scope.provide(harness.start({ id, seeds: [], stores }), scope)
    yield* Context.get(services, Membership.Membership).awaitSynced
    const layer = Layer.fresh(Layer.provideMerge(app, Layer.succeedContext(services)))
    return { ...partsOf(yield* Layer.buildWithScope(layer, scope)), kill: kill! }
  })
})
