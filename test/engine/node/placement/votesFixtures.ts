/** The fixtures that the quick and long tests of votes share. */
import { Effect } from "effect"
import { Placement, type Transport } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { Counter, countersOf } from "../../../support/counters.ts"
import { steer } from "../../support.ts"

export const { Counters, Live } = countersOf({ durable: false, placement: Placement.keepMajority(steer) })

export type Cluster = TestCluster.Cluster<InstanceType<typeof Counters>>

export const add = (cluster: Cluster, node: string, name: string) =>
  cluster.client(Counters, node).ensure(Counter, name, {}).Add()
export const linesOfLoss = (cluster: Cluster) =>
  cluster.warnings.filter((line) => line.includes("has lost its majority"))

/** Starts nodes one after another, so that the first is the oldest. Their transports get these properties. */
export const startWith = Effect.fnUntraced(function* (
  cluster: Cluster,
  nodes: string,
  propertiesOf: (node: string) => Partial<Transport.Transport> = () => ({})
) {
  const { network } = cluster.world
  const { attach } = network
  Object.assign(network, {
    attach: (...args: Parameters<typeof attach>) =>
      Effect.map(attach(...args), (transport) => ({ ...transport, ...propertiesOf(args[0].id) }))
  })
  for (const node of nodes) yield* Effect.andThen(cluster.add(node), cluster.advance("1 second"))
})
