// On gossip, a member that doesn't know a new node would not ask that node in a failover.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { Membership } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { makeLists, stall } from "../appendOnlyLists.ts"
import { TIMEOUT_MS } from "../support.ts"

const options = { database: false, nodes: ["b", "c", "d"] } as const
const STALL_MS = 3900

describe("a new node that a stalled member has not confirmed", { timeout: TIMEOUT_MS }, () => {
  it("isn't ready until the member continues", () =>
    TestCluster.run(makeLists().program, options, function* (cluster) {
      yield* stall(cluster, "d", STALL_MS)
      const joining = yield* Effect.forkChild(cluster.add("a"))
      yield* cluster.advance(STALL_MS - 10)
      expect(joining.pollUnsafe()).toBeUndefined()
      yield* Effect.timeout(Fiber.join(joining), "3 seconds")
      expect(cluster.warnings.join("\n")).not.toContain("may not know")
    }))

  it("becomes a replica only afterwards, and another replica acknowledges changes meanwhile", () => {
    const lists = makeLists()
    return TestCluster.run(lists.program, options, function* (cluster) {
      const replicasAfterAppend = Effect.andThen(
        Effect.andThen(lists.append(cluster, "b", "one@b", 1), Effect.sleep(200)),
        Effect.map(cluster.client(lists.Lists, "b").explain("one@b"), ({ keptBy }) => keptBy)
      )
      expect(yield* replicasAfterAppend).toEqual(["c"])
      yield* stall(cluster, "d", STALL_MS)
      yield* Effect.forkChild(cluster.add("a"))
      yield* cluster.advance("2500 millis")
      expect(yield* Effect.timeout(replicasAfterAppend, "1 second")).toEqual(["c"])
      yield* cluster.eventually(replicasAfterAppend, (replicas) => replicas.includes("a"))
    })
  })

  it("gets rebalanced processes only afterwards", () => {
    const lists = makeLists({ redistribution: "active", snapshot: "none" })
    return TestCluster.run(lists.program, { ...options, settings: { joinGrace: 100 } }, function* (cluster) {
      yield* lists.append(cluster, "b", "one@a", 1)
      yield* stall(cluster, "d", STALL_MS)
      yield* Effect.forkChild(cluster.add("a"))
      yield* cluster.advance(STALL_MS - 10)
      expect(lists.inits).toEqual(["b"])
      yield* cluster.eventually(cluster.nodeOf(lists.Lists, "one@a"), (node) => node === "a")
      expect(yield* lists.read(cluster, "a", "one@a")).toEqual([1])
    })
  })

  it("takes the processes of a leaving node immediately", () => {
    const lists = makeLists({ snapshot: "none" })
    return TestCluster.run(lists.program, { database: false, nodes: ["b", "d"] }, function* (cluster) {
      yield* lists.append(cluster, "b", "one@a", 1)
      yield* stall(cluster, "d", STALL_MS)
      yield* Effect.forkChild(cluster.add("a"))
      yield* cluster.advance(500)
      yield* Effect.forkChild(cluster.stop("b"))
      yield* cluster.advance(500)
      expect(lists.inits).toEqual(["b", "a"])
      expect(yield* lists.read(cluster, "a", "one@a")).toEqual([1])
    })
  })
})

it("a new node that can't reach a living member is ready at the backstop", { timeout: TIMEOUT_MS }, async () => {
  const cluster = makeLists().engineCluster()
  await cluster.form("b", "c", "d")
  cluster.world.network.partition(["a"], ["d"])
  cluster.start("a")
  await cluster.until("it has synced", () => cluster.syncedOn("a").includes("a"))
  const sinceMs = cluster.nowMs
  await cluster.get("a", () => Membership.Membership.use(({ awaitSynced }) => awaitSynced))
  expect(cluster.nowMs - sinceMs).toBeGreaterThanOrEqual(3900)
  expect(cluster.nowMs - sinceMs).toBeLessThan(6500)
  expect(cluster.status("a", "d")).not.toBe("dead")
  expect(cluster.world.nodes.get("a")!.machine.warnings.join("\n")).toContain('"d" did not answer')
})
