import { expect, it } from "@effect/vitest"
import { Effect, Schema, Stream } from "effect"
import { findExecution } from "../../../adapters/observe/findExecution.ts"
import { Workflow } from "effect/workflow"
import { stub } from "../../support/stubs.ts"

it.effect("An execution is found by its id or its key, but not by a prefix of its id", () =>
  Effect.gen(function* () {
    const Order = Workflow.make("Order", { payload: { key: Schema.String }, idempotencyKey: ({ key }) => key })
    const id = yield* Order.executionId({ key: "order 7" })
    const stored = ({ prefix }: { prefix: string }) => Stream.fromIterable(id.startsWith(prefix) ? [{ name: id }] : [])
    const found = yield* Effect.forEach([id, "order 7", id.slice(0, 8)], (text) =>
      findExecution(stub({ list: stored }), "Order", text))
    expect(found.map((entry) =>
      entry?.id
    )).toEqual([id, id, undefined])
  }))
