// Wakes and sleeps don't waste the capacity of an overloaded store.
import { assert, describe, it } from "@effect/vitest"
import { Effect, Option } from "effect"
import { TIMEOUT_MS } from "../support.ts"
import { offer } from "./offer.ts"
import { atOnce, Durables, IDLE_MS, namesOf, Plant, Sleeper } from "./plant.ts"

const add = (name: string, timeout = 20_000) =>
  Effect.flatMap(Durables, (all) => all.ensure(Sleeper, name, {}, { timeout }).Add())

/** Calls so many names, and lets time pass. */
const start = async (ids: string, count: number, thenMs: number) => {
  const [plant, names] = [await Plant.open("strict", ids), namesOf(count)]
  await plant.get(Effect.forEach(names, (name) => add(name), atOnce))
  await plant.pass(thenMs)
  const rows = { reads: 0, writes: 0 }
  plant.world.stores.observe(({ args, method }) => {
    if ((method === "get" || (method === "lookUp" && args[2] === true)) && args[0] === "Durables") rows.reads++
    if (method === "acquire" && (args[0] as { sworm: string }).sworm === "Durables") rows.reads++
    if (method === "commit") rows.writes++
  })
  return { names, plant, rows }
}

describe("an overloaded store with sleeping processes", { timeout: TIMEOUT_MS }, () => {
  it.each([
    [15, 1.1, 1.5],
    [10, 1.2, 1.3]
  ])(
    "gets about one read and one write for each process that a call wakes (capacity %i)",
    async (requests, reads, writes) => {
      const { names, plant, rows } = await start("ab", 100, IDLE_MS + 2000)
      plant.world.stores.change({ capacity: { requests } })
      const { answered, failed } = await offer(plant, 5, 20, (n) => add(names[n]!)).finally(() => plant.pass(18_000))
      assert.isAbove(answered, 30)
      assert.isBelow(failed, 10)
      assert.isBelow(rows.reads, reads * (answered + failed))
      // Each wake writes twice until the overload is noticed, which happens sooner at a lower capacity.
      assert.isBelow(rows.writes, writes * (answered + failed))
      assert.notMatch(plant.log, /fail|lease/)
    }
  )

  it("lets a node that lags behind the store's updates catch up while further requests arrive", async () => {
    const { names, plant } = await start("ab", 8, 1000)
    const located = (name: string) => Effect.flatMap(Durables, (all) => all.running().whereis(name))
    const places = await plant.get(Effect.forEach(names, located))
    const onA = names[places.findIndex((at) => Option.getOrThrow(at).node === "a")]!
    plant.world.stores.change({ capacity: { requests: 0.4 } }, { store: "strict", node: "b" })
    for (let n = 0; n < 60; n++) {
      plant.world.run("b", Effect.flatMap(Durables, (all) => all.join(`group-${n}`, onA)))
      await plant.pass(400)
    }
    assert.lengthOf(await plant.get(Effect.flatMap(Durables, (all) => all.running().members("group-30")), "b"), 1)
  })

  it("doesn't get the same reads again during a burst of calls", async () => {
    const { names, plant, rows } = await start("a", 40, IDLE_MS + 2000)
    for (const store of ["names", "snapshots"] as const) {
      plant.world.stores.change({ capacity: { requests: 8 } }, { store })
    }
    await plant.get(Effect.forEach(names, (name) => add(name, 120_000), atOnce))
    assert.strictEqual(rows.reads, 40)
  })

  it("keeps serving calls while many processes fall asleep", async () => {
    const { names, plant } = await start("a", 90, IDLE_MS - 18_000)
    plant.world.stores.change({ capacity: { requests: 8 } }, { store: "snapshots" })
    const busy = (n: number) => add(names[n % 19]!)
    await offer(plant, 24, 22, busy)
    let runs = 0
    plant.onAdd = () => Effect.sync(() => runs++)
    await offer(plant, 24, 5, busy)
    assert.isAbove(runs, 10)
  })
})
