/** Clusters that forget dead nodes early, because many names end meanwhile (PROTOCOL R11). */
import { Registry, Supervisor } from "@sworm/sworm"
import { Context, Effect, Stream } from "effect"
import { EngineCluster, type NodeSettings } from "./engineCluster.ts"
import { Stage, Thing, type Things, thingsOf, type ThingsOptions } from "./support.ts"

/** Evicts dead nodes early, but none that has been dead for less than two seconds. */
export const small = { maxTombs: 10, tombAge: "1 second" } as const

export const clusterOf = (
  seed: number,
  settings: NodeSettings = small,
  options: ThingsOptions = {}
): EngineCluster<Things> =>
  new EngineCluster(thingsOf(new Stage(), { redistribution: "passive", ...options }), { seed, settings })

/** Names come and go; each leaves a tombstone at the node that it ran on. */
export const churn = async (cluster: EngineCluster<Things>, at: string, count: number): Promise<void> => {
  for (let i = 0; i < count; i++) {
    const name = `gone ${cluster.nowMs} ${i}@${at}`
    await cluster.get(
      at,
      (things) => Effect.andThen(things.register(name, Thing, { start: 0 }), things.unregister(name))
    )
  }
}

/** Collects the evictions that a node reports. */
export const listen = (cluster: EngineCluster<Things>, id: string): ReadonlyArray<string> => {
  const told: Array<string> = []
  cluster.world.run(
    id,
    Stream.runForEach(
      Context.get(cluster.world.nodes.get(id)!.services!, Supervisor.Supervisor).events,
      (event) =>
        Effect.sync(() => {
          if (event._tag === "Forgotten") told.push(event.node)
        })
    )
  )
  return told
}

/** The number of tombstones that a node has. */
export const tombs = (cluster: EngineCluster<Things>, id: string): number =>
  cluster.look(id, Effect.map(Effect.flatMap(Registry.Registry, ({ tables }) => tables), (all) => all.tombs), NaN)
