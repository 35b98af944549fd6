// Nightly only.
// [H20] A restarted member doesn't confirm a silence that its earlier run could not have observed.
import { assert, it } from "@effect/vitest"
import { Effect, Layer } from "effect"
import { Rpc } from "effect/rpc"
import { Memory, Placement, Process, Sworm } from "@sworm/sworm"
import { TIMEOUT_MS } from "../../support.ts"
import { makeWorld } from "../../../support/world.ts"

const Job = Process.make("Job", { protocol: [Rpc.make("Tick")] })
class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], placement: Placement.quorum(2) }) {}

interface Tick {
  readonly node: string
  readonly name: string
  readonly epoch: number
}

/**
 * Simulates b, connected to a and c, which don't reach each other. b dies and restarts at once, and then reaches only
 * c.
 */
const history = async (seed: number): Promise<ReadonlyArray<Tick>> => {
  const ticks: Array<Tick> = []
  const { form, pass, run, world } = makeWorld({
    seed,
    node: (id, seeds) => {
      const jobs = Jobs.toLayer(Job, {
        init: ({ timers }) => timers.every("Tick", "20 millis"),
        handlers: { Tick: (_, { epoch, name }) => Effect.sync(() => void ticks.push({ node: id, name, epoch })) }
      })
      return Layer.provideMerge(Layer.provide(Jobs.layer, jobs), Memory.layerNode({ id, seeds }))
    }
  })
  await form(["a", "b", "c"])
  const names = ["one", "two", "three", "four", "five", "six"]
  await run("a", Effect.flatMap(Jobs, (jobs) => Effect.forEach(names, (name) => jobs.register(name, Job, {}))))
  await pass(3000)
  world.network.partition(["a"], ["c"])
  await pass(6000 + seed * 37)
  world.crash("b")
  world.network.partition(["a"], ["b"])
  await pass(100 + (seed % 5) * 100)
  world.start("b", ["c"])
  await pass(8000)
  return ticks
}

it(
  "[H20] with a quorum, no instance runs beside its successor if the only node that reaches both sides restarts",
  async () => {
    for (let seed = 1; seed <= 40; seed++) {
      const latest = new Map<string, Tick>()
      for (const tick of await history(seed)) {
        const before = latest.get(tick.name)
        assert.isAtLeast(
          tick.epoch,
          before?.epoch ?? 0,
          `seed ${seed}: ${tick.name} at ${tick.node} after ${before?.node}`
        )
        latest.set(tick.name, tick)
      }
    }
  },
  TIMEOUT_MS
)
