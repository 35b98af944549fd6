// When the lease of a registration ends its process, and what postpones that.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Schedule } from "effect"
import { EngineCluster, type EngineClusterOptions } from "../engineCluster.ts"
import { Account, ADA, type Bank, BO, Tellers } from "../durable/sends/tellers.ts"
import { Stage, steerOnAllSides, Thing, type Things, thingsOf, type ThingsOptions } from "../support.ts"

const NAME = "one@a"
const LEASE_MS = 2000

/** Registers a process with a lease, and changes its state to 5. */
const open = async (ids: string, options: EngineClusterOptions = {}, sworm: ThingsOptions = {}, lease = LEASE_MS) => {
  const cluster = new EngineCluster(thingsOf(new Stage(), { redistribution: "passive", ...sworm }), options)
  await cluster.form(...ids)
  await cluster.get("a", (things) => things.ensure(Thing, NAME, { start: 0 }, { lease }).Add({ by: 5 }))
  return cluster
}

const untilExpired = (cluster: EngineCluster<Things>, id = "a"): Promise<number> =>
  cluster.until("the lease has expired", () => !cluster.isRegistered(id, NAME), 15_000)

const keepRenewing = (cluster: EngineCluster<Things>, id: string) =>
  cluster.begin(id, (things) => Effect.forever(Effect.andThen(things.renew(NAME), Effect.sleep(600))))

const stateOn = (cluster: EngineCluster<Things>, id: string) =>
  cluster.get(id, (things) => things.client(Thing, NAME).Get())

describe("a lease", () => {
  it("is renewed without waiting for a silent peer to receive other writes", async () => {
    const cluster = await open("ab")
    cluster.world.network.partition(["a"], ["b"])
    cluster.begin("a", (things) => things.join(NAME, "unreplicated"))
    await cluster.pass(10)
    const sinceMs = cluster.nowMs
    await cluster.get("a", (things) => things.renew(NAME))
    expect(cluster.nowMs - sinceMs).toBeLessThan(10)
  })

  it("starts over with a renewal and a new registration, but not with calls, restarts or other changes", async () => {
    const cluster = await open("a")
    await cluster.pass(1500)
    await cluster.get("a", (things) => things.renew(NAME))
    await cluster.pass(1000)
    await cluster.get("a", (things) => Effect.andThen(things.join("group", NAME), things.setMetadata(NAME, 1)))
    await cluster.ask("a", (things) => things.client(Thing, NAME).Crash({ bytes: 1 }))
    expect(await untilExpired(cluster)).toBeCloseTo(1050, -2.3)

    const register = (lease?: number) =>
      cluster.get("a", (things) => things.register(NAME, Thing, { start: 0 }, { lease }))
    await register(LEASE_MS)
    await cluster.pass(1000)
    await cluster.get("a", (things) => things.unregister(NAME))
    await register(LEASE_MS)
    expect(await untilExpired(cluster)).toBeCloseTo(2050, -2.3)

    await register(LEASE_MS)
    await cluster.get("a", (things) => things.unregister(NAME))
    await register()
    await cluster.always("a process without a lease stays", () => cluster.isRegistered("a", NAME), 3000)
  })

  it.each([[10_000, 1000, 9000], [10_000, 9500, 2000], [1000, 900, 1000]])(
    "of %i ms whose node is suspended after %i ms has %i ms left afterwards",
    async (leaseMs, beforeMs, leftMs) => {
      const cluster = await open("a", {}, {}, leaseMs)
      await cluster.pass(beforeMs)
      cluster.world.hold("a", true)
      await cluster.pass(20_000)
      cluster.world.hold("a", false)
      expect(Math.abs(await untilExpired(cluster) - leftMs)).toBeLessThan(250)
    }
  )

  it("starts over if it expires while the strict backend is unreachable", async () => {
    const cluster = await open("a", { strict: () => ({ leaseTtl: "30 seconds" }) })
    cluster.world.stores.change({ away: "refusing" })
    await cluster.always("the process stays", () => cluster.isRegistered("a", NAME), 6000)
    cluster.world.stores.heal()
    expect(await stateOn(cluster, "a")).toBe(5)
    await untilExpired(cluster)
  })

  it("is saved by a renewal that arrives while its node asks the strict backend", async () => {
    const cluster = await open("a", { strict: () => ({ leaseTtl: "30 seconds" }) })
    await cluster.pass(LEASE_MS - 200)
    cluster.world.stores.change({ delay: { minMs: 300, maxMs: 300 } })
    await cluster.pass(400)
    cluster.begin("a", (things) => things.renew(NAME))
    await cluster.always("the process stays", () => cluster.isRegistered("a", NAME), LEASE_MS - 100)
    await untilExpired(cluster)
  })
})

