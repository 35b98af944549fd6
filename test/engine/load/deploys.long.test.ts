// Nightly only.
// Bad deploys, their rollback, and nodes that never return.
import { assert, describe, it } from "@effect/vitest"
import { Effect } from "effect"
import { Handoff } from "@sworm/sworm"
import * as Observe from "@sworm/sworm/observe"
import { TIMEOUT_MS } from "../support.ts"
import {
  addPlain,
  addStored,
  atOnce,
  type Backend,
  backends,
  Durables,
  inside,
  namesOf,
  Plant,
  Stored
} from "./plant.ts"

const names = namesOf(12)
const bug = Effect.die("a bug")
const diesOn = (node: string): Plant["onInit"] => ({ id }) => id === node ? bug : Effect.void

/** A node whose processes have the state 1, and pause for long because their `init` dies there. */
const paused = async (backend: Backend): Promise<Plant> => {
  const plant = await Plant.open(backend, "a")
  await plant.get(Effect.forEach(names, addStored))
  plant.onInit = plant.onAdd = diesOn("a")
  await plant.get(Effect.forEach(names, (name) => Effect.exit(addStored(name)), atOnce))
  await plant.pass(90_000)
  assert.include(await plant.findings(), "pauses")
  return plant
}

describe.each(backends)("on %s", { timeout: TIMEOUT_MS }, (backend) => {
  it.each([[1, true], [12, false]])(
    "a new node is ready unless many processes fail to start on it (failing: %i, ready: %s)",
    async (size, isReady) => {
      const plant = await Plant.open(backend, "a")
      await plant.get(Effect.forEach(namesOf(size), addPlain))
      plant.onInit = diesOn("b")
      plant.start("b")
      await plant.pass(5000)
      const move = Effect.flatMap(Handoff.Handoff, (handoff) => handoff.move("Plains", "name-0", "b"))
      await plant.get(Effect.flip(move))
      assert.strictEqual((await plant.get(Observe.ready, "b")).isWell, isReady)
      assert.strictEqual((await plant.findings()).includes(`no process starts on "b"`), !isReady)
      plant.onInit = () => Effect.void
      await plant.get(move)
      assert.isTrue((await plant.get(Observe.ready, "b")).isWell)
    }
  )

  it("paused processes move immediately, with their states, when their node leaves", async () => {
    const plant = await paused(backend)
    plant.start("b")
    await plant.pass(1000)
    const leaving = plant.world.leave("a")!
    await plant.until("it has left", () => leaving.exit !== undefined, 3000)
    assert.deepStrictEqual(await plant.get(Effect.forEach(names, addStored)), names.map(() => 2))
  })

  it.each(["stays", "leaves"])(
    "paused processes that no node can start keep their states until `init` works again (their node %s)",
    async (how) => {
      const plant = await paused(backend)
      let starts = 0
      plant.onInit = () => (starts++, bug)
      plant.start("b")
      await plant.pass(5000)
      if (how === "leaves") plant.world.leave("a")
      await plant.pass(60_000)
      assert.isBelow(starts, names.length * 60)
      plant.onInit = plant.onAdd = () => Effect.void
      await plant.pass(120_000)
      assert.deepStrictEqual(await plant.get(Effect.forEach(names, addStored)), names.map(() => 2))
    }
  )

  it("processes that can't start on any node don't keep a new node from being ready", async () => {
    const plant = await paused(backend)
    plant.onInit = () => bug
    plant.start("b")
    await plant.pass(10_000)
    assert.isTrue((await plant.get(Observe.ready, "b")).isWell)
  })
})

it("idle processes sleep although a node is dead, and `forget` rejects a reachable or unknown node", async () => {
  const plant = await Plant.open("gossip")
  const forget = (id: string) => Effect.flatMap(inside, (node) => node.forget(id))
  assert.include((await plant.get(Effect.flip(forget("c")))).detail, "can be reached")
  assert.include((await plant.get(Effect.flip(forget("x")))).detail, "no such member")
  plant.world.crash("c")
  await plant.pass(10_000)
  await plant.get(
    Effect.flatMap(
      Durables,
      (all) => Effect.forEach(names, (name) => all.register(name, Stored, {}, { idleTimeout: 1000 }))
    )
  )
  const awake = Effect.delay(Effect.flatMap(Durables, (all) => all.running().count()), 60_000)
  assert.deepStrictEqual([await plant.get(awake), await plant.findings()], [0, ""])
}, TIMEOUT_MS)
