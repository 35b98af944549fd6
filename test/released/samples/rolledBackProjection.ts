/** A projection with a version, after a release without versions has written its table. Today's code must rebuild the table. */
import { Effect } from "effect"
import assert from "node:assert/strict"
import { declareReport, readColumn } from "../reports.ts"
import { defineSample } from "../sample.ts"

const reportOn = (node: string) => declareReport(node === "old" ? undefined : 10)

export const sample = defineSample({
  layer: ({ node, place }) => reportOn(node).layer(place),
  *prepare({ node }) {
    const { add, catchUp } = reportOn(node)
    yield* Effect.andThen(add("meter"), catchUp)
  },
  *write({ node }) {
    const { add, catchUp } = reportOn(node)
    yield* Effect.andThen(add("meter"), catchUp)
  },
  *read({ node }) {
    assert.deepEqual(yield* readColumn("total"), { meter: 2 })
    yield* reportOn(node).catchUp
    assert.deepEqual(yield* readColumn("total"), { meter: 20 })
  }
})
