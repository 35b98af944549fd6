// A timer that `init` sets only at the first start must fire once, whatever happens before the first turn.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { steer, TIMEOUT_MS } from "../../support.ts"
import { EngineCluster, type EngineClusterOptions } from "../../engineCluster.ts"

const DELAY_MS = 10_000
const NAME = "order@c"
const Order = Process.make("Order", {
  state: Schema.Int,
  protocol: [Rpc.make("Charge"), Rpc.make("Charges", { success: Schema.Int })]
})

type Storage = Pick<Sworm.SwormOptions<[]>, "durable" | "snapshot">

const shopOn = async (storage: Storage, options: EngineClusterOptions) => {
  const facts = { badDeployDetector: 0, crashesLeft: 0 }
  class Shop extends Sworm.Service<Shop>()("Shop", { processes: [Order], placement: steer, ...storage }) {}
  const implementation = Shop.toLayer(Order, {
    init: Effect.fnUntraced(function* ({ handoff, timers }) {
      if (handoff !== undefined) return handoff
      facts.badDeployDetector++
      yield* timers.after("Charge", DELAY_MS)
      return 0
    }),
    handlers: {
      Charge: (_, { state }) => facts.crashesLeft-- > 0 ? Effect.die("declined") : Ref.update(state, (n) => n + 1),
      Charges: (_, { state }) => Ref.get(state)
    }
  })
  const cluster = new EngineCluster({ service: Shop, layer: Layer.provide(Shop.layer, implementation) }, options)
  await cluster.form("a", "b", "c")
  const register = (name = NAME) => cluster.get("a", (shop) => shop.register(name, Order, {}))
  const finalCharges = async (): Promise<number> => {
    await cluster.pass(5 * DELAY_MS)
    return cluster.get("a", (shop) => shop.client(Order, NAME).Charges())
  }
  return { cluster, facts, register, finalCharges }
}

const strict = () => ({ leaseTtl: 3000 })
const DURABLE: ReadonlyArray<readonly [string, Storage, EngineClusterOptions]> = [
  ["durable, strict", { durable: true }, { database: true, strict }],
  ["durable, gossip", { durable: true }, { database: true }]
]
const EACH_CALL: typeof DURABLE = [
  ...DURABLE,
  ["replicas, strict", { snapshot: "eachCall" }, { strict }],
  ["replicas", { snapshot: "eachCall" }, {}]
]
const ALL: typeof DURABLE = [...EACH_CALL, ["periodic snapshots", { snapshot: { every: "1 minute" } }, {}]]

describe("a timer that init sets at the first start of a process", { timeout: TIMEOUT_MS }, () => {
  it.each(ALL)("fires once if it comes due during a failover (%s)", async (_, storage, options) => {
    const { cluster, facts, finalCharges, register } = await shopOn(storage, options)
    await register()
    await cluster.pass(DELAY_MS - 100)
    cluster.world.network.partition(["c"], ["a", "b"])
    cluster.world.crash("c")
    assert.deepStrictEqual([await finalCharges(), facts.badDeployDetector], [1, 1])
  })

  it.each(EACH_CALL)(
    "commits once if its first attempt crashes the process (%s)",
    async (_, storage, options) => {
      const { facts, finalCharges, register } = await shopOn(storage, options)
      facts.crashesLeft = 1
      await register()
      assert.deepStrictEqual([await finalCharges(), facts.badDeployDetector], [1, 1])
    }
  )

  it.each(DURABLE)(
    "causes the first state to be stored in the same transaction as the registration (%s)",
    async (_, storage, options) => {
      const { cluster, facts, finalCharges } = await shopOn(storage, options)
      cluster.world.stores.change({ delay: { minMs: 100, maxMs: 100 } })
      cluster.begin("c", (shop) => shop.register(NAME, Order, {}))
      await cluster.until("the transaction has been committed", () => cluster.whereis("c", NAME) === "c")
      cluster.world.crash("c")
      assert.deepStrictEqual([await finalCharges(), facts.badDeployDetector], [1, 1])
    }
  )

  it.each(DURABLE)(
    "costs one commit for each of 10 or 100 registrations (%s)",
    async (_, storage, options) => {
      for (const count of [10, 100]) {
        const { cluster, register } = await shopOn(storage, options)
        await register()
        await cluster.pass(1000)
        let commits = 0
        cluster.world.stores.observe(({ method }) => void (method.includes("commit") && commits++))
        for (let n = 0; n < count; n++) await register(`order ${n}@c`)
        await cluster.pass(1000)
        assert.strictEqual(commits, count)
      }
    }
  )

  it("neither delays `register` nor fires twice if the first state has no replica", async () => {
    const storage: Storage = { durable: false, snapshot: { every: "call", replicas: 0 } }
    const { cluster, facts, finalCharges, register } = await shopOn(storage, { strict })
    const sinceMs = cluster.nowMs
    await register()
    assert.isBelow(cluster.nowMs - sinceMs, 100)
    await cluster.pass(DELAY_MS - 100)
    cluster.world.crash("c")
    assert.deepStrictEqual([await finalCharges(), facts.badDeployDetector], [1, 2])
  })
})
