// The store is the limit: what it can't do in time is refused, and the rest is answered.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { TIMEOUT_MS } from "../support.ts"
import { offer, type Request } from "./offer.ts"
import { addStored, atOnce, computes, Durables, namesOf, Plant, Stored, stored } from "./plant.ts"

const add = (name: string, timeout = 20_000) => Effect.flatMap(stored(name, timeout), (one) => one.Add())

describe("an overloaded store", { timeout: TIMEOUT_MS }, () => {
  it("serves running processes at close to its capacity, and rejected calls don't run", async () => {
    const plant = await Plant.open("strict", "ab")
    const names = namesOf(61)
    await plant.get(Effect.forEach(names, addStored, atOnce))
    plant.world.stores.change({ capacity: { requests: 12 } })
    let runs = 0
    plant.onAdd = () => Effect.sync(() => runs++)
    const during = await offer(plant, 36, 15, (n) => addStored(names[n % 61]!))
    await plant.pass(2000)
    assert.isAbove(during.answered, 0.8 * 12 * 15)
    assert.isBelow(during.failed, 20)
    assert.isAtMost(runs, during.answered + during.failed)
    assert.deepStrictEqual(await offer(plant, 2, 5, (n) => addStored(names[n]!)), {
      answered: 10,
      refused: 0,
      failed: 0
    })
    assert.include(plant.log, "calls were refused: the store is overloaded")
    assert.notMatch(plant.log, /fail|lease/)
  })

  it.each<[string, (name: string) => ReturnType<Request>]>([
    ["calls to new names", add],
    ["registrations", (name) => Effect.flatMap(Durables, (all) => all.register(name, Stored, {}))]
  ])("makes the node reject requests for new processes before it starts any of them (%s)", async (_, start) => {
    const plant = await Plant.open("strict", "ab")
    plant.world.stores.change({ capacity: { requests: 20 } })
    await offer(plant, 8, 30, (n) => start(`early-${n}`))
    const started = new Set<string>()
    plant.onInit = (_, name) => Effect.sync(() => name.startsWith("late") && started.add(name))
    const { answered, failed, refused } = await offer(plant, 8, 20, (n) => start(`late-${n}`))
      .finally(() => plant.pass(15_000))
    assert.deepStrictEqual([failed, answered + refused, started.size], [0, 160, answered])
    assert.isAbove(answered, 20)
  })

  it("still lets a process start if its change notifications are as slow as its transactions", async () => {
    const plant = await Plant.open("strict", "a")
    plant.world.stores.change({ capacity: { requests: 0.45 } }, { store: "strict" })
    assert.strictEqual(await plant.get(add("one")), 1)
  })

  it("serves a burst that fits its timeouts with one write per call, and no failure is reported", async () => {
    const plant = await Plant.open("strict", "a")
    const addToAll = Effect.forEach(namesOf(70), (name) => add(name, 120_000), atOnce)
    await plant.get(addToAll)
    plant.world.stores.change({ capacity: { requests: 2 } }, { store: "snapshots" })
    let writes = 0
    plant.world.stores.observe(({ method }) => method === "commit" && writes++)
    await plant.get(addToAll)
    assert.strictEqual(writes, 70)
    assert.include(plant.log, "the store is overloaded")
    assert.notInclude(plant.log, "fail")
  })
})

describe("quick calls that are queued behind slow ones", { timeout: TIMEOUT_MS }, () => {
  it.each(["mailbox", "node"])("are answered, not rejected as overload (in the queue of a %s)", async (queue) => {
    const plant = await Plant.open("gossip", "a")
    const names = namesOf(12).map((name) => queue === "node" ? name : "one")
    await plant.get(Effect.forEach(names, addStored))
    plant.onAdd = queue === "node" ? computes(500) : () => Effect.sleep(500)
    const get = Effect.flatMap(stored(names[0]!, 20_000), (one) => one.Get())
    const quick = namesOf(180).map((_, n) => Effect.delay(get, 33 * n))
    await plant.get(Effect.all([...names.map((name) => add(name)), ...quick], atOnce))
  })
})
