/** An index that is built, and one whose build has stopped halfway. Today's code begins no new build for either. */
import { Effect, Layer } from "effect"
import assert from "node:assert/strict"
import { declareDevices, generationOf } from "../devices.ts"
import { AfterJoin, defineSample, type NodeId } from "../sample.ts"

const built = declareDevices("Built", { hasIndex: true })
const halfBuilt = {
  older: declareDevices("HalfBuilt", { hasIndex: false }),
  old: declareDevices("HalfBuilt", { hasIndex: true, invalidSite: "nowhere" }),
  new: declareDevices("HalfBuilt", { hasIndex: true })
} satisfies Record<NodeId, unknown>

export const sample = defineSample({
  layer: ({ node }) => Layer.provide(Layer.merge(built.layer, halfBuilt[node].layer), AfterJoin),
  *prepare() {
    const { move } = halfBuilt.older
    yield* Effect.all([move("a", "oslo"), move("b", "nowhere"), move("c", "bern")])
  },
  *write() {
    for (const name of ["ended", "gone", "moved"]) yield* built.move(name, "oslo")
    yield* Effect.all([built.move("far", "ålesund 🔑"), built.unregister("gone")])
    yield* built.lists("ended oslo 1", "moved oslo 1", "far ålesund 🔑 1")
    yield* halfBuilt.old.lists("UnreadableState")
    assert.deepEqual(yield* Effect.forEach(["Built", "HalfBuilt"], generationOf), [0, 0])
  },
  *read() {
    yield* built.lists("ended oslo 1", "moved oslo 1", "far ålesund 🔑 1")
    yield* Effect.all([built.unregister("ended"), built.move("moved", "rome"), built.move("gone", "bern")])
    yield* built.lists("gone bern 1", "moved rome 2", "far ålesund 🔑 1")
    yield* halfBuilt.new.lists("c bern 1", "b nowhere 1", "a oslo 1")
    assert.deepEqual(yield* Effect.forEach(["Built", "HalfBuilt"], generationOf), [0, 0])
  }
})
