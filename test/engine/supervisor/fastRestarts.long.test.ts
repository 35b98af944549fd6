// On a strict backend, a node without a lease has ended if no living member has ever been connected to it.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { Membership } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { type ListCluster, makeLists } from "../appendOnlyLists.ts"
import { TIMEOUT_MS } from "../support.ts"

/** The process runs on "b", and its replica is "a". */
const NAME = "one@b"
const options = { backend: "etcd", database: false, timeLimit: "20 minutes" } as const

const addAll = (cluster: ListCluster, nodes: string) =>
  Effect.forEach(nodes, (node) => cluster.add(node), { concurrency: "unbounded" })

describe("on a strict backend", { timeout: TIMEOUT_MS }, () => {
  it.each([0, 30])("new nodes that start %i seconds after the loss of all nodes need no operator", (seconds) => {
    const lists = makeLists()
    return TestCluster.run(lists.program, options, function* (cluster) {
      yield* lists.append(cluster, "c", NAME, 1)
      yield* Effect.forEach("abc", (node) => cluster.kill(node), { concurrency: "unbounded" })
      yield* cluster.advance(seconds * 1000)
      yield* addAll(cluster, "xyz")
      expect(yield* cluster.eventually(lists.read(cluster, "x", NAME))).toEqual([])
      expect([lists.eventsOf("StateLost").length, lists.eventsOf("StateUnreachable")]).toEqual([1, []])
      yield* cluster.advance("5 seconds")
      const members = yield* cluster.on("y", Membership.Membership.use(({ members }) => members))
      expect(members.map(({ id }) => id).sort()).toEqual([..."xyz"])
    })
  })

  it("nodes that have joined beside a partition keep waiting after the connected member has left", () => {
    const lists = makeLists()
    return TestCluster.run(lists.program, options, function* (cluster) {
      yield* lists.append(cluster, "c", NAME, 1)
      cluster.world.network.partition(["a", "b"], ["c", "x", "y"])
      yield* addAll(cluster, "xy")
      yield* cluster.partition(["a", "b"], ["c", "x", "y", "database"])
      yield* cluster.advance("20 seconds")
      yield* cluster.stop("c")
      yield* cluster.advance("20 seconds")
      expect(yield* Effect.flip(lists.read(cluster, "x", NAME))).toMatchObject({ code: "StateUnreachable" })
      yield* cluster.heal
      expect(yield* cluster.eventually(lists.read(cluster, "x", NAME))).toEqual([1])
    })
  })

  it("new nodes wait for a node that has lost only its store, and is connected to them", () => {
    const lists = makeLists()
    return TestCluster.run(lists.program, { ...options, nodes: [..."abc"] }, function* (cluster) {
      yield* lists.append(cluster, "c", NAME, 1)
      yield* cluster.partition(["a"], ["database"])
      yield* Effect.forEach("bc", (node) => cluster.kill(node), { concurrency: "unbounded" })
      yield* cluster.advance("5 seconds")
      yield* cluster.add("c")
      yield* cluster.advance("30 seconds")
      expect(yield* Effect.flip(lists.read(cluster, "c", NAME))).toMatchObject({ code: "StateUnreachable" })
      yield* cluster.heal
      expect(yield* cluster.eventually(lists.read(cluster, "c", NAME))).toEqual([1])
    })
  })
})
