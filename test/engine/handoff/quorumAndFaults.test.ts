// Moves on gossip with `keepMajority`, in which the target dies or the source is cut off.
import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Handoff, Placement, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../support.ts"

const Counter = Process.make("Counter", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
const Worker = Process.make("Worker", { state: Schema.Int, protocol: [], snapshot: "eachCall" })
class Counters extends Sworm.Service<Counters>()("Counters", {
  processes: [Counter, Worker],
  durable: false,
  redistribution: "passive",
  placement: Placement.keepMajority()
}) {}

/** Returns a program that records the nodes on which `init` and `run` begin. */
const makeProgram = (initMs: number) => {
  const [inits, runs] = [[] as Array<string>, [] as Array<string>]
  const program = (node: string) => {
    const hooks = {
      init: () => Effect.suspend(() => (inits.push(node), Effect.as(Effect.sleep(initMs), 0))),
      run: () => Effect.suspend(() => (runs.push(node), Effect.never))
    }
    return Layer.provide(Counters.layer, [
      Counters.toLayer(Worker, { ...hooks, handlers: {} }),
      Counters.toLayer(Counter, {
        ...hooks,
        handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 1) }
      })
    ])
  }
  return { inits, program, runs }
}

it.each([10, 30])(
  "the state of a leaving node survives if the target dies %i ms after its `init`, before it serves",
  { timeout: TIMEOUT_MS },
  (afterMs) => {
    const { inits, program, runs } = makeProgram(0)
    return TestCluster.run(program, { nodes: ["a", "b", "c", "d"], database: false }, function* (cluster) {
      const add = Effect.suspend(() => cluster.client(Counters).ensure(Counter, "x", {}).Add())
      yield* Effect.andThen(add, cluster.advance("10 seconds"))
      cluster.world.network.change({ delay: { minMs: 20, maxMs: 20 } })
      const stopping = yield* Effect.forkChild(cluster.stop(inits[0]!))
      while (inits.length < 2) yield* cluster.advance(1)
      yield* cluster.advance(afterMs)
      expect(runs).toHaveLength(1)
      yield* Effect.andThen(cluster.kill(inits[1]!), Fiber.join(stopping))
      expect(yield* cluster.eventually(add)).toBe(2)
    })
  }
)

it.each([1, 2, 3, 4, 5, 6, 7, 8])(
  "a source that is cut off doesn't start `run` after the target has started it, with seed %i",
  { timeout: TIMEOUT_MS },
  (seed) => {
    const { inits, program, runs } = makeProgram(50)
    return TestCluster.run(program, { seed, database: false }, function* (cluster) {
      yield* Effect.andThen(cluster.client(Counters).register("x", Worker, {}), cluster.advance("10 seconds"))
      const source = inits[0]!
      const others = cluster.nodes.filter((node) => node !== source)
      const move = Handoff.Handoff.use((handoff) => handoff.move("Counters", "x", others[0]!))
      yield* Effect.forkChild(Effect.ignore(cluster.on(source, move)))
      while (inits.length < 2) yield* cluster.advance(5)
      yield* Effect.andThen(cluster.partition([source], others), cluster.advance("30 seconds"))
      expect(runs.slice(runs.indexOf(others[0]!))).toEqual([others[0]])
    })
  }
)
