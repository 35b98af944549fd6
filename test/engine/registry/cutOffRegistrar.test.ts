/** On a strict backend, a node that has lost its peers but keeps its lease blocks no new name. */
import { describe, expect, it } from "@effect/vitest"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { TIMINGS } from "../../../src/util/time/defaultTimings.ts"
import { variants } from "../../support/variants.ts"

const Counter = Process.make("Counter", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
const NAMES = Array.from({ length: 9 }, (_, index) => `name-${index}`)

describe.each([["in memory", false], ["durable", true]] as const)("with a sworm that is %s", (_, durable) => {
  class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable }) {}
  let initCount = 0
  const program = Layer.provide(
    Counters.layer,
    Counters.toLayer(Counter, {
      init: () => Effect.sync(() => (initCount++, 0)),
      handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
    })
  )
  const add = (name: string) => Counters.use((all) => all.ensure(Counter, name, {}).Add())
  const operations = {
    ensure: add,
    register: (name: string) => Effect.andThen(Counters.use((all) => all.register(name, Counter, {})), add(name)),
    adopt: (name: string) => Effect.as(Effect.scoped(Counters.use((all) => all.adopt(name))), 1)
  }

  it.each(variants(["ensure", "register", ...durable ? [] : ["adopt"] as const] as const))(
    "%s takes less than a lease, and each name starts once",
    (operation) =>
      TestCluster.run(program, { backend: "etcd", database: durable }, function* (cluster) {
        initCount = 0
        yield* cluster.advance("3 seconds")
        yield* cluster.partition(["c"], ["a", "b"])
        const sinceMs = cluster.world.timeline.nowMs
        const onA = (name: string) => cluster.on("a", operations[operation](name) as ReturnType<typeof add>)
        // Both sides of a race get the same process.
        const races = ["a", "b"].flatMap((id) => NAMES.map((name) => cluster.on(id, add(`contested-${name}`))))
        const results = yield* Effect.all([...NAMES.map(onA), ...races], { concurrency: "unbounded" })
        expect(results.toSorted()).toEqual([...NAMES.flatMap(() => [1, 1]), ...NAMES.map(() => 2)])
        expect(cluster.world.timeline.nowMs - sinceMs).toBeGreaterThan(1000)
        expect(cluster.world.timeline.nowMs - sinceMs).toBeLessThan(TIMINGS.leaseTtl)
        expect(initCount).toBe((operation === "adopt" ? 1 : 2) * NAMES.length)

        cluster.world.network.heal()
        yield* cluster.advance("30 seconds")
        const counts = yield* cluster.on("c", Effect.forEach(NAMES, add))
        expect(counts).toEqual(NAMES.map(() => operation === "adopt" ? 1 : 2))
      })
  )
})
