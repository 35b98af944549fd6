// Nodes that stall, and stores that are slow or away.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TIMEOUT_MS } from "../support.ts"
import { addPlain, addStored, atOnce, backends, computes, namesOf, Plant, stored } from "./plant.ts"

const names = namesOf(15)
const all = (count: number) => names.map(() => count)

describe("a state without snapshots on a strict backend", { timeout: TIMEOUT_MS }, () => {
  const addToAll = Effect.forEach(names, addPlain)

  it.each([["abc", 8200], ["abc", 20_000], ["b", 8200]])(
    "survives if nodes stall (nodes %s, for %i ms)",
    async (ids, ms) => {
      const plant = await Plant.open("strict")
      await plant.get(addToAll)
      for (const count of [2, 3]) {
        await plant.stall(ids, ms)
        await plant.pass(15_000)
        assert.deepStrictEqual(await plant.get(addToAll), all(count))
      }
      assert.include(plant.log, "lost its lease")
      assert.notInclude(plant.log, "lost its state")
    }
  )

  it.each([["refusing", undefined], ["silent", undefined], ["refusing", "b"]] as const)(
    "survives a database outage (the database is %s for node %s)",
    async (away, node) => {
      const plant = await Plant.open("strict")
      await plant.get(addToAll)
      plant.world.stores.change({ away }, { node })
      await plant.pass(30_000)
      plant.world.stores.heal()
      await plant.pass(30_000)
      assert.deepStrictEqual(await plant.get(addToAll), all(2))
    }
  )

  it("is reported as lost if another instance has run, and never replaces the newer state", async () => {
    const plant = await Plant.open("strict")
    await plant.get(Effect.repeat(addToAll, { times: 2 }))
    const meanwhile = plant.world.run("a", Effect.delay(addToAll, 13_000))!
    await plant.stall("b", 15_000)
    const counts = Effect.runSync(meanwhile.exit!)
    assert.sameMembers([...new Set(counts)], [1, 4])
    await plant.pass(15_000)
    assert.deepStrictEqual(await plant.get(addToAll), counts.map((n) => n + 1))
    assert.include(plant.log, "its node was stalled or cut off")
  })
})

describe.each(backends)("on %s", { timeout: TIMEOUT_MS }, (backend) => {
  it("the log names a handler that blocks its node", async () => {
    const plant = await Plant.open(backend)
    plant.onAdd = computes(10_000)
    await plant.get(Effect.exit(addPlain("huge")))
    await plant.until(
      "it is named",
      () => plant.log.includes(`was blocked for 10 s, in the handler "Add" of "huge" of "Plains"`)
    )
  })

  it("the log doesn't blame the store for a stalled node", async () => {
    const plant = await Plant.open(backend)
    await plant.get(Effect.forEach(names, addStored))
    plant.world.run("a", Effect.forEach(names, addStored, atOnce))
    await plant.pass(3)
    await plant.stall("a", 10_000)
    await plant.pass(10_000)
    assert.include(plant.log, "was blocked for 10 s")
    assert.notInclude(plant.log, "store failed")
  })

  it.each([2500, 8000])("calls are answered if the store takes %i ms", async (ms) => {
    const plant = await Plant.open(backend)
    const addToAll = Effect.forEach(names, (name) => Effect.flatMap(stored(name, 30_000), (one) => one.Add()), atOnce)
    await plant.get(addToAll)
    plant.world.stores.change({ delay: { minMs: ms / 2, maxMs: ms / 2 } }, { store: "snapshots" })
    for (const count of [2, 3]) assert.deepStrictEqual(await plant.get(addToAll), all(count))
    assert.include(plant.log, "no answer within 2000 ms")
  })

  it("a delayed write doesn't overwrite a newer one", async () => {
    const plant = await Plant.open(backend, "a")
    const add = Effect.flatMap(stored("ada", 30_000), (one) => one.Add())
    await plant.get(add)
    plant.world.stores.change({ delay: { minMs: 3000, maxMs: 3000 } }, { store: "snapshots" })
    plant.world.timeline.at(plant.nowMs + 50, () => plant.world.stores.heal())
    await plant.get(Effect.andThen(add, add))
    await plant.pass(5000)
    plant.kill("a")
    await plant.pass(15_000)
    assert.strictEqual(await plant.get(add), 4)
  })
})
