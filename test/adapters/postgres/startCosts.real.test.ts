// What the first call to a new durable process costs its node.
import { assert } from "@effect/vitest"
import { Context, Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import { needing } from "../../support/needs.ts"
import { logging, onOneServer } from "./databases.ts"
import { withPostgres } from "./servers.ts"

const Counter = Process.make("Counter", { state: Schema.Int, protocol: [Rpc.make("Add", { success: Schema.Int })] })
class Counters extends Sworm.Service<Counters>()("Counters", { processes: [Counter], durable: true }) {}
const Live = Layer.provide(
  Counters.layer,
  Counters.toLayer(Counter, {
    init: () => Effect.succeed(0),
    handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (n) => n + 1) }
  })
)

const nextFiberId = Effect.sync(() => Effect.runFork(Effect.void).id)

needing(withPostgres).describe("a stored start", () => {
  const aDatabase = onOneServer()

  logging("takes fewer than six fibers, including those of its caller and its handler", () =>
    Effect.gen(function* () {
      const { url } = yield* aDatabase()
      const counters = Context.get(yield* Layer.build(Layer.provide(Live, Setup.layer({ database: url }))), Counters)
      let names = 0
      const start = Effect.suspend(() => counters.ensure(Counter, `new-${names++}`, {}, { timeout: "1 minute" }).Add())
      yield* start
      for (const length of [200, 2000]) {
        const firstId = yield* nextFiberId
        yield* Effect.replicateEffect(start, length, { concurrency: 50 })
        assert.isBelow(((yield* nextFiberId) - firstId) / length, 6)
      }
    }))
})
