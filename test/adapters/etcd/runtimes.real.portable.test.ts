// Nightly only.
// Two nodes over WebSockets and a separate program, on a real etcd with the public layers: on each runtime.
import { it } from "@effect/vitest"
import { Context, Effect, Layer } from "effect"
import * as Etcd from "@sworm/sworm/etcd"
import { needing } from "../../support/needs.ts"
import { useNodes } from "./runtimes.ts"
import { startServers, withEtcd } from "./servers.ts"

needing(withEtcd).describe("the backend on a real etcd", () => {
  it.live(
    "registers, finds, calls and moves processes, and the program can use its client",
    () =>
      Effect.scoped(Effect.gen(function* () {
        const { endpoints } = yield* startServers()
        const client = yield* Layer.build(Etcd.layerEtcdClient({ endpoints }))
        // a creates its own client, b is given one
        const given = Etcd.layerClient().pipe(Layer.provide(Layer.succeedContext(client)))
        yield* useNodes([Etcd.layer({ endpoints }), given], Context.get(client, Etcd.EtcdClient))
      })),
    240_000
  )
})
