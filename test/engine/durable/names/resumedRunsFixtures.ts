/** The fixtures that the quick and long tests of resumed runs share. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"

const protocol = [Rpc.make("Add", { success: Schema.Int }), Rpc.make("Plan"), Rpc.make("PlanSoon")] as const
export const Feed = Process.make("Feed", { state: Schema.Int, protocol })
export const Import = Process.make("Import", { state: Schema.Int, protocol, idleTimeout: "1 hour" })

/** `run` ends immediately for the names that begin with "short". */
export const feedsOf = (
  { initMs = 0, maxResident }: { readonly initMs?: number; readonly maxResident?: number } = {}
) => {
  class Feeds extends Sworm.Service<Feeds>()("Feeds", { processes: [Feed, Import], durable: true, maxResident }) {}
  const runs: Array<string> = []
  const inits = { current: 0, most: 0 }
  const init = Effect.gen(function* () {
    inits.most = Math.max(inits.most, ++inits.current)
    yield* Effect.sleep(initMs)
    inits.current--
    return 0
  })
  const run = ({ name }: { readonly name: string }) =>
    Effect.andThen(Effect.sync(() => runs.push(name)), name.startsWith("short") ? Effect.void : Effect.never)
  const Add = (_: void, { state }: Process.Self<number>) => Ref.updateAndGet(state, (count) => count + 1)
  const Live = Layer.provide(Feeds.layer, [
    Feeds.toLayer(Feed, {
      init: () => init,
      run,
      handlers: {
        Add,
        Plan: (_, { timers }) => timers.after("Add", "1 day"),
        PlanSoon: (_, { timers }) => timers.after("Add", "15 minutes")
      }
    }),
    Feeds.toLayer(Import, {
      init: () => init,
      run,
      handlers: { Add, Plan: () => Effect.void, PlanSoon: () => Effect.void }
    })
  ])
  /** Ends all nodes, starts one again, and returns the names whose `run` has begun within 20 seconds. */
  const restartAll = Effect.fnUntraced(function* (cluster: TestCluster.Cluster<Feeds>, how: "kill" | "stop") {
    for (const node of cluster.nodes) yield* cluster[how](node)
    runs.length = 0
    yield* cluster.add("a")
    yield* cluster.advance("20 seconds")
    return runs.toSorted()
  })
  return { Feeds, Live, inits, restartAll, runs }
}
