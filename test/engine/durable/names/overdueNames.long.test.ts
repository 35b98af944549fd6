// Nightly only.
// One host wakes all due names of a sworm. The other hosts wake their own share if that host fails to do so.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Placement, Process, Sworm } from "@sworm/sworm"
import type { StoredName } from "../../../../src/model/rows/nameRecords.ts"
import { QUICK_REQUEST_TIMEOUT_MS } from "../../../../src/node/retries.ts"
import { hash32, rendezvous } from "../../../../src/protocol/rules/hash.ts"
import { TIMEOUT_MS } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"
import { namesOf } from "./crowds.ts"

const IDS = ["a", "b", "c"]
const ARMED_MS = 40_000
/** A name is overdue after five seconds, and the next look follows within five more. The start takes the rest. */
const BACKSTOP_MS = 11_000

const Alarm = Process.make("Alarm", {
  state: Schema.Int,
  idleTimeout: "1 second",
  protocol: [Rpc.make("Set"), Rpc.make("Ring")]
})

const hostOf = (key: string, ids = IDS): string =>
  rendezvous(hash32(key), ids.map((id) => ({ id, hash: hash32(id) })))!.id
const KEEPER = hostOf("Alarms")
const OTHERS = IDS.filter((id) => id !== KEEPER)

/** Starts a cluster whose processes sleep until their timers are due. */
const withSleepers = async (backend: "strict" | "gossip", count: number, placement?: Placement.Placement) => {
  class Alarms extends Sworm.Service<Alarms>()("Alarms", { processes: [Alarm], durable: true, placement }) {}
  const rung: Array<string> = []
  const layer = Alarms.toLayer(Alarm, {
    init: () => Effect.succeed(0),
    handlers: {
      Set: (_, self) => self.timers.after("Ring", ARMED_MS),
      Ring: (_, { name }) => Effect.sync(() => void rung.push(name))
    }
  })
  const cluster = new EngineCluster({ service: Alarms, layer: Layer.provide(Alarms.layer, layer) }, {
    database: true,
    strict: () => backend === "strict" ? { leaseTtl: 10_000 } : undefined
  })
  await cluster.form(...IDS)
  const names = namesOf(count)
  await cluster.get(
    "a",
    (alarms) => Effect.forEach(names, (name) => alarms.ensure(Alarm, name, {}).Set(), { concurrency: "unbounded" })
  )
  const dueMs = cluster.nowMs + ARMED_MS
  await cluster.until("all processes sleep", () => IDS.every((id) => cluster.names(id).length === 0))
  return { cluster, names, rung, passDueBy: (lateMs: number) => cluster.pass(dueMs + lateMs - cluster.nowMs) }
}

