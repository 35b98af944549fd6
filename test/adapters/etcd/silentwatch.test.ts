// A watch whose connection has become silent is replaced as soon as another node has newer data.
import { assert, describe } from "@effect/vitest"
import { Context, Effect, Layer, Option, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Membership, Process, Sworm } from "@sworm/sworm"
import * as Etcd from "@sworm/sworm/etcd"
import * as EtcdMemory from "../../../adapters/etcd/memory.ts"
import { waitUntil } from "../../cluster/wait.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { harnessOn } from "./nodes.ts"

const Bell = Process.make("Bell", { protocol: [Rpc.make("Ring")] })
class Bells extends Sworm.Service<Bells>()("Bells", { processes: [Bell] }) {}
const BellLayer = Bells.toLayer(Bell, { init: () => Effect.void, handlers: { Ring: () => Effect.void } })

describe("a watch that has become silent", () => {
  itVirtual("is replaced as soon as another node has newer data", () =>
    Effect.scoped(Effect.gen(function* () {
      const etcd = yield* EtcdMemory.make
      let [watches, dead] = [0, 0]
      const deaf = (client: Etcd.EtcdClient): Etcd.EtcdClient => ({
        ...client,
        watch: (keys, options) =>
          Stream.suspend(() => {
            const mine = ++watches
            return Stream.filter(client.watch(keys, options), () => mine > dead)
          })
      })
      const harness = yield* harnessOn((name) =>
        Effect.map(
          etcd.client({ name, requestTimeout: "500 millis" }),
          (client) => name === "b" ? deaf(client) : client
        )
      )
      const start = Effect.fnUntraced(function* (id: string) {
        const { services } = yield* harness.start({ id, seeds: [] })
        yield* Context.get(services, Membership.Membership).awaitSynced
        const app = Bells.layer.pipe(Layer.provide(BellLayer), Layer.provide(Layer.succeedContext(services)))
        return Context.get(yield* Layer.build(Layer.fresh(app)), Bells)
      })
      const [a, b] = [yield* start("a"), yield* start("b")] as const
      yield* a.register("first", Bell, {})
      yield* waitUntil("b knows it", Effect.map(b.running().whereis("first"), Option.isSome))
      dead = watches
      const names = Array.from({ length: 8 }, (_, at) => `bell${at}`)
      for (const name of names) yield* b.register(name, Bell, {})
      for (const name of names) {
        yield* waitUntil(`b knows "${name}"`, Effect.map(b.running().whereis(name), Option.isSome), "10 seconds")
      }
      assert.isAbove(watches, dead)
    })))
})
