// The source of a move is lost before it has released the name, so the target's prepared state may be outdated.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Exit, Fiber, Option } from "effect"
import { Placement } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { variants } from "../../support/variants.ts"
import { type ListCluster, type ListFixture, makeLists } from "../appendOnlyLists.ts"
import { steer, steerOnAllSides, TIMEOUT_MS } from "../support.ts"

const NAME = "one@a"
const settings = { handoffTimeout: "300 millis" } as const

/**
 * Leaves the list `[1]` prepared on "c", while "a" resumes the list, replicates the value 2 and is killed. "c" doesn't
 * learn in time that the move has failed, and has no link to the nodes in `cutOff` meanwhile. Returns the last epoch of "a".
 * Only on gossip is the value certainly acknowledged, since a strict backend would first have to store the new epoch.
 */
const loseResumedSource = Effect.fnUntraced(
  function* (cluster: ListCluster, lists: ListFixture, backend: TestCluster.BackendName, cutOff = ["a"]) {
    const { world } = cluster
    yield* lists.append(cluster, "b", NAME, 1)
    yield* cluster.advance("1 second")
    lists.hooks.onInit = () => Effect.sync(() => world.network.partition(cutOff, ["c"]))
    const move = yield* Effect.forkChild(Effect.flip(lists.move(cluster, "a", NAME, "c")))
    yield* cluster.advance(100)
    lists.hooks.onInit = () => Effect.void
    if (backend === "gossip") world.hold("c", true)
    else {
      // The source loses only its backend, and can still write snapshots.
      yield* cluster.partition(["a"], ["database"])
      world.stores.heal()
      world.stores.change({ away: "silent" }, { store: "strict", node: "a" })
    }
    yield* Fiber.join(move)
    const appending = yield* Effect.forkChild(Effect.exit(lists.append(cluster, "a", NAME, 2)))
    if (backend === "gossip") expect(yield* Fiber.join(appending)).toEqual(Exit.succeed([1, 2]))
    const { epoch } = Option.getOrThrow(yield* cluster.client(lists.Lists, "a").running().whereis(NAME))
    // A periodic snapshot is taken meanwhile.
    yield* cluster.advance(250)
    yield* cluster.kill("a")
    yield* cluster.advance(50)
    world.hold("c", false)
    world.network.heal("b", "c")
    return epoch
  }
)

describe("if a source resumes after a failed move and is then lost,", { timeout: TIMEOUT_MS }, () => {
  it.each(variants(
    [
      { backend: "etcd", placement: steer, cutOff: ["a"] },
      { backend: "gossip", placement: steer, cutOff: ["a"] },
      { backend: "gossip", placement: steerOnAllSides, cutOff: ["a"] },
      // With a quorum, the source keeps its epoch for as long as it doesn't see the prepared claim.
      { backend: "gossip", placement: Placement.keepMajority(steer), cutOff: ["a", "b"] }
    ] as const
  ))(
    "no acknowledged change is lost on $backend with the placement $placement.name",
    ({ backend, cutOff, placement }) => {
      const lists = makeLists({ placement })
      return TestCluster.run(lists.program, { backend, database: false, settings }, function* (cluster) {
        yield* loseResumedSource(cluster, lists, backend, [...cutOff])
        expect(yield* lists.append(cluster, "c", NAME, 3)).toEqual([1, 2, 3])
        expect(lists.eventsOf("StateDropped")).toEqual([])
      })
    }
  )

  it.each(variants(TestCluster.backends))("the first call succeeds on %s with a database", (backend) => {
    const lists = makeLists()
    return TestCluster.run(lists.program, { backend, settings }, function* (cluster) {
      yield* loseResumedSource(cluster, lists, backend)
      expect(yield* lists.append(cluster, "c", NAME, 3)).toEqual([1, 2, 3])
      expect(cluster.warnings.join("\n")).not.toContain("another instance")
    })
  })

  it.each(variants(["postgres", "etcd"] as const))("the next epoch on %s is above that of the source", (backend) => {
    const lists = makeLists()
    const options = { backend, database: backend === "postgres", settings }
    return TestCluster.run(lists.program, options, function* (cluster) {
      const sourceEpoch = yield* loseResumedSource(cluster, lists, backend)
      yield* lists.read(cluster, "c", NAME)
      const { epoch } = Option.getOrThrow(yield* cluster.client(lists.Lists, "c").running().whereis(NAME))
      expect(epoch).toBeGreaterThan(sourceEpoch)
    })
  })

  it.each(variants(["gossip", "etcd"] as const))("a later periodic snapshot wins on %s", (backend) => {
    const lists = makeLists({ snapshot: { every: "200 millis" } })
    return TestCluster.run(lists.program, { backend, database: false, settings }, function* (cluster) {
      yield* loseResumedSource(cluster, lists, backend)
      expect(yield* lists.read(cluster, "c", NAME)).toEqual([1, 2])
    })
  })

  it.each(variants(["gossip", "etcd"] as const))("another node takes over on %s if `init` fails", (backend) => {
    // With a majority, the takeover would skip the prepared instance.
    const lists = makeLists({ placement: steerOnAllSides })
    return TestCluster.run(lists.program, { backend, database: false, settings }, function* (cluster) {
      yield* loseResumedSource(cluster, lists, backend)
      lists.hooks.onInit = (node) => node === "c" ? Effect.die("this node can't start lists") : Effect.void
      expect(yield* lists.append(cluster, "b", NAME, 3)).toEqual([1, 2, 3])
      expect(lists.inits).toEqual(["a", "c", "c", "b"])
    })
  })
})

describe.each(variants(["gossip", "etcd"] as const))("if a source dies during its offer on %s,", (backend) => {
  it.each(
    [
      { what: "is the only one", snapshot: "none" },
      { what: "is newer than the periodic snapshot", snapshot: { every: "500 millis" } }
    ] as const
  )("a prepared state that $what serves without a second `init`", { timeout: TIMEOUT_MS }, ({ snapshot }) => {
    const lists = makeLists({ snapshot })
    return TestCluster.run(lists.program, { backend, database: false }, function* (cluster) {
      yield* lists.append(cluster, "a", NAME, 1)
      yield* cluster.advance("1 second")
      for (const value of [2, 3]) yield* lists.append(cluster, "a", NAME, value)
      // The source sends nothing after its offer.
      lists.hooks.onInit = () => Effect.sync(() => cluster.world.hold("a", true))
      yield* Effect.forkChild(lists.move(cluster, "a", NAME, "c"))
      yield* cluster.advance(100)
      yield* cluster.kill("a")
      expect(yield* lists.read(cluster, "b", NAME)).toEqual([1, 2, 3])
      expect(lists.inits).toEqual(["a", "c"])
    })
  })
})
