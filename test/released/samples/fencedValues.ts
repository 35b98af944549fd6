/** A fenced value, with the token of its last writer. */
import { Effect, Schema } from "effect"
import assert from "node:assert/strict"
import { Fenced } from "@sworm/sworm"
import { layerFencedStore } from "../nodes.ts"
import { defineSample, failureOf } from "../sample.ts"

const append = Effect.fnUntraced(function* (node: string, epoch: number, element: bigint) {
  const process = { sworm: "Ledgers", name: "ünïcödé 🔑", token: { epoch, node, boot: 1 } }
  const value = yield* Fenced.make(process, Schema.Array(Schema.BigInt))
  return yield* value.update((before = []) => [...before, element])
})

export const sample = defineSample({
  layer: ({ place }) => layerFencedStore(place),
  *write({ node }) {
    yield* append(node, 7, 2n ** 70n)
  },
  *read({ node }) {
    // The epoch 7 belongs to the writer's instance.
    for (const epoch of [6, 7]) assert.equal(yield* failureOf(append(node, epoch, 0n)), "StaleToken")
    assert.deepEqual(yield* append(node, 8, 8n), [2n ** 70n, 8n])
  }
})
