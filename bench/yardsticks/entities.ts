/** The counter as an entity of effect/cluster, on one runner. */
import { Effect, Layer, Schema } from "effect"
import { Entity, MessageStorage, RunnerHealth, Runners, RunnerStorage, Sharding, ShardingConfig } from "effect/cluster"
import { Rpc } from "effect/rpc"
import { concurrently } from "../counters.ts"
import { seconds } from "../measure.ts"
import { start } from "../program.ts"
import { leanConfig } from "./leanConfig.ts"

export const CounterEntity = Entity.make("Counter", [
  Rpc.make("Increment", { payload: { by: Schema.Int }, success: Schema.Int })
])

export const CounterEntityLayer = CounterEntity.toLayer(Effect.sync(() => {
  let count = 0
  return { Increment: ({ payload }) => Effect.sync(() => count += payload.by) }
}))

export const runner = Sharding.layer.pipe(
  Layer.provideMerge(Runners.layerNoop),
  Layer.provideMerge(MessageStorage.layerNoop),
  Layer.provide([RunnerStorage.layerMemory, RunnerHealth.layerNoop]),
  Layer.provide(ShardingConfig.layer(leanConfig))
)

/** A runner, with no entities before they are called. */
export const startEntities = async () => {
  const { run, end } = await start(CounterEntityLayer.pipe(Layer.provideMerge(runner)))
  const client = await run(CounterEntity.client)
  const increment = (name: string) => Effect.orDie(client(name).Increment({ by: 1 }))
  const first = async (names: ReadonlyArray<string>): Promise<number> =>
    names.length / await seconds(() => run(Effect.forEach(names, increment, { discard: true })))
  return {
    /** Entities that are called for the first time, per second. */
    first,
    /** Calls per second, of one entity. */
    inSequence: async (calls: number): Promise<number> => {
      const counter = client("name-0")
      return calls / await seconds(() =>
        run(Effect.gen(function* () {
          for (let i = 0; i < calls; i++) yield* Effect.orDie(counter.Increment({ by: 1 }))
        }))
      )
    },
    /** Calls per second by this many callers together, to these entities in turn. */
    concurrently: async (callers: number, called: ReadonlyArray<string>): Promise<number> =>
      called.length /
      await seconds(() => run(concurrently(callers, called.length, (i) => increment(called[i] ?? "")))),
    end
  }
}
