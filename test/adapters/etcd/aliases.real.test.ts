// Nightly only.
// A process with more aliases than fit into one etcd transaction.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Option, type Scope } from "effect"
import { Rpc } from "effect/rpc"
import { Membership, Process, Sworm } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { needing } from "../../support/needs.ts"
import { harnessOn } from "./nodes.ts"
import { startServers, withEtcd } from "./servers.ts"

const Bell = Process.make("Bell", { protocol: [Rpc.make("Ring")] })
class Bells extends Sworm.Service<Bells>()("Bells", { processes: [Bell] }) {}
const BellLayer = Bells.toLayer(Bell, { init: () => Effect.void, handlers: { Ring: () => Effect.void } })

const MANY = 140
const aliases = Array.from({ length: MANY }, (_, at) => `alias${at}`)

const run = (clientOf: (id: string) => Effect.Effect<Etcd.EtcdClient, unknown, Scope.Scope>) =>
  Effect.gen(function* () {
    const harness = yield* harnessOn(clientOf)
    const start = Effect.fnUntraced(function* (id: string) {
      const { kill, services } = yield* harness.start({ id, seeds: [] })
      yield* Context.get(services, Membership.Membership).awaitSynced
      const app = Bells.layer.pipe(Layer.provide(BellLayer), Layer.provide(Layer.succeedContext(services)), Layer.fresh)
      return { id, kill, bells: Context.get(yield* Layer.build(app), Bells) }
    })
    const nodes = [yield* start("a"), yield* start("b")] as const
    const etcd = yield* clientOf("outside")
    const stored = Effect.map(etcd.range({ prefix: "sworm/default/n/" }), ({ count }) => count)

    const { node } = yield* nodes[0].bells.register("bell", Bell, {})
    for (const alias of aliases) yield* nodes[0].bells.alias(alias, "bell")
    assert.strictEqual(yield* stored, 1 + MANY)

    const [lost, left] = node === "a" ? nodes : [nodes[1], nodes[0]]
    yield* lost.kill ?? Effect.void
    const home = Effect.map(left.bells.running().whereis("alias7"), (ref) => Option.getOrUndefined(ref)?.node)
    yield* waitUntil("another has it", Effect.map(home, (id) => id === left.id))
    yield* left.bells.client(Bell, "alias139").Ring()

    yield* left.bells.unregister("bell")
    yield* waitUntil("nothing is left of it", Effect.map(stored, (count) => count === 0))
    for (const name of ["bell", "alias0", "alias139"]) {
      assert.isTrue(Option.isNone((yield* left.bells.whereis(name, "linearizable")).ref), name)
      yield* left.bells.register(name, Bell, {})
    }
  })

describe(`a process can have ${MANY} aliases`, () => {
  it.live("on the in-memory etcd", () =>
    Effect.scoped(Effect.gen(function* () {
      const etcd = yield* EtcdMemory.make
      yield* run((name) => etcd.client({ name, requestTimeout: "500 millis" }))
    })), 240_000)

  needing(withEtcd).live("on a server", () =>
    Effect.scoped(Effect.gen(function* () {
      const { endpoints } = yield* startServers()
      const client = Etcd.layerEtcdClient({ endpoints, requestTimeout: "500 millis" })
      yield* run(() => Effect.map(Layer.build(Layer.fresh(client)), (context) => Context.get(context, Etcd.EtcdClient)))
    })), 240_000)
})
