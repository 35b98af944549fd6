// By default, a durable process remembers each idempotency key for a day.
import { expect, it } from "@effect/vitest"
import { type Duration, Effect } from "effect"
import { TestCluster } from "@sworm/sworm/testing"
import { ResponseCache } from "../../../../src/protocol/rules/responseCache.ts"
import { makeTills } from "./tills.ts"

/** Lets time pass while no node runs, which takes no simulated work. */
const restartAfter = (cluster: TestCluster.Cluster<never>, pause: Duration.Input): Effect.Effect<void> =>
  Effect.all([cluster.stop("a"), cluster.advance(pause), cluster.add("a")], { discard: true })

it.each<[string, boolean, Duration.Input | undefined, string]>([
  ["is not executed by a durable process", true, undefined, "receipt 1"],
  ["is executed if the type has its own period", true, "10 minutes", "receipt 2"],
  ["is executed by a process in memory", false, undefined, "receipt 2"]
])("A retry after 11 minutes %s", (_, durable, rememberKeys, receipt) => {
  const { Live, Till, Tills } = makeTills({ durable, rememberKeys })
  return TestCluster.run(Live, { nodes: ["a"] }, function* (cluster) {
    const pay = cluster.client(Tills).ensure(Till, "one", {}).Pay({ key: "1" })
    yield* Effect.andThen(pay, cluster.advance("11 minutes"))
    expect(yield* pay).toBe(receipt)
  })
})

it.each([
  ["small responses", 1200, 0],
  ["responses that overflow into the store", 30, 300_000]
])("Every key of a burst with %s lasts a day", (_, count, length) => {
  const { Live, Till, Tills, counts } = makeTills({ durable: true })
  return TestCluster.run(Live, { nodes: ["a"], timeLimit: "2 days" }, function* (cluster) {
    const till = cluster.client(Tills).ensure(Till, "one", {})
    const pay = (key: number) => till.Pay({ key: `${key}`, length })
    yield* Effect.forEach(Array(count).keys(), pay, { concurrency: 100 })
    const retry = Effect.forEach([0, count / 2, count - 1], pay)
    yield* Effect.andThen(restartAfter(cluster, "1439 minutes"), retry)
    expect(counts.payments).toBe(count)
    yield* Effect.andThen(restartAfter(cluster, "2 minutes"), retry)
    expect(counts.payments).toBe(count + 3)
  })
})

it("A response without a caller matches a caller only for a shorter period", () => {
  const cache = new ResponseCache()
  cache.add("Pay\n1", [0, null], { nowMs: 0, wallMs: 0 }, 1000)
  expect([99, 100].map((nowMs) => cache.get("Pay\n1", nowMs, "bob", 900))).toEqual([[0, null], undefined])
})
