// The feed of events records from the moment at which it is created.
import { expect, it } from "@effect/vitest"
import { Effect, Layer, Schema, Scope } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { makeEventFeed } from "../../../adapters/observe/events.ts"

const Lamp = Process.make("Lamp", { state: Schema.Int, protocol: [Rpc.make("Ping")] })
class Lamps extends Sworm.Service<Lamps>()("Lamps", { processes: [Lamp] }) {}
const code = Lamps.toLayer(Lamp, { init: () => Effect.succeed(0), handlers: { Ping: () => Effect.void } })

it("the recent events include a start that directly follows the feed's creation", () =>
  TestCluster.run(Layer.provide(Lamps.layer, code), { nodes: ["a"] }, function* (cluster) {
    const recorded = Effect.gen(function* () {
      const feed = yield* makeEventFeed
      yield* Lamps.use((lamps) => lamps.register("first", Lamp, {}))
      return feed.recentEvents
    })
    const recentEvents = yield* cluster.on("a", Scope.provide(recorded, yield* Effect.scope))
    const events = yield* cluster.eventually(Effect.sync(recentEvents), ({ length }) => length > 0)
    expect(events).toMatchObject([{ data: { _tag: "Started" } }])
  }))
