// Counts how often processes move in the orders of deploying that docs/upgrading.md describes.
import { Effect, Layer } from "effect"
import { describe, expect, it } from "vitest"
import { Handoff, Memory, Placement, Process, Sworm } from "@sworm/sworm"
import { counter, counting } from "../../support/counter.ts"
import { makeWorld } from "../../support/world.ts"

const OLD = ["old-1", "old-2", "old-3"]
const NEW = ["new-1", "new-2", "new-3"]
const STEP_MS = 5000
const names = Array.from({ length: 60 }, (_, index) => `counter-${index}`)
const once = names.map(() => 1)
const Counter = Process.make("Counter", counter)

/** Starts the old nodes with counters that have each counted to one. */
const startCluster = async (placement: Placement.Placement, redistributeAfter?: number) => {
  class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: false, placement }) {}
  const starts: Array<string> = []
  const App = Counters.layer.pipe(Layer.provide(Counters.toLayer(Counter, {
    ...counting,
    init: ({ name }) => Effect.as(Effect.sync(() => starts.push(name)), 0)
  })))
  const { form, pass, run, world } = makeWorld({
    seed: 1,
    promises: false,
    node: (id, seeds) => Layer.provideMerge(App, Memory.layerNode({ id, seeds, redistributeAfter }))
  })
  const addToAll = Counters.use((counters) => Effect.forEach(names, (name) => counters.ensure(Counter, name, {}).Add()))
  const rebalance = () => pass((redistributeAfter ?? 0) + STEP_MS)
  await form(OLD)
  await run(OLD[0]!, addToAll)
  await rebalance()
  starts.length = 0

  return {
    start: (...ids: ReadonlyArray<string>) => {
      for (const id of ids) world.start(id, [...world.nodes.keys()])
      return pass(STEP_MS)
    },
    stop: (...ids: ReadonlyArray<string>) => {
      for (const id of ids) world.leave(id)
      return pass(STEP_MS)
    },
    cordon: (id: string) => run(id, Handoff.Handoff.use((handoff) => handoff.cordon())),
    /** Returns the number of moves of each process, including the last rebalancing, and checks that no state is lost. */
    countMoves: async () => {
      await rebalance()
      expect(await run(NEW[0]!, addToAll)).toEqual(names.map(() => 2))
      return names.map((name) => starts.filter((started) => started === name).length)
    }
  }
}

type Cluster = Awaited<ReturnType<typeof startCluster>>

const replaceOneByOne = async ({ countMoves, start, stop }: Cluster, first: "start" | "stop") => {
  for (const [index, id] of NEW.entries()) {
    if (first === "stop") await stop(OLD[index]!)
    await start(id)
    if (first === "start") await stop(OLD[index]!)
  }
  return countMoves()
}

const average = (moves: ReadonlyArray<number>): number => moves.reduce((sum, count) => sum + count) / moves.length

it("a deploy moves processes about twice if old nodes stop first, and less often if new nodes start first", async () => {
  const stoppingFirst = average(await replaceOneByOne(await startCluster(Placement.rendezvous), "stop"))
  const startingFirst = average(await replaceOneByOne(await startCluster(Placement.rendezvous), "start"))
  expect(Math.round(stoppingFirst)).toBe(2)
  expect(startingFirst).toBeLessThan(stoppingFirst)
  expect(startingFirst).toBeGreaterThan(1)
})

describe.each([
  ["without a partition strategy", (placement: Placement.Placement) => placement],
  ["with keepMajority", Placement.keepMajority]
])("a deploy (%s) moves each process only once", (_, withStrategy) => {
  it("if all new nodes start together, and all old nodes stop together", async () => {
    const { countMoves, start, stop } = await startCluster(withStrategy(Placement.rendezvous))
    await start(...NEW)
    await stop(...OLD)
    expect(await countMoves()).toEqual(once)
  })

  it("if all new nodes start within redistributeAfter, and the cordoned old nodes stop one by one", async () => {
    const { cordon, countMoves, start, stop } = await startCluster(withStrategy(Placement.rendezvous), 3 * STEP_MS)
    for (const id of NEW) await start(id)
    for (const id of OLD) await cordon(id)
    for (const id of OLD) await stop(id)
    expect(await countMoves()).toEqual(once)
  })

  it("with one extra node, leastLoaded, and a redistributeAfter that is longer than the deploy", async () => {
    const cluster = await startCluster(withStrategy(Placement.leastLoaded), 8 * STEP_MS)
    expect(await replaceOneByOne(cluster, "start")).toEqual(once)
  })
})
