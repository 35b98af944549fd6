/** Responses for idempotency keys: in the row, in blocks of older responses, and beyond the limit of the memory. */
import { Array as Arr, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert/strict"
import { Process, Sworm } from "@sworm/sworm"
import { WITH_DURABLE_NAMES } from "../kinds.ts"
import { defineSample, type Scene } from "../sample.ts"

const Counter = Process.make("Counter", {
  state: Schema.Int,
  snapshot: "eachCall",
  protocol: [
    Rpc.make("Count", { payload: { key: Schema.Int }, success: Schema.String, primaryKey: ({ key }) => `${key}` })
  ]
})
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], ...WITH_DURABLE_NAMES }) {}

/** A process keeps 4 MiB of responses in memory. The first releases reject further keys, and later ones store them. */
const keysOf = (scene: Scene): ReadonlyArray<number> => Arr.range(1, scene.isSince("7753f74") ? 110 : 60)
const responseOf = (count: number, node: string): string =>
  `${count} on ${node}`.padEnd(count > 60 && count <= 100 ? 120_000 : 400, ".")
const count = (key: number) => Counters.use((counters) => counters.client(Counter, "counter").Count({ key }))

export const sample = defineSample({
  layer: ({ node }) =>
    Layer.provide(
      Counters.layer,
      Counters.toLayer(Counter, {
        init: () => Effect.succeed(0),
        handlers: { Count: (_, { state }) => Ref.modify(state, (before) => [responseOf(before + 1, node), before + 1]) }
      })
    ),
  *write(scene) {
    yield* (yield* Counters).register("counter", Counter, {})
    yield* Effect.forEach(keysOf(scene), count)
  },
  *read(scene) {
    const keys = keysOf(scene)
    for (const key of keys) assert.ok((yield* count(key)) === responseOf(key, "old"), `The key ${key} has run again.`)
    assert.ok((yield* count(0)).startsWith(`${keys.length + 1} on new`))
  }
})
