// Nightly only.
// A durable process loses no acknowledged change to an outdated instance, however that gets a higher epoch.
import process from "node:process"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { SnapshotStore } from "@sworm/sworm"
import { seededRandom } from "../../../../src/protocol/rules/random.ts"
import { add, clusterOf, get, isSafe, keepCalling, type LedgerCluster, register, Stored } from "../../ledgers.ts"
import { TIMEOUT_MS } from "../../support.ts"

const IDS = ["a", "b", "c", "d"]
const DURABLE = { durable: true }

/** A store that counts how often it is fenced. */
const countingStore = () => {
  const store = SnapshotStore.makeMemory()
  const counts = { fences: 0 }
  const fence: typeof store.fence = (...args) => Effect.tap(store.fence(...args), Effect.sync(() => counts.fences++))
  return { counts, store: { ...store, fence } }
}

/** Separates a process from two nodes, which then change it. */
const outdated = async () => {
  const cluster = await clusterOf(IDS, { database: true }, DURABLE)
  const { node: holder } = await cluster.get("a", register(Stored, "one"))
  await cluster.get("a", add(Stored, "one", "before"))
  const beside = IDS.find((id) => id !== holder)!
  const others = IDS.filter((id) => id !== holder && id !== beside)
  await cluster.part([holder, beside], others)
  await cluster.until("both sides run it", () => cluster.running().length === 2)
  await cluster.get(others[0]!, add(Stored, "one", "there"))
  return { cluster, holder, beside }
}

const crashOften = async (cluster: LedgerCluster, id: string): Promise<void> => {
  for (let times = 0; times < 3; times++) {
    cluster.begin(id, (ledgers) => ledgers.client(Stored, "one").Crash())
    await cluster.pass(2000)
  }
}

const healed = async (cluster: LedgerCluster, name = "one"): Promise<ReadonlyArray<string>> => {
  await cluster.heal()
  await cluster.until("one copy is left", () => isSafe(cluster, name, 0))
  return await cluster.get("a", get(Stored, name))
}

describe("[H23] in a durable sworm", { timeout: TIMEOUT_MS }, () => {
  it("a restarted, outdated instance loads the stored state", async () => {
    const { holder, cluster } = await outdated()
    await crashOften(cluster, holder)
    await cluster.get(holder, add(Stored, "one", "here"))
    assert.deepStrictEqual(await healed(cluster), ["before", "there", "here"])
  })

  it("an outdated instance loads the stored state although moves have raised its epoch", async () => {
    const { beside, holder, cluster } = await outdated()
    for (const to of [beside, holder, beside]) await cluster.ended(cluster.moving("one", to, holder))
    await cluster.pass(1000)
    await cluster.get(holder, add(Stored, "one", "here"))
    assert.deepStrictEqual(await healed(cluster), ["before", "there", "here"])
  })

  it.each([1, 2, 3])(
    "an up-to-date instance fails no call, however quickly it moves again (seed %i)",
    async (seed) => {
      const cluster = await clusterOf(IDS, { seed, database: true }, DURABLE)
      await cluster.get("a", register(Stored, "one"))
      const load = keepCalling(cluster, "a", Stored, "one", 20)
      for (let move = 0; move < 40; move++) await cluster.ended(cluster.moving("one", IDS[move % IDS.length]!, "a"))
      await cluster.ended(load.stop())
      assert.deepStrictEqual(load.failed, [])
      assert.isNotEmpty(load.acknowledged)
      assert.deepStrictEqual(await cluster.get("a", get(Stored, "one")), load.acknowledged)
    }
  )

  it("the snapshot taken before a move includes no change of a handler that crashes while the move waits for it", async () => {
    // slow writes keep the first snapshot after a move due until the next move begins
    const store = SnapshotStore.makeMemory()
    const written: Array<string> = []
    const commit: typeof store.commit = (commit) => {
      written.push(new TextDecoder().decode(commit.data))
      return Effect.delay(store.commit(commit), 300)
    }
    // a finalizer delays the restart, so the state stays for a while as the handler has left it
    const run = () => Effect.onInterrupt(Effect.never, () => Effect.sleep(100))
    const cluster = await clusterOf(IDS, { store: { ...store, commit } }, { ...DURABLE, run })
    const { node } = await cluster.get("a", register(Stored, "one"))
    await cluster.get("a", add(Stored, "one", "before"))
    const [second, third] = IDS.filter((id) => id !== node) as [string, string]
    await cluster.ended(cluster.moving("one", second, node))
    cluster.begin(second, (ledgers) => ledgers.client(Stored, "one").Spoil({ op: "half", millis: 100 }))
    await cluster.pass(50)
    await cluster.ended(cluster.moving("one", third, second))
    await cluster.until("it is safe", () => isSafe(cluster, "one", 0))
    assert.deepStrictEqual(await cluster.get("a", get(Stored, "one")), ["before"])
    assert.deepStrictEqual(["before", "half"].filter((op) => written.some((text) => text.includes(op))), ["before"])
  })

  it("writes before and after an ordinary move need no fencing request and no extra epoch", async () => {
    const { counts, store } = countingStore()
    const cluster = await clusterOf(IDS, { store }, DURABLE)
    const { node } = await cluster.get("a", register(Stored, "one"))
    for (const op of ["1", "2"]) await cluster.get("a", add(Stored, "one", op))
    assert.strictEqual(counts.fences, 0)
    // The rebalancing that follows the cluster's start would move the process back.
    await cluster.pass(10_000)
    const target = IDS.find((id) => id !== node)!
    await cluster.ended(cluster.moving("one", target, node))
    const epoch = cluster.epoch(target, "one")
    for (const op of ["3", "4"]) await cluster.get("a", add(Stored, "one", op))
    assert.deepStrictEqual([counts.fences, cluster.epoch(target, "one")], [0, epoch])
  })
})

