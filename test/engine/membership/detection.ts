/** Clusters and processes for the tests of failure detection. */
import { Effect } from "effect"
import { EngineCluster, type EngineClusterOptions } from "../engineCluster.ts"
import { Stage, steer, Thing, type Things, thingsOf } from "../support.ts"

export const clusterOf = (
  options: EngineClusterOptions = {},
  stage = new Stage(),
  placement = steer
): EngineCluster<Things> => new EngineCluster(thingsOf(stage, { placement, redistribution: "passive" }), options)

export const begun = (stage: Stage): number => stage.lines.filter((line) => line.startsWith("init")).length

export const fill = async (
  cluster: EngineCluster<Things>,
  asked: string,
  names: ReadonlyArray<string>
): Promise<void> => {
  await cluster.get(
    asked,
    (things) =>
      Effect.forEach(names, (name) => things.register(name, Thing, { start: 1 }), { concurrency: 50, discard: true })
  )
}

export const on = (node: string, count: number): ReadonlyArray<string> =>
  Array.from({ length: count }, (_, i) => `n${10 + i}@${node}`)
