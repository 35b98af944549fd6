/** Responses under an idempotency key that is the empty string or `undefined`, between those of ordinary keys. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import assert from "node:assert/strict"
import { Process, Sworm } from "@sworm/sworm"
import { defineSample } from "../sample.ts"

const Jar = Process.make("Jar", {
  state: Schema.Int,
  protocol: [
    Rpc.make("Tip", {
      payload: { key: Schema.optional(Schema.String) },
      success: Schema.String,
      primaryKey: ({ key }) => key!
    })
  ]
})
class Jars extends Sworm.Service<Jars>()("Jars", { processes: [Jar], durable: true }) {}

const tip = (key: string | undefined) => Jars.use((jars) => jars.client(Jar, "jar").Tip({ key }))

export const sample = defineSample({
  layer: ({ node }) =>
    Layer.provide(
      Jars.layer,
      Jars.toLayer(Jar, {
        init: () => Effect.succeed(0),
        handlers: { Tip: (_, { state }) => Ref.modify(state, (count) => [`${count + 1} on ${node}`, count + 1]) }
      })
    ),
  *write() {
    yield* (yield* Jars).register("jar", Jar, {})
    const responses = yield* Effect.forEach(["first", "", undefined, "last", "", undefined], tip)
    assert.deepEqual(responses, ["1 on old", "2 on old", "3 on old", "4 on old", "2 on old", "3 on old"])
  },
  *read() {
    assert.deepEqual(yield* Effect.forEach(["first", "last", "new"], tip), ["1 on old", "4 on old", "5 on new"])
  }
})
