/** The fixtures that the quick and long tests of votes share. */
import { Placement } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { Counter, countersOf } from "../../../support/counters.ts"
import { steer } from "../../support.ts"

export const { Counters, Live } = countersOf({ durable: false, placement: Placement.keepMajority(steer) })

export type Cluster = TestCluster.Cluster<InstanceType<typeof Counters>>

export const add = (cluster: Cluster, node: string, name: string) =>
  cluster.client(Counters, node).ensure(Counter, name, {}).Add()
export const linesOfLoss = (cluster: Cluster) =>
  cluster.warnings.filter((line) => line.includes("has lost its majority"))
