// A leaving node that waits for a silent host offers that host all its states, including those that have replicas.
import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Layer } from "effect"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { counter, counting } from "../../support/counter.ts"
import { steer } from "../support.ts"

const Replicated = Process.make("Replicated", counter)
const Single = Process.make("Single", { ...counter, snapshot: false })
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Replicated, Single], placement: steer }) {}
const program = Layer.provide(Counters.layer, [
  Counters.toLayer(Replicated, counting),
  Counters.toLayer(Single, counting)
])

it("a state survives if its node leaves during a partition, and its replica is killed behind that partition", () =>
  TestCluster.run(program, { database: false }, function* (cluster) {
    const counters = cluster.client(Counters, "c")
    const addToBoth = Effect.all([
      counters.ensure(Replicated, "replicated@b", {}).Add(),
      counters.ensure(Single, "single@b", {}).Add()
    ])
    yield* addToBoth
    yield* Effect.all([cluster.partition(["a"], ["b", "c"]), cluster.partition(["b"], ["c"])])
    yield* cluster.advance("20 seconds")
    const stop = yield* Effect.forkChild(cluster.stop("b"))
    yield* Effect.all([cluster.advance("5 seconds"), cluster.kill("a"), cluster.heal, Fiber.join(stop)])
    yield* cluster.add("a")
    expect(yield* addToBoth).toEqual([2, 2])
  }))
