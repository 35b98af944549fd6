// The unions in the stored payloads and results of workflows.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Workflow } from "effect/workflow"
import { TestCluster } from "@sworm/sworm/testing"
import * as Workflows from "@sworm/sworm/workflow"
import { codecsOf } from "../../../adapters/workflow/valueCodecs.ts"

const orderWith = (at: Schema.Codec<unknown, unknown>) =>
  Workflow.make("Order", { payload: { at }, idempotencyKey: () => "one" })

it("A workflow whose payload would be misread stops the start", async () => {
  const program = Layer.provide(orderWith(Schema.NullishOr(Schema.Int)).toLayer(() => Effect.void), Workflows.layer())
  const error = await TestCluster.run(program, { nodes: ["a"] }, function* () {}).then(() => "", String)
  assert.include(error, 'In the payload, at "at", undefined is read as null: use Schema.optional(Schema.NullOr(…))')
})

it("The suggested schema reads a stored payload, and keeps undefined and null apart", () => {
  const { read, write } = codecsOf(orderWith(Schema.optional(Schema.NullOr(Schema.Int)))).payload
  assert.deepStrictEqual(Effect.runSync(read('{"at":null}')), { at: null })
  assert.deepStrictEqual([{ at: undefined }, { at: null }].map((payload) => Effect.runSync(write(payload))), [
    "{}",
    '{"at":null}'
  ])
})
