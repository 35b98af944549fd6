// With a snapshot store, an `"eachCall"` process without `resolveConflict` loses no acknowledged change to an outdated copy,
// however that gets a higher epoch.
import process from "node:process"
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { SnapshotStore } from "@sworm/sworm"
import { seededRandom } from "../../../src/protocol/rules/random.ts"
import { Stores } from "../durableNames/rooms.ts"
import { add, get, isSafe, keepCalling, keptBy, type LedgerTown, Once, register, townOf } from "../ledgers.ts"
import { TIMEOUT_MS } from "../support.ts"

const IDS = ["a", "b", "c", "d"]

/** A store that counts how often it is fenced. */
const countingStore = () => {
  const store = SnapshotStore.makeMemory()
  const fenced = store.fenced!
  const counts = { fences: 0 }
  const fence: typeof fenced.fence = (...args) => Effect.tap(fenced.fence(...args), Effect.sync(() => counts.fences++))
  return { counts, store: { ...store, fenced: { ...fenced, fence } } }
}

/** Separates a process from its replica, whose side then changes it. */
const outdated = async (store: SnapshotStore.SnapshotStore = SnapshotStore.makeMemory()) => {
  const town = await townOf(IDS, { store }, { merges: false })
  const { node: holder } = await town.get("a", register(Once, "one"))
  await town.get("a", add(Once, "one", "before"))
  const beside = IDS.find((id) => id !== holder && !keptBy(town, holder, "one").includes(id))!
  const others = IDS.filter((id) => id !== holder && id !== beside)
  await town.part([holder, beside], others)
  await town.until("both sides run it", () => town.running().length === 2)
  await town.get(others[0]!, add(Once, "one", "there"))
  return { town, holder, beside }
}

const crashOften = async (town: LedgerTown, id: string): Promise<void> => {
  for (let times = 0; times < 3; times++) {
    town.begin(id, (ledgers) => ledgers.call(Once, "one", "Crash", undefined))
    await town.pass(2000)
  }
}

const healed = async (town: LedgerTown, name = "one"): Promise<ReadonlyArray<string>> => {
  await town.heal()
  await town.until("one copy is left", () => isSafe(town, name, 1))
  return await town.get("a", get(Once, name))
}

describe("[H23] an outdated copy continues from the stored state", { timeout: TIMEOUT_MS }, () => {
  it.each([true, false])("when restarts have raised its epoch (conditional writes: %s)", async (isFenced) => {
    const store = SnapshotStore.makeMemory()
    const { holder, town } = await outdated(isFenced ? store : { ...store, fenced: undefined })
    await crashOften(town, holder)
    await town.get(holder, add(Once, "one", "here"))
    assert.deepStrictEqual(await healed(town), ["before", "there", "here"])
  })

  it("when moves have raised it", async () => {
    const { beside, holder, town } = await outdated()
    for (const to of [beside, holder, beside]) await town.ended(town.moving("one", to, holder))
    await town.pass(1000)
    await town.get(holder, add(Once, "one", "here"))
    assert.deepStrictEqual(await healed(town), ["before", "there", "here"])
  })

  it.each([1, 2, 3])(
    "but one that is up to date fails no call, however quickly it moves on (seed %i)",
    async (seed) => {
      const town = await townOf(IDS, { seed, store: new Stores(seed).slowSnapshots(true) }, { merges: false })
      await town.get("a", register(Once, "one"))
      const load = keepCalling(town, "a", Once, "one", 20)
      for (let move = 0; move < 40; move++) await town.ended(town.moving("one", IDS[move % IDS.length]!, "a"))
      await town.ended(load.stop())
      assert.deepStrictEqual(load.failed, [])
      assert.isNotEmpty(load.acknowledged)
      assert.deepStrictEqual(await town.get("a", get(Once, "one")), load.acknowledged)
    }
  )

  it("and the snapshot before a move has nothing of a handler that crashes while the move waits for it", async () => {
    // slow writes keep the first snapshot after a move due until the next move begins
    const store = SnapshotStore.makeMemory()
    const written: Array<string> = []
    const put: typeof store.put = (sworm, name, bytes) => {
      written.push(new TextDecoder().decode(bytes))
      return Effect.delay(store.put(sworm, name, bytes), 300)
    }
    // a finalizer delays the restart, so the state stays for a while as the handler has left it
    const run = () => Effect.onInterrupt(Effect.never, () => Effect.sleep(100))
    const town = await townOf(IDS, { store: { ...store, put, fenced: undefined } }, { merges: false, run })
    const { node } = await town.get("a", register(Once, "one"))
    await town.get("a", add(Once, "one", "before"))
    const [second, third] = IDS.filter((id) => id !== node) as [string, string]
    await town.ended(town.moving("one", second, node))
    town.begin(second, (ledgers) => ledgers.call(Once, "one", "Spoil", { op: "half", millis: 100 }))
    await town.pass(50)
    await town.ended(town.moving("one", third, second))
    await town.until("it is safe", () => isSafe(town, "one", 1))
    assert.deepStrictEqual(await town.get("a", get(Once, "one")), ["before"])
    assert.deepStrictEqual(["before", "half"].filter((op) => written.some((text) => text.includes(op))), ["before"])
  })

  it("and that takes no fence, and no other epoch after a move", async () => {
    const { counts, store } = countingStore()
    const town = await townOf(IDS, { store }, { merges: false })
    const { node } = await town.get("a", register(Once, "one"))
    for (const op of ["1", "2"]) await town.get("a", add(Once, "one", op))
    assert.strictEqual(counts.fences, 0)
    await town.ended(town.moving("one", IDS.find((id) => id !== node)!, node))
    const epoch = town.epoch("a", "one")
    for (const op of ["3", "4"]) await town.get("a", add(Once, "one", op))
    assert.deepStrictEqual([counts.fences, town.epoch("a", "one")], [0, epoch])
  })
})

