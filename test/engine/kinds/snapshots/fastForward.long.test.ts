// [R7] A failover from a complete snapshot continues the state's lineage, so after a split both copies have the same one.
// Without `resolveConflict`, a copy that has changed nothing must not replace one that has acknowledged changes.
import { assert, describe, it } from "@effect/vitest"
import { Placement } from "@sworm/sworm"
import { add, clusterOf, get, isSafe, keptBy, type LedgerCluster, Once, register } from "../../ledgers.ts"
import { steerOnAllSides, TIMEOUT_MS } from "../../support.ts"

const IDS = ["a", "b", "c", "d", "e"]

interface Split {
  readonly cluster: LedgerCluster
  /** The node that ran the process before the split. */
  readonly holder: string
  /** A node on the holder's side, which becomes its replica. */
  readonly beside: string
  /** A node on the side of the former replica, where the name has failed over. */
  readonly across: string
}

/** Separates a process that has acknowledged these operations from its replica. */
const split = async (...before: ReadonlyArray<string>): Promise<Split> => {
  const cluster = await clusterOf(IDS, {}, { merges: false, placement: Placement.keepAll() })
  const { node: holder } = await cluster.get("a", register(Once, "one"))
  for (const op of before) await cluster.get("a", add(Once, "one", op))
  await cluster.pass(1000)
  const beside = IDS.find((id) => id !== holder && !keptBy(cluster, holder, "one").includes(id))!
  const others = IDS.filter((id) => id !== holder && id !== beside)
  await cluster.part([holder, beside], others)
  await cluster.until("both sides run it", () => cluster.running().length === 2)
  await cluster.pass(5000)
  return { cluster, holder, beside, across: others[0]! }
}

const healed = async ({ across, cluster }: Split): Promise<ReadonlyArray<string>> => {
  await cluster.heal()
  await cluster.pass(10_000)
  await cluster.until("one copy is left", () => isSafe(cluster, "one", 1))
  return await cluster.get(across, get(Once, "one"))
}

/** Raises the epoch of the holder's copy above that of the failover. */
const restartOften = async ({ holder, cluster }: Split): Promise<void> => {
  for (let times = 0; times < 3; times++) {
    cluster.begin(holder, (ledgers) => ledgers.client(Once, "one").Crash())
    await cluster.pass(2000)
  }
}

describe("[R7] after a partition, an `eachCall` process without `resolveConflict`", { timeout: TIMEOUT_MS }, () => {
  it("keeps the changes made on its original node, if the other side has only read it", async () => {
    const sides = await split("before")
    await sides.cluster.get(sides.holder, add(Once, "one", "during"))
    assert.deepStrictEqual(await sides.cluster.get(sides.across, get(Once, "one")), ["before"])
    assert.deepStrictEqual(await healed(sides), ["before", "during"])
  })

  it("keeps the changes made on its original node, even without a snapshot before the partition", async () => {
    const sides = await split()
    await sides.cluster.get(sides.holder, add(Once, "one", "during"))
    assert.deepStrictEqual(await healed(sides), ["during"])
  })

  it("keeps the changes made on its original node, even if that node dies before the partition heals", async () => {
    const sides = await split("before")
    await sides.cluster.get(sides.holder, add(Once, "one", "during"))
    sides.cluster.world.crash(sides.holder)
    assert.deepStrictEqual(await healed(sides), ["before", "during"])
  })

  it.each([false, true])(
    "keeps the changes made on the side that took it over, if only that side made any (restarts: %s)",
    async (restarts) => {
      const sides = await split("before")
      await sides.cluster.get(sides.across, add(Once, "one", "during"))
      if (restarts) await restartOften(sides)
      assert.deepStrictEqual(await healed(sides), ["before", "during"])
    }
  )

  it("keeps the changes of the only side that wrote, even if it has moved within that side since its last write", async () => {
    // "a" has no room for snapshots, so all writes of an instance on "c" fail during the partition.
    const settings = (id: string) => id === "a" ? { snapshotBytes: 1 } : {}
    const cluster = await clusterOf(["a", "b", "c"], { settings }, { merges: false, placement: steerOnAllSides })
    await cluster.get("a", register(Once, "one"))
    await cluster.get("a", add(Once, "one", "before"))
    await cluster.pass(1000)
    await cluster.part(["a", "c"], ["b"])
    await cluster.until("both sides run it", () => cluster.running().length === 2)
    await cluster.get("a", add(Once, "one", "during"))
    while (cluster.epoch("b", "one")! <= cluster.epoch("a", "one")! + 1) {
      await cluster.ask("b", (ledgers) => ledgers.client(Once, "one").Crash())
      await cluster.pass(1000)
    }
    assert.strictEqual((await cluster.ended(cluster.moving("one", "c", "a")))._tag, "Success")
    assert.deepStrictEqual(await healed({ cluster, holder: "c", beside: "a", across: "b" }), ["before", "during"])
  })

  it("has the state of the surviving instance, if both sides have changed it", async () => {
    const sides = await split("before")
    await sides.cluster.get(sides.holder, add(Once, "one", "here"))
    await sides.cluster.get(sides.across, add(Once, "one", "there"))
    assert.deepStrictEqual(await healed(sides), ["before", "there"])
  })

  it.each([1, 2, 3])("has the changes of the only writing side, if that had its state (seed %i)", async (seed) => {
    const cluster = await clusterOf(IDS, { seed }, { merges: false, placement: Placement.keepAll() })
    const names = Array.from({ length: 30 }, (_, at) => `n${at}`)
    for (const name of names) {
      await cluster.get("a", register(Once, name))
      await cluster.get("a", add(Once, name, "before"))
    }
    await cluster.pass(1000)
    const [writing, idle] = [IDS.slice(0, 2), IDS.slice(2)]
    // the others start from their args on the writing side, which begins a younger lineage
    const known = names.filter((name) =>
      [cluster.whereis("a", name)!, ...keptBy(cluster, "a", name)].some((id) => writing.includes(id))
    )
    assert.isAbove(known.length, 10)
    await cluster.part(writing, idle)
    await cluster.until("both sides run all", () => cluster.running().length === 2 * names.length)
    for (const name of known) await cluster.get("a", add(Once, name, "during"))
    await cluster.heal()
    await cluster.pass(10_000)
    await cluster.until("one copy is left of each", () => names.every((name) => isSafe(cluster, name, 1)))
    for (const name of known) {
      assert.deepStrictEqual(await cluster.get("e", get(Once, name)), ["before", "during"], name)
    }
  })
})
