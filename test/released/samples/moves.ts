/** The state of a process without snapshots whose move a kill has interrupted, and a name with a lease. */
import { Effect, Layer, Option, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert/strict"
import { Handoff, Process, Sworm } from "@sworm/sworm"
import { waitUntil } from "../../cluster/wait.ts"
import { IN_MEMORY } from "../kinds.ts"
import { layerNode } from "../nodes.ts"
import { defineSample, type Scene } from "../sample.ts"

const Slip = Process.make("Slip", {
  state: Schema.Int,
  protocol: [Rpc.make("Add", { payload: { by: Schema.Int }, success: Schema.Int })]
})
class Slips extends Sworm.Service<Slips>()("Slips", { processes: [Slip], redistribution: "passive", ...IN_MEMORY }) {}

const layer = (scene: Scene) =>
  Layer.provide(
    Slips.layer,
    Slips.toLayer(Slip, {
      init: () => Effect.succeed(0),
      handlers: { Add: ({ by }, { state }) => Ref.updateAndGet(state, (total) => total + by) },
      // The backend has the state by the time that this hook runs.
      stop: (reason, { name }) => Effect.asVoid(scene.step(`slip ${name}: ${reason}`))
    })
  )

export const sample = defineSample({
  layer,
  *write(scene) {
    const slips = yield* Slips
    yield* slips.register("moving", Slip, {})
    yield* slips.client(Slip, "moving").Add({ by: 7 })
    const target = Layer.provide(layer(scene), layerNode("target", scene.place))
    yield* Layer.buildWithMemoMap(target, Layer.makeMemoMapUnsafe(), yield* Effect.scope)
    const candidates = Effect.map(slips.explain("moving"), ({ candidates }) => candidates.length)
    yield* waitUntil("two nodes host the sworm", Effect.map(candidates, (count) => count === 2))
    yield* slips.register("lent", Slip, {}, { lease: "10 seconds" })
    scene.hold("slip moving: Moved")
    yield* Effect.forkScoped(Effect.ignore((yield* Handoff.Handoff).move(Slips.key, "moving", "target")))
    yield* scene.haveBegun("slip moving: Moved")
  },
  *read() {
    const slips = yield* Slips
    assert.equal(yield* slips.client(Slip, "moving").Add({ by: 1 }), 8)
    assert.equal(yield* slips.client(Slip, "lent").Add({ by: 1 }), 1)
    yield* waitUntil("the lease has expired", Effect.map(slips.running().whereis("lent"), Option.isNone))
  }
})
