// Programs that host nothing reach processes that are in no node's memory: over real sockets.
import { assert, describe, it } from "@effect/vitest"
import { Context, Effect, Layer, Stream } from "effect"
import { Discovery, Membership, Process, SnapshotStore, Sworm, SwormError } from "@sworm/sworm"
import * as Gossip from "@sworm/sworm/gossip"
import * as WebSocketTransport from "@sworm/sworm/websocket"
import { secretNamed } from "../../support/secrets.ts"
import { waitUntil } from "./support.ts"
import { counter, counting } from "../../support/counter.ts"

const Counter = Process.make("Counter", { ...counter, snapshot: "eachCall", idleTimeout: "100 millis" })
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: true }) {}
const Hosting = Counters.layer.pipe(Layer.provide(Counters.toLayer(Counter, counting)))

const run = <A>(app: Layer.Layer<A, never, Sworm.Backend>, options: WebSocketTransport.WebSocketOptions) =>
  Effect.tap(
    Layer.build(app.pipe(
      Layer.provideMerge(Gossip.layer({ preset: "local", shutdownTimeout: "200 millis" })),
      Layer.provide(SnapshotStore.layerMemory),
      Layer.provideMerge(WebSocketTransport.layer(options)),
      Layer.fresh
    )),
    (services) => Context.get(services, Membership.Membership).awaitSynced
  )

describe("a sleeping process", () => {
  it.live("is woken by the call of a client, and by that of a visitor", () =>
    Effect.gen(function* () {
      const secret = secretNamed("members")
      const visitors = { shop: { secret: secretNamed("shop"), may: "call" } } as const
      const host = yield* run(Hosting, { id: "host", secret, visitors, listen: "127.0.0.1:0" })
      const { address } = yield* Context.get(host, Membership.Membership).self
      const discovery = Discovery.seeds([address])
      const client = yield* run(Counters.layerClient, { id: "client", secret, discovery })
      const visitor = yield* run(Counters.layerClient, {
        id: "web",
        visitor: true,
        secret: secretNamed("shop"),
        discovery
      })

      const counters = Context.get(host, Counters)
      yield* counters.register("count", Counter, {})
      let added = 0
      for (const caller of [client, visitor, client, visitor].map((services) => Context.get(services, Counters))) {
        yield* waitUntil("it has left memory", Effect.map(counters.running().count(), (count) => count === 0))
        assert.strictEqual(yield* caller.client(Counter, "count").Add(), ++added)
        const error = yield* Effect.flip(caller.client(Counter, "cuont").Add())
        assert.strictEqual((error as SwormError.CallError).reason, "NotRegistered")
        assert.deepStrictEqual((yield* Stream.runCollect(caller.list())).map(({ name }) => name), ["count"])
      }
    }).pipe(Effect.scoped))
})
