// A rolling deploy with a network partition in it, of processes in memory.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Memory, Node, Placement } from "@sworm/sworm"
import { Engine } from "@sworm/sworm/backend"
import * as VirtualNetwork from "../../../src/VirtualNetwork.ts"
import { makeWorld } from "../../support/world.ts"
import { Conditions, Feed, type Feeds, feedsOn, NAMES } from "../feeds.ts"

const IDS = ["a", "b", "c"]

/** Restarts all nodes, and isolates some of them before the last restart. Returns the names that have lost a change. */
const lostNames = async (isStrict: boolean, isolated: ReadonlyArray<string>, snapshot?: false) => {
  const programOf = (id: string) => feedsOn(id, new Conditions(), { placement: Placement.quorum(2), snapshot })
  const { form, pass, run, world } = makeWorld<Feeds | Memory.Services, unknown>({
    seed: 1,
    promises: false,
    silenceTimeoutMs: 4000,
    node: (id, seeds, _, stores) => {
      const strict = Engine.layerOnStore(stores.strict, {}).pipe(
        Layer.provide(VirtualNetwork.layerTransport),
        Layer.provideMerge(Node.layer({ id }))
      )
      return Layer.provideMerge(programOf(id).layer, isStrict ? strict : Memory.layerNode({ id, seeds }))
    }
  })
  const addToAll = () =>
    run("a", programOf("a").service.use((feeds) => Effect.forEach(NAMES, (name) => feeds.ensure(Feed, name, {}).Add())))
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

describe.each([false, true])("a rolling deploy (strict: %s)", (isStrict) => {
  it.each([[["a"]], [["c"]], [IDS]])("loses no state if %j are isolated", async (isolated) => {
    expect(await lostNames(isStrict, isolated)).toEqual([])
  })

  it.each([[["a"]], [["c"]], [IDS]])(
    "without snapshots loses a state only to a failover if %j are isolated",
    async (isolated) => {
      // A state is lost only if a majority takes its process over. On a strict backend, an isolated node keeps its lease.
      expect((await lostNames(isStrict, isolated, false)).length > 0).toBe(!isStrict && isolated.length < IDS.length)
    }
  )
})