describe("a lease that is renewed on one side of a network partition", () => {
  it("[R3] outlives the instance that has expired on the other side", async () => {
    const cluster = await open("ab", {}, { placement: steerOnAllSides })
    const renewals = keepRenewing(cluster, "a")
    await cluster.part(["a"], ["b"])
    await cluster.until("the other side runs it", () => cluster.running("b").length === 1)
    await untilExpired(cluster, "b")
    await cluster.heal()
    await cluster.until("all know it", () => cluster.whereis("b", NAME) === "a")
    expect([await stateOn(cluster, "b"), renewals.exit]).toEqual([5, undefined])
  })

  it("[R7] starts over when the instances merge, since the surviving one may have missed the renewal", async () => {
    const cluster = await open("ab", {}, { placement: steerOnAllSides }, 12_000)
    await cluster.part(["a"], ["b"])
    await cluster.until("both run it", () => cluster.running().length === 2)
    await cluster.pass(2000)
    await cluster.heal()
    await cluster.until("they have merged", () => cluster.running().length === 1)
    expect(await untilExpired(cluster)).toBeGreaterThan(11_000)
  })

  it("keeps a durable process that the other side has taken, until the renewals end", async () => {
    const cluster = await open("ab", { database: true }, { durable: true })
    const renew = () => cluster.get("a", (things) => things.renew(NAME))
    cluster.world.network.partition(["a"], ["b"])
    // A renewal doesn't return while the silent node counts as alive, which may outlast the lease.
    while (cluster.running("b").length === 0) {
      cluster.begin("a", (things) => things.renew(NAME))
      await cluster.pass(600)
    }
    for (let round = 0; round < 40; round++) {
      await renew()
      await cluster.always("both sides have it", () => [..."ab"].every((id) => cluster.isRegistered(id, NAME)), 600)
    }
    await untilExpired(cluster)
    await untilExpired(cluster, "b")
  })
})

describe("a process whose lease expires while it has a pending send", () => {
  const expire = async () => {
    const bank = await new Tellers("gossip").open(["a"], BO)
    await bank.cluster.get("a", (names) => names.register(ADA, Account, {}, { lease: 1000 }))
    await bank.done("a", ADA, "+own", `>${BO} wait door;+sent`)
    await bank.cluster.always("it waits for its send", () => bank.cluster.isRegistered("a", ADA), 1500)
    return bank
  }

  it("is deleted once the send is handled", async () => {
    const bank = await expire()
    bank.opened.add("door")
    await bank.cluster.until("it is deleted", () => !bank.cluster.isRegistered("a", ADA), 2000)
    expect([await bank.lines("a", BO), bank.told("SendsDropped")]).toEqual([["sent"], 0])
  })

  it("serves again if it is renewed meanwhile", async () => {
    const bank = await expire()
    const renew = (names: Bank["Service"]) => Effect.repeat(names.renew(ADA), Schedule.spaced(500))
    bank.cluster.begin("a", renew)
    bank.opened.add("door")
    await bank.cluster.always("it stays", () => bank.cluster.isRegistered("a", ADA), 2000)
    expect(await bank.lines("a", ADA)).toEqual(["own"])
  })
})
