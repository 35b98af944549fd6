// Which processes share a request when many move.
import { assert, it } from "@effect/vitest"
import { inBatches } from "../../../src/handoff/moveConcurrency.ts"

/** Named after their target: `b1` goes to `b`. */
const split = (items: string): ReadonlyArray<string> =>
  inBatches(items.split(" "), 2, ([to]) => to).map((batch) => batch.join(" "))

it.each([
  ["a batch or less stays together", "b1 c1", ["b1 c1"]],
  ["batches go to one node each, the first that is full first", "b1 c1 c2 b2 b3 b4", ["c1 c2", "b1 b2", "b3 b4"]],
  ["what is left over keeps its order", "d1 b1 c1 b2 e1", ["b1 b2", "d1 c1", "e1"]]
])(
  "moves are divided into batches by their target node: %s",
  (_, items, batches) => assert.deepStrictEqual(split(items), batches)
)
