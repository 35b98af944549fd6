// A cluster that has lost every node, by leaving or crashing, runs all registered names again once a node is back.
import { assert, describe } from "@effect/vitest"
import { Context, Effect, Exit, Layer, Option, Scope } from "effect"
import { Rpc } from "effect/rpc"
import { Membership, Process, Sworm } from "@sworm/sworm"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { harnessOn } from "./nodes.ts"

const Bell = Process.make("Bell", { protocol: [Rpc.make("Ring")] })
class Bells extends Sworm.Service<Bells>()("Bells", { processes: [Bell] }) {}
const BellLayer = Bells.toLayer(Bell, { init: () => Effect.void, handlers: { Ring: () => Effect.void } })

describe("a restarted cluster runs its processes again", () => {
  for (const isKilled of [false, true]) {
    itVirtual(
      isKilled ? "after a crash of all nodes" : "after all nodes have left",
      () =>
        Effect.scoped(Effect.gen(function* () {
          const etcd = yield* EtcdMemory.make
          const harness = yield* harnessOn((name) => etcd.client({ name, requestTimeout: "500 millis" }))
          const start = Effect.fnUntraced(function* (id: string) {
            const scope = yield* Scope.fork(yield* Effect.scope)
            const { kill, services } = yield* Scope.provide(harness.start({ id, seeds: [] }), scope)
            yield* Context.get(services, Membership.Membership).awaitSynced
            const app = Bells.layer.pipe(Layer.provide(BellLayer), Layer.provide(Layer.succeedContext(services)))
            const built = yield* Layer.buildWithScope(Layer.fresh(app), scope)
            return { bells: Context.get(built, Bells), end: isKilled ? kill : Scope.close(scope, Exit.void) }
          })
          const before = [yield* start("a"), yield* start("b")] as const
          const names = ["ant", "bee", "cat", "dog"]
          for (const name of names) yield* before[0].bells.register(name, Bell, {})
          for (const { end } of before) yield* end ?? Effect.void
          const { bells } = yield* start("c")
          for (const name of names) {
            yield* waitUntil(`"${name}" runs`, Effect.map(bells.running().whereis(name), Option.isSome))
            yield* bells.client(Bell, name).Ring()
            assert.strictEqual(Option.getOrThrow(yield* bells.running().whereis(name)).node, "c")
          }
        }))
    )
  }
})
