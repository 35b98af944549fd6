// A `primaryKey` that returns no key for some payloads.
import { expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { SwormError } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { makeTills, outcomeOf } from "./tills.ts"

it("A call whose key is undefined or null runs each time, and one with an empty key is rejected", () => {
  const { Live, Till, Tills, counts } = makeTills({ durable: false })
  return TestCluster.run(Live, { nodes: ["a", "b"] }, function* (cluster) {
    for (const node of cluster.nodes) {
      const till = cluster.client(Tills, node).ensure(Till, "one", {})
      const before = counts.payments
      for (const key of [undefined, undefined, null, null]) yield* till.Pay({ key })
      const error = yield* Effect.flip(till.Pay({ key: "" }))
      expect(error).toMatchObject({ code: "Encoding", mayHaveRun: false })
      expect(error.message).toMatch(/Return a string that identifies the operation, or return undefined/)
      expect(counts.payments - before).toBe(4)
    }
  })
})

it.each([
  [undefined, "Timeout, may have run"],
  ["order-1", "receipt 2"]
])("After a lost response, retrySafely gives a call with the key %s the outcome %s", (key, outcome) => {
  const { Live, Till, Tills, counts } = makeTills({ durable: true })
  return TestCluster.run(Live, { nodes: ["a"] }, function* (cluster) {
    const till = cluster.client(Tills).ensure(Till, "one", {}, { timeout: "1 second" })
    yield* till.Pay({})
    cluster.world.stores.change({ delay: { minMs: 600, maxMs: 600 } })
    expect([yield* outcomeOf(SwormError.retrySafely(till.Pay({ key }))), counts.payments]).toEqual([outcome, 2])
  })
})
