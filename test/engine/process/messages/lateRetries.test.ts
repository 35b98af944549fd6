// By default, a durable process remembers its latest 1,000 idempotency keys for a day.
import { expect, it } from "@effect/vitest"
import { type Duration, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { RESPONSE_RETENTION_MS, ResponseCache } from "../../../../src/protocol/rules/responseCache.ts"

const Meter = Rpc.make("Meter", {
  payload: { seq: Schema.Int },
  success: Schema.Int,
  primaryKey: ({ seq }) => `${seq}`
})

it.each<[string, boolean, Duration.Input | undefined, Duration.Input, number]>([
  ["is not executed by a durable process after 11 minutes", true, undefined, "11 minutes", 1],
  ["is executed if the type has its own period", true, "10 minutes", "11 minutes", 2],
  ["is executed by a process in memory", false, undefined, "11 minutes", 2]
])("A late retry %s", (_, durable, rememberKeys, pause, executions) => {
  const Charger = Process.make("Charger", { state: Schema.Int, protocol: [Meter], rememberKeys })
  class Chargers extends Sworm.Service<Chargers>()("Chargers", { processes: [Charger], durable }) {}
  const ChargerLayer = Chargers.toLayer(Charger, {
    init: () => Effect.succeed(0),
    handlers: { Meter: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
  })
  return TestCluster.run(Layer.provide(Chargers.layer, ChargerLayer), { nodes: ["a"] }, function* (cluster) {
    const meter = cluster.client(Chargers).ensure(Charger, "one", {}).Meter({ seq: 1 })
    yield* Effect.andThen(meter, cluster.advance(pause))
    expect(yield* meter).toBe(executions)
  })
})

const DAY_MS = 24 * 3_600_000
const EXTRA_MS = DAY_MS - RESPONSE_RETENTION_MS
const at = (nowMs: number) => ({ nowMs, wallMs: nowMs })

/** Returns a cache that has got one response per second. */
const cacheOf = (count: number, value: unknown = null): ResponseCache => {
  const cache = new ResponseCache(EXTRA_MS)
  for (let key = 0; key < count; key++) cache.add(`Meter\n${key}`, [0, value], at(key * 1000))
  return cache
}
const keysOf = (cache: ResponseCache, nowMs: number): ReadonlyArray<number> =>
  Array.from({ length: 5000 }, (_, key) => key).filter((key) => cache.get(`Meter\n${key}`, nowMs) !== undefined)

it.each([[DAY_MS / 2, 4000], [DAY_MS + 4_500_000, 4501], [DAY_MS + 5_000_000, 5000]])(
  "After %i ms, the keys from %i on remain of 5,000, also after a wake",
  (nowMs, firstKey) => {
    const cache = cacheOf(5000)
    const woken = ResponseCache.decode(cache.encode(), at(nowMs), RESPONSE_RETENTION_MS, EXTRA_MS)
    cache.expire(nowMs)
    const rewoken = ResponseCache.decode(cache.encode(), at(nowMs), RESPONSE_RETENTION_MS, EXTRA_MS)
    const expected = Array.from({ length: 5000 - firstKey }, (_, index) => firstKey + index)
    for (const one of [cache, woken, rewoken]) expect(keysOf(one, nowMs)).toEqual(expected)
  }
)

it("The stored responses don't grow beyond the latest ones", () => {
  expect(cacheOf(20_000).bytes).toBeLessThan(2 * cacheOf(1000).bytes)
})

it("A response without a caller matches a caller only for the ordinary period", () => {
  const found = [RESPONSE_RETENTION_MS - 1, RESPONSE_RETENTION_MS].map((nowMs) =>
    cacheOf(1).get("Meter\n0", nowMs, "bob")
  )
  expect(found).toEqual([[0, null], undefined])
})

it("Large old responses make room for new ones", () => {
  const cache = cacheOf(100, "x".repeat(10_000))
  expect(cache.isFull(DAY_MS / 2, 500_000)).toBe(false)
  expect(keysOf(cache, DAY_MS / 2)).toEqual(Array.from({ length: 24 }, (_, index) => 76 + index))
})
