// Nightly only.
/** Tests a rolling upgrade with a partition in it, of processes without a store. These tests run in virtual time. */
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import * as today from "@sworm/sworm"
import * as backend from "@sworm/sworm/backend"
import * as testing from "@sworm/sworm/testing"
import { Conditions, type Feeds, feedsOn, NAMES } from "../engine/feeds.ts"
import { makeWorld } from "../support/world.ts"
import { importReleased, latest } from "./version.ts"

const IDS = ["a", "b", "c"]
const current = { sworm: today, backend, testing }

const importLatest = async (): Promise<typeof current> => ({
  sworm: await importReleased(latest, "mod.js"),
  backend: await importReleased(latest, "adapters/backend/mod.js"),
  testing: await importReleased(latest, "src/testing/mod.js")
})

/** Restarts all nodes with `next`, and isolates some of them before the last restart. Returns the names that have lost a change. */
const lostNames = async (isStrict: boolean, isolated: ReadonlyArray<string>, next: typeof current) => {
  const released = await importLatest()
  const programs = new Map<string, ReturnType<typeof feedsOn>>()
  const { form, pass, run, world } = makeWorld<Feeds | today.Memory.Services, unknown>({
    seed: 1,
    promises: false,
    silenceTimeoutMs: 4000,
    node: (id, seeds, _, stores) => {
      const { backend, sworm, testing } = programs.has(id) ? next : released
      programs.set(id, feedsOn(id, new Conditions(), { placement: sworm.Placement.quorum(2) }, sworm))
      const strict = backend.Engine.layerOnStore(stores.strict, {}).pipe(
        Layer.provide(testing.VirtualNetwork.layerTransport),
        Layer.provideMerge(sworm.Node.layer({ id }))
      )
      return Layer.provideMerge(programs.get(id)!.layer, isStrict ? strict : sworm.Memory.layerNode({ id, seeds }))
    }
  })
  const addToAll = () => {
    const { service, type } = programs.get("a")!
    return run(
      "a",
      Effect.flatMap(service, (feeds) => Effect.forEach(NAMES, (name) => feeds.ensure(type, name, {}).Add()))
    )
  }
  const restart = async (id: string) => {
    const left = world.leave(id)!
    await pass(60_000, () => left.exit !== undefined)
    world.start(id, world.running.map((node) => node.id))
    await pass(8000)
  }
  await form(IDS)
  await addToAll()
  for (const id of ["a", "b"]) await restart(id)
  expect(await addToAll()).toEqual(NAMES.map(() => 2))
  for (const id of isolated) world.network.partition([id], IDS.filter((other) => other !== id))
  await pass(12_000)
  world.network.heal()
  await pass(15_000)
  await restart("c")
  const counts = await addToAll()
  return NAMES.filter((_, at) => counts[at] !== 3)
}

describe.each([false, true])(`a rolling upgrade from ${latest} (strict: %s)`, (isStrict) => {
  it.each([[["a"]], [["c"]], [IDS]])(
    "loses no more states than a mere restart if %j are isolated",
    async (isolated) => {
      const alone = await lostNames(isStrict, isolated, await importLatest())
      const upgraded = await lostNames(isStrict, isolated, current)
      expect(alone).toEqual(expect.arrayContaining(upgraded))
      // A state is lost only if a majority takes its process over. On a strict backend, an isolated node keeps its lease.
      expect(alone.length > 0).toBe(!isStrict && isolated.length < IDS.length)
    }
  )
})
