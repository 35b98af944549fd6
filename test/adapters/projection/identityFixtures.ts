/** The fixtures that the quick and long tests of a projection's identity share. */
import { Effect } from "effect"
import { TestCluster } from "@sworm/sworm/testing"
import { billing, MemoryTable, namesOf } from "./billing.ts"

export const NAMES = namesOf(5)

type Cluster = TestCluster.Cluster<InstanceType<typeof billing.Billing>>

/** Runs a test after the table has got one row for each of `NAMES`. */
export const withRows = (
  backend: TestCluster.BackendName,
  test: (cluster: Cluster, table: MemoryTable) => Generator<Effect.Effect<unknown, unknown>, void>
): Promise<void> => {
  const table = new MemoryTable()
  return TestCluster.run(billing.writingTo(table), { backend, nodes: ["a", "b"] }, function* (cluster) {
    yield* cluster.on("a", Effect.andThen(billing.add(...NAMES), billing.caughtUp))
    yield* test(cluster, table)
  })
}
