/** A process that has run on the only host gets a replica when another host appears, although no message arrives. */
import { Effect, Layer } from "effect"
import { describe, expect, it } from "vitest"
import { TestCluster } from "@sworm/sworm/testing"
import { type ListCluster, type ListFixture, makeLists, stall } from "../../appendOnlyLists.ts"
import { TIMEOUT_MS } from "../../support.ts"

const histories: Record<string, (cluster: ListCluster, lists: ListFixture) => Effect.Effect<unknown, unknown>> = {
  "joins a second before it hosts the sworm": (cluster, { program }) =>
    cluster.add("b", {
      program: (node) => Layer.provide(program(node), Layer.effectDiscard(Effect.sleep("1 second")))
    }),
  "has stalled until it counted as dead": (cluster) =>
    Effect.scoped(Effect.all([
      cluster.add("b"),
      cluster.advance("3 seconds"),
      stall(cluster, "b", 12_000),
      cluster.advance("13 seconds")
    ]))
}

describe.each(["gossip", "etcd"] as const)(
  "on %s, an idle state survives a kill",
  { timeout: TIMEOUT_MS },
  (backend) => {
    it.each(Object.entries(histories))("if the second host %s", (_, history) => {
      const lists = makeLists({ snapshot: { every: "call", groupCommit: true } })
      return TestCluster.run(lists.program, { backend, database: false, nodes: ["a"] }, function* (cluster) {
        yield* lists.append(cluster, "a", "one@a", 1)
        yield* Effect.andThen(history(cluster, lists), cluster.advance("20 seconds"))
        expect((yield* cluster.client(lists.Lists, "a").explain("one@a")).keptBy).toEqual(["b"])
        yield* Effect.andThen(cluster.kill("a"), cluster.add("a"))
        expect(yield* cluster.eventually(lists.read(cluster, "b", "one@a"))).toEqual([1])
      })
    })
  }
)
