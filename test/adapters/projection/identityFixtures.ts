/** The fixtures that the quick and long tests of a projection's identity share. */
import { Effect } from "effect"
import * as Projection from "@sworm/sworm/projection"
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

/** Waits for at most five seconds, and returns "caught up" or the message of the error. */
export const outcomeOf = (report: Projection.Projection<unknown>, options: Projection.CaughtUpOptions = {}) =>
  Effect.match(
    Projection.caughtUp(billing.Billing, report as typeof billing.Report, { timeout: "5 seconds", ...options }),
    {
      onSuccess: () => "caught up",
      onFailure: ({ message }) => message
    }
  )
