/** The fixtures that the quick and long tests of tombstone removal share. */
import { Effect } from "effect"
import { Registry } from "@sworm/sworm"
import { EngineCluster } from "../engineCluster.ts"
import { Stage, steer, type Things, thingsOf } from "../support.ts"

export const clusterOf = (placement = steer): EngineCluster<Things> =>
  new EngineCluster(thingsOf(new Stage(), { placement, redistribution: "passive" }), {
    settings: { tombAge: "1 second" }
  })

export const tombsAt = (cluster: EngineCluster<Things>, id: string) =>
  cluster.look(id, Effect.flatMap(Registry.Registry, ({ tables }) => tables), undefined)?.tombs
