// A reader of a stream may outlive the node that it has called through.
import { assert } from "@effect/vitest"
import { Effect, Fiber, Layer, Schema, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { itVirtual } from "../../support/virtualTime.ts"
import { Stage, startCluster, steer, within } from "../support.ts"

const Feed = Process.make("Feed", { protocol: [Rpc.make("Lines", { success: Schema.String, stream: true })] })
class Feeds extends Sworm.Service<Feeds>()("Feeds", { placement: steer, processes: [Feed] }) {}
const FeedLayer = Feeds.toLayer(Feed, {
  init: () => Effect.void,
  handlers: { Lines: () => Stream.concat(Stream.succeed("first"), Stream.never) }
})

itVirtual(
  "a stream from another node fails when the reader's own node has left",
  () =>
    Effect.scoped(Effect.gen(function* () {
      const { nodes: [a, b] } = yield* startCluster({ service: Feeds, layer: Layer.provide(Feeds.layer, FeedLayer) }, [
        "a",
        "b"
      ])
      const stage = new Stage()
      yield* a!.things.register("feed@a", Feed, {})
      const reader = yield* Effect.forkChild(Stream.runForEach(b!.things.client(Feed, "feed@a").Lines(), stage.note))
      yield* stage.happened("first")
      yield* b!.stop
      const { detail, reason } = yield* within("the stream fails", Effect.flip(Fiber.join(reader)))
      assert.deepStrictEqual([reason, detail], ["OutcomeUnknown", "this node has left"])
    }))
)
