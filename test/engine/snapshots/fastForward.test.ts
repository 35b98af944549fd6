// [R7] A failover from a complete snapshot continues the state's lineage, so after a split both copies have the same one.
// Without `resolveConflict`, a copy that has changed nothing must not replace one that has acknowledged changes.
import { assert, describe, it } from "@effect/vitest"
import { add, get, isSafe, keptBy, type LedgerTown, Once, register, townOf } from "../ledgers.ts"
import { TIMEOUT_MS } from "../support.ts"

const IDS = ["a", "b", "c", "d", "e"]

interface Split {
  readonly town: LedgerTown
  /** The node that ran the process before the split. */
  readonly holder: string
  /** A node on the holder's side, which becomes its replica. */
  readonly beside: string
  /** A node on the side of the former replica, where the name has failed over. */
  readonly across: string
}

/** Separates a process that has acknowledged these operations from its replica. */
const split = async (...before: ReadonlyArray<string>): Promise<Split> => {
  const town = await townOf(IDS, {}, { merges: false })
  const { node: holder } = await town.get("a", register(Once, "one"))
  for (const op of before) await town.get("a", add(Once, "one", op))
  await town.pass(1000)
  const beside = IDS.find((id) => id !== holder && !keptBy(town, holder, "one").includes(id))!
  const others = IDS.filter((id) => id !== holder && id !== beside)
  await town.part([holder, beside], others)
  await town.until("both sides run it", () => town.running().length === 2)
  await town.pass(5000)
  return { town, holder, beside, across: others[0]! }
}

const healed = async ({ across, town }: Split): Promise<ReadonlyArray<string>> => {
  await town.heal()
  await town.pass(10_000)
  await town.until("one copy is left", () => isSafe(town, "one", 1))
  return await town.get(across, get(Once, "one"))
}

/** Raises the epoch of the holder's copy above that of the failover. */
const restartOften = async ({ holder, town }: Split): Promise<void> => {
  for (let times = 0; times < 3; times++) {
    town.begin(holder, (ledgers) => ledgers.call(Once, "one", "Crash", undefined))
    await town.pass(2000)
  }
}

describe("[R7] after a split, an `eachCall` process without `resolveConflict`", { timeout: TIMEOUT_MS }, () => {
  it("has the changes of its first node, if the other side has only read it", async () => {
    const sides = await split("before")
    await sides.town.get(sides.holder, add(Once, "one", "during"))
    assert.deepStrictEqual(await sides.town.get(sides.across, get(Once, "one")), ["before"])
    assert.deepStrictEqual(await healed(sides), ["before", "during"])
  })

  it("has them if it had no snapshot before the split", async () => {
    const sides = await split()
    await sides.town.get(sides.holder, add(Once, "one", "during"))
    assert.deepStrictEqual(await healed(sides), ["during"])
  })

  it("has them if its first node dies before the split heals", async () => {
    const sides = await split("before")
    await sides.town.get(sides.holder, add(Once, "one", "during"))
    sides.town.world.crash(sides.holder)
    assert.deepStrictEqual(await healed(sides), ["before", "during"])
  })

  it.each([false, true])(
    "has the changes of the other side, if only that made any (restarts: %s)",
    async (restarts) => {
      const sides = await split("before")
      await sides.town.get(sides.across, add(Once, "one", "during"))
      if (restarts) await restartOften(sides)
      assert.deepStrictEqual(await healed(sides), ["before", "during"])
    }
  )

  it("has the state of the surviving copy, if both sides have changed it", async () => {
    const sides = await split("before")
    await sides.town.get(sides.holder, add(Once, "one", "here"))
    await sides.town.get(sides.across, add(Once, "one", "there"))
    assert.deepStrictEqual(await healed(sides), ["before", "there"])
  })

  it.each([1, 2, 3])("has the changes of the only side that writes, wherever it ran (seed %i)", async (seed) => {
    const town = await townOf(IDS, { seed }, { merges: false })
    const names = Array.from({ length: 30 }, (_, at) => `n${at}`)
    for (const name of names) {
      await town.get("a", register(Once, name))
      await town.get("a", add(Once, name, "before"))
    }
    await town.pass(1000)
    const [writing, idle] = [IDS.slice(0, 2), IDS.slice(2)]
    // the others start from their args on the writing side, which begins a younger lineage
    const known = names.filter((name) =>
      [town.whereis("a", name)!, ...keptBy(town, "a", name)].some((id) => writing.includes(id))
    )
    assert.isAbove(known.length, 10)
    await town.part(writing, idle)
    await town.until("both sides run all", () => town.running().length === 2 * names.length)
    for (const name of known) await town.get("a", add(Once, name, "during"))
    await town.heal()
    await town.pass(10_000)
    await town.until("one copy is left of each", () => names.every((name) => isSafe(town, name, 1)))
    for (const name of known) assert.deepStrictEqual(await town.get("e", get(Once, name)), ["before", "during"], name)
  })
})
