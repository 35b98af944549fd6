// The builder of an index amends all rows of its sworm, including that of a process whose first `init` is still running.
import { expect, it } from "@effect/vitest"
import { Effect, Fiber, Layer, Schema } from "effect"
import { Index, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { counter, counting } from "../../../support/counter.ts"
import { steer } from "../../support.ts"

const Slow = Process.make("Slow", { ...counter, args: { fails: Schema.Boolean } })
const [Plain, Indexed] = [Process.make("Other", counter), Process.make("Other", counter)]
Index.of(Indexed, "byCount", (count) => [count])

const releaseWith = (Other: typeof Plain) => {
  const options = { processes: [Slow, Other], placement: steer, durable: true } as const
  class Counters extends Sworm.Service<Counters>()("Counters", options) {}
  const slow = Counters.toLayer(Slow, {
    ...counting,
    init: ({ args }) => args.fails ? Effect.delay(Effect.die("no power"), "20 seconds") : Effect.succeed(0)
  })
  return { Counters, program: Layer.provide(Counters.layer, [slow, Counters.toLayer(Other, counting)]) }
}
const [old, next] = [releaseWith(Plain), releaseWith(Indexed)]

it("a failed first init frees its name, even if a deploy has added an index meanwhile", () =>
  TestCluster.run(old.program, { nodes: ["a"] }, function* (cluster) {
    yield* cluster.client(old.Counters, "a").ensure(Plain, "other", {}).Add()
    yield* Effect.andThen(cluster.add("b", { program: next.program }), cluster.advance("2 seconds"))
    const counters = cluster.client(next.Counters, "b")
    const failing = yield* Effect.forkChild(Effect.flip(counters.register("slow@b", Slow, { fails: true })))
    yield* Effect.andThen(cluster.advance("1 second"), cluster.stop("a"))
    expect(yield* Fiber.join(failing)).toMatchObject({ _tag: "StartFailed" })
    yield* counters.register("slow@b", Slow, { fails: false })
  }))
