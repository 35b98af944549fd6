// A group of a durable sworm also has the members that no node runs yet.
import { assert } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Scope } from "effect"
import { Rpc } from "effect/rpc"
import { Membership, Process, SnapshotStore, Sworm } from "@sworm/sworm"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { harnessOn } from "./nodes.ts"

const Bell = Process.make("Bell", { protocol: [Rpc.make("Ring")] })
class Bells extends Sworm.Service<Bells>()("Bells", { processes: [Bell], durable: true }) {}
const BellLayer = Bells.toLayer(Bell, { init: () => Effect.sleep("1 second"), handlers: { Ring: () => Effect.void } })

for (const isKilled of [false, true]) {
  itVirtual(
    `publish reaches durable members that are about to start again, after ${isKilled ? "a crash" : "a restart"}`,
    () =>
      Effect.scoped(Effect.gen(function* () {
        const etcd = yield* EtcdMemory.make
        const harness = yield* harnessOn((name) => etcd.client({ name, requestTimeout: "500 millis" }))
        const stores = Layer.succeed(SnapshotStore.SnapshotStore)(SnapshotStore.makeMemory())
        const start = Effect.fnUntraced(function* (id: string) {
          const scope = yield* Scope.fork(yield* Effect.scope)
          const { kill, services } = yield* Scope.provide(harness.start({ id, seeds: [], stores }), scope)
          yield* Context.get(services, Membership.Membership).awaitSynced
          const app = Bells.layer.pipe(Layer.provide(BellLayer), Layer.provide(Layer.succeedContext(services)))
          const built = yield* Layer.buildWithScope(Layer.fresh(app), scope)
          return { bells: Context.get(built, Bells), end: isKilled ? kill : Scope.close(scope, Exit.void) }
        })
        const before = yield* start("a")
        for (const name of ["ant", "bee", "cat"]) yield* before.bells.register(name, Bell, {})
        for (const name of ["ant", "bee"]) yield* before.bells.join("all", name)
        yield* before.end ?? Effect.void
        // until the lease of the node has expired
        yield* Effect.sleep("1 minute")
        const { bells } = yield* start("b")
        assert.deepStrictEqual(yield* bells.running().members("all"), [])
        assert.strictEqual(yield* bells.publish(Bell, "all", "Ring"), 2)
      }))
  )
}
