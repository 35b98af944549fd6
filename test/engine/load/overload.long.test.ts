// Nightly only.
// More work than a node or a process can do: the node stays a member, and does what it can.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { SwormError } from "@sworm/sworm"
import { TIMEOUT_MS } from "../support.ts"
import {
  addPlain,
  addStored,
  atOnce,
  computes,
  Durables,
  namesOf,
  Plain,
  Plains,
  Plant,
  Runner,
  Stored,
  stored
} from "./plant.ts"

const handlers: Readonly<Record<string, Plant["onAdd"]>> = {
  waits: () => Effect.sleep(50),
  computes: computes(50),
  "computes after a wait": (machine) => Effect.delay(computes(50)(machine), 1)
}

describe("calls whose handler takes 50 ms", { timeout: TIMEOUT_MS }, () => {
  it.each(Object.keys(handlers))("all succeed if 90 arrive together (the handler %s)", async (kind) => {
    const plant = await Plant.open("strict", "ab")
    await plant.get(addPlain("hot"))
    plant.onAdd = handlers[kind]!
    for (const id of "ab") await plant.get(Effect.forEach(namesOf(90), () => addPlain("hot"), atOnce), id)
    assert.notMatch(plant.log, /refused|lease|blocked/)
  })

  it.each([["waits", 1, "ab"], ["computes", 1, "ab"], ["computes", 50, "a"], ["computes after a wait", 50, "a"]])(
    "are answered or rejected in 95 of 100 cases at three times the node's capacity (the handler %s, %i names, nodes %s)",
    async (kind, count, ids) => {
      const plant = await Plant.open("strict", ids)
      const names = namesOf(count)
      await plant.get(Effect.forEach(names, addPlain))
      plant.onAdd = handlers[kind]!
      const seen = { answered: 0, refused: 0, late: 0 }
      for (let n = 0; n < 1200; n++) {
        const call = Effect.match(addPlain(names[n % count]!), {
          onSuccess: () => seen.answered++,
          onFailure: (error) =>
            seen[error instanceof SwormError.CallError && error.code === "Overloaded" ? "refused" : "late"]++
        })
        plant.world.run(ids[n % ids.length]!, call)
        await plant.pass(1000 / 60)
      }
      await plant.pass(5000)
      assert.isAbove(seen.answered, 0.8 * 400)
      assert.isBelow(seen.late, 60)
      assert.include(plant.log, "calls were refused")
      assert.notInclude(plant.log, "lost its lease")
      const counts = await plant.get(Effect.forEach(names, addPlain))
      assert.isAtMost(counts.reduce((sum, n) => sum + n - 2, 0), 1200 - seen.refused, "refused calls are not executed")
    }
  )

  it("are handled without waiting if they are made with runSync", async () => {
    const plant = await Plant.open("gossip", "a")
    await plant.get(addPlain("one"))
    plant.onAdd = computes(50)
    const counts = Effect.map(Plains, (all) => namesOf(3).map(() => Effect.runSync(all.client(Plain, "one").Add())))
    assert.deepStrictEqual(await plant.get(counts), [2, 3, 4])
  })
})

describe("an overloaded node keeps its lease", { timeout: TIMEOUT_MS }, () => {
  it.each(["timers", "sends", "casts"] as const)("and drops no work during 10 seconds of load (%s)", async (kind) => {
    const plant = await Plant.open("strict", "a")
    const names = namesOf(100)
    await plant.get(Effect.forEach(names, addStored))
    plant.onAdd = computes(100)
    const clients = await plant.get(Effect.forEach(names, (name) => stored(name, 30_000)))
    await plant.get(
      Effect.forEach(
        clients,
        (one, i) =>
          kind === "timers"
            ? one.Plan()
            : kind === "sends"
            ? one.Tell({ to: names[99 - i]! })
            : Effect.flatMap(Durables, (all) => all.cast(Stored, names[i]!, "Add", undefined)),
        atOnce
      )
    )
    await plant.pass(20_000)
    assert.deepStrictEqual(await plant.get(Effect.forEach(clients, (one) => one.Get())), names.map(() => 2))
    assert.notInclude(plant.log, "lost its lease")
  })

  it("during a failover in which starting the processes uses the CPU for longer than the lease lasts", async () => {
    const plant = await Plant.open("strict", "ab")
    const addToAll = Effect.forEach(namesOf(200), addPlain, atOnce)
    await plant.get(addToAll)
    let starts = 0
    plant.onInit = (machine) => (starts++, computes(100)(machine))
    plant.world.crash("b")
    await plant.pass(30_000)
    assert.lengthOf((await plant.get(addToAll)).filter((n) => n === 1), starts)
    assert.isAbove(starts, 60)
    assert.notInclude(plant.log, "lost its lease")
  })
})

describe("registrations", { timeout: TIMEOUT_MS }, () => {
  it("are queued if the store is slow, so that at most 1,024 are in progress", async () => {
    const plant = await Plant.open("gossip", "a")
    plant.world.stores.change({ delay: { minMs: 100, maxMs: 100 } })
    let [open, most] = [0, 0]
    plant.onRun = () => Effect.sync(() => most = Math.max(most, ++open))
    const register = (name: string) =>
      Effect.map(Effect.flatMap(Durables, (all) => all.register(name, Runner, {})), () => open--)
    await plant.get(Effect.forEach(namesOf(2500), register, atOnce))
    assert.isAtMost(most, 1024)
  })
})