const SEEDS = Number(process.env["SWORM_SEEDS"] ?? 6)
const FROM = Number(process.env["SWORM_FROM"] ?? 1)
const NODES = IDS.slice(0, 3)

/** Calls six processes under random stalls, splits and crashes, and checks that each acknowledged call is there once. */
const checkHistory = async (seed: number): Promise<void> => {
  const random = seededRandom(seed)
  const options = { seed, database: true, settings: { preset: "local" } } as const
  const cluster = await clusterOf(NODES, options, DURABLE)
  const names = [...NODES, ...NODES].map((id, at) => ({ id, name: `n${at}` }))
  for (const { id, name } of names) {
    await cluster.get(id, register(Stored, name))
    await cluster.get(id, add(Stored, name, "first"))
  }
  const loads = names.map(({ id, name }) => keepCalling(cluster, id, Stored, name, 150))
  const held = new Set<string>()
  for (let step = 0; step < 12; step++) {
    const id = NODES[Math.floor(random() * NODES.length)]!
    const kind = random()
    if (kind < 0.15) cluster.world.network.partition([id], NODES.filter((other) => other !== id))
    else if (kind < 0.3) cluster.world.network.heal()
    else if (kind < 0.45) {
      cluster.begin(id, (ledgers) => ledgers.client(Stored, `n${step % names.length}`).Crash())
    } else {
      if (!held.delete(id)) held.add(id)
      cluster.world.hold(id, held.has(id))
    }
    await cluster.pass(200 + random() * 1800)
  }
  for (const id of held) cluster.world.hold(id, false)
  cluster.world.network.heal()
  // nodes that were declared dead again and again step back for half a minute each
  await cluster.together(180_000)
  for (const load of loads) await cluster.ended(load.stop())
  await cluster.pass(45_000)
  for (const [at, { name }] of names.entries()) {
    const ops = await cluster.get("a", get(Stored, name))
    assert.deepStrictEqual(loads[at]!.acknowledged.filter((op) => !ops.includes(op)), [], name)
    assert.strictEqual(new Set(ops).size, ops.length, name)
  }
}

describe("[H23] a durable process loses no acknowledged change", { timeout: TIMEOUT_MS }, () => {
  it.each(Array.from({ length: SEEDS }, (_, at) => FROM + at))("in a random history (seed %i)", checkHistory)
})
