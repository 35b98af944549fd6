/** A sworm with durable names whose states were stored periodically, and not with each call. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Buffer } from "node:buffer"
import assert from "node:assert/strict"
import { Process, SnapshotStore, Sworm } from "@sworm/sworm"
import { waitUntil } from "../../cluster/wait.ts"
import { HAS_KINDS, WITH_DURABLE_NAMES } from "../kinds.ts"
import { defineSample } from "../sample.ts"

const Gauge = Process.make("Gauge", {
  state: Schema.Array(Schema.String),
  snapshot: HAS_KINDS ? "eachCall" : { every: "200 millis" },
  protocol: [Rpc.make("Record", { payload: { reading: Schema.String }, success: Schema.Array(Schema.String) })]
})
class Gauges extends Sworm.Service<Gauges>()("Gauges", { processes: [Gauge], ...WITH_DURABLE_NAMES }) {}

const record = (reading: string) => Gauges.use((gauges) => gauges.client(Gauge, "gauge").Record({ reading }))

export const sample = defineSample({
  layer: () =>
    Layer.provide(
      Gauges.layer,
      Gauges.toLayer(Gauge, {
        init: () => Effect.succeed([]),
        handlers: { Record: ({ reading }, { state }) => Ref.updateAndGet(state, (all) => [...all, reading]) }
      })
    ),
  *write() {
    yield* (yield* Gauges).register("gauge", Gauge, {})
    yield* record("before the kill")
    const row = (yield* SnapshotStore.SnapshotStore).get("Gauges", "gauge")
    yield* waitUntil("the state is stored", Effect.map(row, (bytes) => Buffer.from(bytes ?? []).includes("the kill")))
  },
  *read() {
    assert.deepEqual(yield* record("later"), ["before the kill", "later"])
  }
})
