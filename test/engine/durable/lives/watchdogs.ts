/** Simulated nodes with one durable process, which sets, postpones and cancels timers on request. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { Membership, Process, Sworm } from "@sworm/sworm"
import { nodeInternalsOf } from "../../../../src/services/inspection/nodeInternals.ts"
import { steer } from "../../support.ts"
import { EngineCluster } from "../../engineCluster.ts"
import type { backends } from "./carts.ts"

export const DOG = "dog@a"

export const openWatchdog = async (backend: typeof backends[number], ids = ["a", "b"]) => {
  /** `isReadable`: whether a state that has had a turn fits its schema. */
  const program = { isReadable: true, init: Effect.succeed(0) }
  const Dog = Process.make("Dog", {
    state: Schema.Int.check(Schema.makeFilter((turns) => turns === 0 || program.isReadable)),
    idleTimeout: "20 seconds",
    protocol: [
      Rpc.make("Set", { payload: { id: Schema.String, inMs: Schema.NullOr(Schema.Int) } }),
      Rpc.make("Bark", { payload: { text: Schema.String } })
    ]
  })
  /** The id and the delay of each timer that has fired. */
  const barks: Array<string> = []
  const build = () => {
    class Dogs extends Sworm.Service<Dogs>()("Dogs", {
      processes: [Dog],
      durable: true,
      placement: steer,
      redistribution: "passive"
    }) {}
    const layer = Dogs.toLayer(Dog, {
      init: () => program.init,
      handlers: {
        Set: ({ id, inMs }, { state, timers }) =>
          Effect.andThen(
            Ref.update(state, (turns) => turns + 1),
            inMs === null ? timers.cancel(id) : timers.after("Bark", inMs, { text: `${id} ${inMs}` }, { id })
          ),
        Bark: ({ text }) => Effect.sync(() => void barks.push(text))
      }
    })
    return { service: Dogs, layer: Layer.provide(Dogs.layer, layer) }
  }
  const cluster = new EngineCluster(build, {
    database: true,
    strict: () => backend === "strict" ? {} : undefined
  })
  await cluster.form(...ids)
  const { world } = cluster
  const last = (): string => world.running.at(-1)!.id
  return {
    ...{ barks, cluster, Dog, program },
    set: (id: string, inMs: number | null) =>
      cluster.get(last(), (dogs) => dogs.ensure(Dog, DOG, {}).Set({ id, inMs })),
    /** The ids of the timers that inspection shows. */
    shown: async (): Promise<ReadonlyArray<string>> => {
      const details = Effect.flatMap(Membership.Membership, (node) => nodeInternalsOf(node)!.details("Dogs", DOG))
      return (await cluster.get(last(), () => details))!.timers.map(({ id }) => id).sort()
    },
    record: async () => {
      const { names } = world.stores.of(world.nodes.get(last())!.machine).snapshots
      return (await cluster.get(last(), () => names.read("Dogs", [DOG])))[0]!
    },
    restart: async (): Promise<void> => {
      for (const { id } of [...world.running]) world.crash(id)
      await cluster.form(...ids)
    }
  }
}

export type Watchdog = Awaited<ReturnType<typeof openWatchdog>>
