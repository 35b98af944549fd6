// A retry after `self.stop` doesn't run again on a new process of the name.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { RpcClient } from "effect/rpc"
import { TestCluster } from "@sworm/sworm/testing"
import { makeTills, outcomeOf } from "./tills.ts"

const EXECUTED = "KeyReused, may have run"
const last = { key: "last", closes: true }
/** The later responses of these calls overflow into the store. */
const OVERFLOWING = Array.from({ length: 20 }, (_, key) => ({ key: `${key}`, length: 300_000 }))

describe.each(
  [
    ["in memory", false, "gossip"],
    ["that is durable on gossip", true, "gossip"],
    ["that is durable on PostgreSQL", true, "postgres"]
  ] as const
)("the call that has stopped a process %s", (_, durable, backend) => {
  it("fails as already executed and starts nothing, until the name is unregistered", () => {
    const { Live, Till, Tills, counts } = makeTills({ durable })
    return TestCluster.run(Live, { backend, nodes: ["a", "b"] }, function* (cluster) {
      const till = cluster.client(Tills).ensure(Till, "one", {})
      yield* till.Pay(last)
      for (const node of cluster.nodes) {
        const tills = cluster.client(Tills, node)
        expect(yield* outcomeOf(tills.ensure(Till, "one", {}).Pay(last))).toBe(EXECUTED)
        expect(yield* outcomeOf(tills.client(Till, "one").Pay(last))).toBe(EXECUTED)
      }
      expect(counts).toEqual({ starts: 1, payments: 1 })

      expect(yield* till.Pay({ key: "next" })).toBe("receipt 2")
      expect(yield* outcomeOf(till.Pay(last))).toBe(EXECUTED)
      yield* cluster.client(Tills).unregister("one")
      expect(yield* till.Pay(last)).toBe("receipt 3")

      const error = yield* Effect.flip(cluster.client(Tills).unregister("one"))
      expect(error._tag).toBe("NotRegistered")
      expect(yield* till.Pay(last)).toBe("receipt 4")
    })
  })

  it("matches only with the same caller and payload", () => {
    const { Live, Till, Tills, logins } = makeTills({ durable })
    return TestCluster.run(Live, { backend, nodes: ["a"] }, function* (cluster) {
      const till = cluster.client(Tills).ensure(Till, "one", {})
      const pay = (user: string, cents: number) =>
        outcomeOf(RpcClient.withHeaders(till.PayOwn({ ...last, cents }), { user }))
      const outcomes = yield* Effect.all([pay("ada", 1), pay("ada", 1), pay("bo", 1), pay("bo", 2), pay("bo", 2)])
      expect(outcomes).toEqual(["receipt 1", EXECUTED, "receipt 2", "receipt 3", EXECUTED])
      logins.length = 0
      yield* pay("ada", 3)
      expect(logins).toEqual(["ada"])
    })
  })
})

it("A durable name keeps all keys of its stopped processes, without their responses, until they expire", () => {
  const { Live, Till, Tills, counts } = makeTills({ durable: true, rememberKeys: "1 hour" })
  return TestCluster.run(Live, { nodes: ["a"], timeLimit: "4 hours" }, function* (cluster) {
    const till = cluster.client(Tills).ensure(Till, "one", {})
    const calls = [...OVERFLOWING, last]
    yield* Effect.forEach(calls, (call) => till.Pay(call))
    yield* till.Pay({ key: "of the next process", closes: true })
    yield* Effect.all([cluster.kill("a"), cluster.advance("59 minutes"), cluster.add("a")])
    expect(yield* Effect.forEach(calls, (call) => outcomeOf(till.Pay(call)))).toEqual(calls.map(() => EXECUTED))
    expect(counts).toEqual({ starts: 2, payments: 22 })

    yield* cluster.advance("1 minute")
    const { range } = cluster.world.stores.of(cluster.world.nodes.get("a")!.machine).snapshots
    const items = cluster.on("a", range({ sworm: "", from: "", to: undefined, limit: 1000 }))
    expect((yield* items).filter(([, value]) => value.length > 1000)).toEqual([])
    expect(yield* till.Pay(last)).toBe("receipt 23")
  })
})

it.each([false, true])("A permanent process keeps its keys when it starts over (durable: %s)", (durable) => {
  const { Live, Till, Tills } = makeTills({ durable, restart: "permanent" })
  return TestCluster.run(Live, { nodes: ["a"] }, function* (cluster) {
    const till = cluster.client(Tills).ensure(Till, "one", {})
    const calls = [...durable ? OVERFLOWING : [{ key: "first" }], last]
    yield* Effect.forEach(calls, (call) => till.Pay(call))
    expect(yield* Effect.forEach(calls, (call) => outcomeOf(till.Pay(call)))).toEqual(calls.map(() => EXECUTED))
    expect(yield* till.Pay({ key: "new" })).toBe(`receipt ${calls.length + 1}`)
  })
})