const SEEDS = Number(process.env["SWORM_SEEDS"] ?? 6)
const FROM = Number(process.env["SWORM_FROM"] ?? 1)
const NODES = IDS.slice(0, 3)

/** Calls six processes under random stalls, splits and crashes, and checks that each acknowledged call is there once. */
const checkHistory = async (seed: number): Promise<void> => {
  const random = seededRandom(seed)
  const options = { seed, store: new Stores(seed).slowSnapshots(true), settings: { preset: "local" } } as const
  const town = await townOf(NODES, options, { merges: false })
  const names = [...NODES, ...NODES].map((id, at) => ({ id, name: `n${at}` }))
  for (const { id, name } of names) {
    await town.get(id, register(Once, name))
    await town.get(id, add(Once, name, "first"))
  }
  const loads = names.map(({ id, name }) => keepCalling(town, id, Once, name, 150))
  const held = new Set<string>()
  for (let step = 0; step < 12; step++) {
    const id = NODES[Math.floor(random() * NODES.length)]!
    const kind = random()
    if (kind < 0.15) town.world.network.partition([id], NODES.filter((other) => other !== id))
    else if (kind < 0.3) town.world.network.heal()
    else if (kind < 0.45) {
      town.begin(id, (ledgers) => ledgers.call(Once, `n${step % names.length}`, "Crash", undefined))
    } else {
      if (!held.delete(id)) held.add(id)
      town.world.hold(id, held.has(id))
    }
    await town.pass(200 + random() * 1800)
  }
  for (const id of held) town.world.hold(id, false)
  town.world.network.heal()
  // nodes that were declared dead again and again step back for half a minute each
  await town.together(180_000)
  for (const load of loads) await town.ended(load.stop())
  await town.pass(45_000)
  for (const [at, { name }] of names.entries()) {
    const ops = await town.get("a", get(Once, name))
    assert.deepStrictEqual(loads[at]!.acknowledged.filter((op) => !ops.includes(op)), [], name)
    assert.strictEqual(new Set(ops).size, ops.length, name)
  }
}

describe("[H23] with a store, no acknowledged change is lost", { timeout: TIMEOUT_MS }, () => {
  it.each(Array.from({ length: SEEDS }, (_, at) => FROM + at))("seed %i", checkHistory)
  it.each([422, 648])("if a failover finds an outdated snapshot above the stored one (seed %i)", checkHistory)
  it.each([8, 13])("if a failover drops a snapshot with the answer to a repeated call (seed %i)", checkHistory)
})
