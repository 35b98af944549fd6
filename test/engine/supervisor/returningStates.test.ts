// A failover without a quorum gives up on the node that has the only snapshot, and that snapshot returns later.
import { describe, expect, it } from "@effect/vitest"
import { Effect } from "effect"
import { TestCluster } from "@sworm/sworm/testing"
import { type ListCluster, type ListFixture, makeLists, warningsOf } from "../appendOnlyLists.ts"
import { steerOnAllSides, TIMEOUT_MS } from "../support.ts"

const NAME = "five@d"
const placement = steerOnAllSides
const options = { database: false, nodes: ["b", "c", "d"] } as const

/** Leaves the list `[1]` on the replica "b". "a" takes the list over while "b" stalls and counts as dead. */
const failOverWithoutReplica = Effect.fnUntraced(function* (cluster: ListCluster, lists: ListFixture) {
  yield* lists.append(cluster, "c", NAME, 1)
  yield* cluster.advance("1 second")
  cluster.world.hold("b", true)
  yield* cluster.kill("d")
  yield* cluster.add("a")
  expect(yield* cluster.nodeOf(lists.Lists, NAME)).toBe("a")
})

/** Resumes the replica, and waits for longer than it needs to return its snapshot. */
const letStateReturn = (cluster: ListCluster) =>
  Effect.andThen(Effect.sync(() => cluster.world.hold("b", false)), cluster.advance("15 seconds"))

describe("a state that a failover could not reach", { timeout: TIMEOUT_MS }, () => {
  it("is reported, and wins when it returns, because its lineage is older", () => {
    const lists = makeLists({ placement })
    return TestCluster.run(lists.program, options, function* (cluster) {
      yield* failOverWithoutReplica(cluster, lists)
      expect(yield* lists.append(cluster, "a", NAME, 2)).toEqual([2])
      expect(lists.eventsOf("StateUnreachable")).toMatchObject([{ ref: { name: NAME, node: "a" } }])

      yield* letStateReturn(cluster)
      expect(yield* lists.read(cluster, "a", NAME)).toEqual([1])
      expect(lists.eventsOf("StateDropped")).toHaveLength(1)
      expect(warningsOf(cluster, /changes that only "a" has acknowledged are lost/)).toHaveLength(1)
    })
  })

  it("is reported with the advice for gossip after a network partition", () => {
    const lists = makeLists({ placement })
    return TestCluster.run(lists.program, { database: false, nodes: ["a", "b", "d"] }, function* (cluster) {
      yield* lists.append(cluster, "a", NAME, 1)
      yield* cluster.advance("1 second")
      yield* cluster.partition(["b"], ["a", "d"])
      yield* cluster.eventually(lists.append(cluster, "b", NAME, 2))
      yield* Effect.andThen(cluster.heal, cluster.advance("15 seconds"))
      expect(yield* lists.read(cluster, "b", NAME)).toEqual([1])
      expect(warningsOf(cluster, /ran twice.*only "b" has acknowledged are lost\. A resolveConflict/)).toHaveLength(1)
    })
  })

  it("doesn't bring a deleted process back", () => {
    const lists = makeLists({ placement })
    return TestCluster.run(lists.program, options, function* (cluster) {
      yield* failOverWithoutReplica(cluster, lists)
      const client = cluster.client(lists.Lists, "a")
      yield* client.unregister(NAME)
      yield* letStateReturn(cluster)
      expect(yield* client.exists(NAME)).toBe(false)
      expect(yield* lists.append(cluster, "a", NAME, 2)).toEqual([2])
    })
  })

  type Discard = (cluster: ListCluster, lists: ListFixture) => Effect.Effect<unknown, unknown>
  it.each<[string, Discard]>([
    ["a new registration", (cluster, { Lists }) => cluster.client(Lists, "a").unregister(NAME)],
    ["`Handoff.restart`", (cluster, { move }) => move(cluster, "a", NAME, "c")]
  ])("doesn't override %s", (_, discard) => {
    const lists = makeLists({ placement, restartsInMoves: true })
    return TestCluster.run(lists.program, options, function* (cluster) {
      yield* failOverWithoutReplica(cluster, lists)
      yield* lists.append(cluster, "a", NAME, 2)
      yield* discard(cluster, lists)
      expect(yield* lists.append(cluster, "a", NAME, 3)).toEqual([3])
      yield* letStateReturn(cluster)
      expect(yield* lists.read(cluster, "a", NAME)).toEqual([3])
    })
  })

  it("doesn't override `reset`", () => {
    let canStart = true
    const lists = makeLists({
      placement,
      acquire: Effect.suspend(() => canStart ? Effect.void : Effect.die("no connection"))
    })
    return TestCluster.run(lists.program, options, function* (cluster) {
      yield* failOverWithoutReplica(cluster, lists)
      yield* lists.append(cluster, "a", NAME, 2)
      // `reset` keeps the registration of a process that is paused, because it has failed to start after a move.
      canStart = false
      yield* Effect.ignore(lists.move(cluster, "a", NAME, "c"))
      yield* cluster.eventually(Effect.sync(() => lists.eventsOf("GivenUp").length > 0))
      canStart = true
      yield* cluster.client(lists.Lists, "a").reset(NAME, { dropState: true })
      expect(yield* lists.append(cluster, "a", NAME, 3)).toEqual([3])
      yield* letStateReturn(cluster)
      expect(yield* lists.read(cluster, "a", NAME)).toEqual([3])
    })
  })
})