describe("the timers of sleeping processes", { timeout: TIMEOUT_MS }, () => {
  it.each(IDS)("fire once on both sides of a network partition (cut off: %s)", async (id) => {
    const { cluster, names, passDueBy, rung } = await withSleepers("strict", 12)
    cluster.world.network.partition([id], IDS.filter((other) => other !== id))
    await passDueBy(BACKSTOP_MS)
    assert.deepStrictEqual(rung.toSorted(), names)
    await cluster.heal()
    await cluster.pass(15_000)
    assert.deepStrictEqual(rung.toSorted(), names)
  })

  it("fire during a network partition if the placement selects a node on the other side", async () => {
    const { cluster, names, passDueBy, rung } = await withSleepers("strict", 12, Placement.pin(() => OTHERS[0]))
    cluster.world.network.partition([OTHERS[0]!], [KEEPER, OTHERS[1]!])
    await passDueBy(BACKSTOP_MS + QUICK_REQUEST_TIMEOUT_MS)
    assert.deepStrictEqual(rung.toSorted(), names)
  })

  it.each([KEEPER, OTHERS[0]!])("fire on the only host that reaches the database (%s)", async (home) => {
    const { cluster, names, passDueBy, rung } = await withSleepers("gossip", 12, Placement.pin(() => home))
    for (const node of IDS.filter((id) => id !== home)) cluster.world.stores.change({ away: "silent" }, { node })
    await passDueBy(BACKSTOP_MS + QUICK_REQUEST_TIMEOUT_MS)
    assert.deepStrictEqual(rung.toSorted(), names)
  })

  it.each(["strict", "gossip"] as const)("fire on the only host whose clock is correct (%s)", async (backend) => {
    const { cluster, names, passDueBy, rung } = await withSleepers(backend, 12, Placement.pin(() => OTHERS[0]))
    for (const id of [KEEPER, OTHERS[1]!]) cluster.world.nodes.get(id)!.machine.jump(-300_000)
    await passDueBy(BACKSTOP_MS)
    assert.deepStrictEqual(rung.toSorted(), names)
  })

  it.each(["strict", "gossip"] as const)("are delayed only on the node whose clock is slow (%s)", async (backend) => {
    const { cluster, names, passDueBy, rung } = await withSleepers(backend, 12)
    cluster.world.nodes.get(KEEPER)!.machine.jump(-300_000)
    await passDueBy(4000)
    assert.deepStrictEqual(rung, [], "the other hosts leave a name to the scanner at first")
    await passDueBy(BACKSTOP_MS)
    assert.deepStrictEqual(rung.toSorted(), names.filter((name) => hostOf(name) !== KEEPER))
    assert.isNotEmpty(rung)
  })

  it("fire without delay if the node that should wake them has left, and the next has skipped them", async () => {
    const { cluster, names, passDueBy, rung } = await withSleepers("strict", 12)
    const [slow, correct] = OTHERS as [string, string]
    for (const id of [KEEPER, slow]) cluster.world.nodes.get(id)!.machine.jump(-300_000)
    await passDueBy(25_000)
    const before = rung.length
    await cluster.leave(slow)
    await cluster.pass(3000)
    assert.deepStrictEqual(rung.toSorted(), names.filter((name) => hostOf(name, [KEEPER, correct]) === correct))
    assert.isAbove(rung.length, before)
  })

  it("cost each host that isn't scanning for them one query in five seconds, which skips processes already woken", async () => {
    for (const count of [10, 100]) {
      const { cluster, passDueBy, rung } = await withSleepers("strict", count)
      await passDueBy(-5000)
      const cost = { queries: 0, records: 0 }
      cluster.world.stores.observe(({ method, node, result }) => {
        if (method !== "due" || node !== OTHERS[0]) return
        cost.queries++
        cost.records += (result as ReadonlyArray<unknown>).length
      })
      await cluster.pass(30_000)
      assert.strictEqual(rung.length, count)
      assert.deepStrictEqual(cost, { queries: 6, records: 0 })
    }
  })

  it("cost each host at most one read per process when many are overdue", async () => {
    const bytesPerName: Array<number> = []
    for (const count of [150, 1500]) {
      const { cluster, passDueBy, rung } = await withSleepers("gossip", count)
      const { stores } = cluster.world
      await passDueBy(-1000)
      stores.change({ away: "refusing" })
      await passDueBy(30_000)
      const read: Array<StoredName> = []
      stores.observe(({ method, result }) => {
        if (method === "due") read.push(...result as ReadonlyArray<StoredName>)
      })
      stores.heal()
      // The store is slow, so that the larger backlog outlasts the interval between two searches.
      stores.change({ delay: { minMs: 500, maxMs: 500 } })
      await cluster.until("all timers have fired", () => rung.length >= count)
      const bytes = read.reduce((sum, { data }) => sum + data.byteLength, 0)
      assert.isAtMost(read.length, IDS.length * count)
      bytesPerName.push(bytes / count)
    }
    assert.isBelow(bytesPerName[1]!, 1.1 * bytesPerName[0]!)
  })
})
