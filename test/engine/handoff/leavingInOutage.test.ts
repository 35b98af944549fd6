// A leaving node never drops the newest copy of a state while a peer responds or time remains.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Fiber } from "effect"
import { Membership } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { variants } from "../../support/variants.ts"
import { type ListCluster, makeLists, timed, warningsOf } from "../appendOnlyLists.ts"
import { TIMEOUT_MS } from "../support.ts"

const NODES = ["a", "b", "c"]
const NAMES = Array.from({ length: 6 }, (_, at) => `list${at}@a`)
const ON_ETCD = { backend: "etcd", database: false } as const

/** Starts lists on "a", and returns the check that each continues, and that no loss is reported. */
const begin = Effect.fnUntraced(function* (lists: ReturnType<typeof makeLists>, cluster: ListCluster) {
  yield* lists.appendToAll(cluster, "c", NAMES, 1)
  return Effect.gen(function* () {
    const readAll = Effect.forEach(NAMES, (name) => lists.read(cluster, "c", name))
    expect(yield* cluster.eventually(readAll)).toEqual(NAMES.map(() => [1]))
    // An heir checks the fate of its states every second.
    yield* cluster.advance("2 seconds")
    expect(warningsOf(cluster, /lost its state|states are lost|is lost unless/)).toEqual([])
  })
})

const loseLeases = (cluster: ListCluster): Effect.Effect<void> =>
  Effect.andThen(cluster.partition(NODES, ["database"]), cluster.advance("20 seconds"))

describe.each(["none", "eachCall"] as const)("while etcd is unavailable, states (%s)", (snapshot) => {
  it.each([[["a"]], [["a", "b"]], [["b", "a"]]])("survive the leave of %j", { timeout: TIMEOUT_MS }, (leaving) => {
    const lists = makeLists({ snapshot })
    return TestCluster.run(lists.program, ON_ETCD, function* (cluster) {
      const expectSurvival = yield* begin(lists, cluster)
      yield* loseLeases(cluster)
      for (const node of leaving) yield* cluster.stop(node)
      yield* cluster.heal
      yield* expectSurvival
    })
  })
})

describe("a leaving node", { timeout: TIMEOUT_MS }, () => {
  it("passes on its replicas during an outage, if their processes' node is silent", () => {
    const lists = makeLists()
    return TestCluster.run(lists.program, ON_ETCD, function* (cluster) {
      const expectSurvival = yield* begin(lists, cluster)
      yield* loseLeases(cluster)
      yield* cluster.kill("a")
      yield* cluster.stop("b")
      yield* cluster.heal
      yield* expectSurvival
    })
  })

  it("waits for a silent peer", () => {
    const lists = makeLists({ snapshot: "none" })
    return TestCluster.run(lists.program, ON_ETCD, function* (cluster) {
      const expectSurvival = yield* begin(lists, cluster)
      yield* loseLeases(cluster)
      yield* cluster.partition(["a"], ["b", "c"])
      const stop = yield* Effect.forkChild(cluster.stop("a"))
      yield* cluster.advance("8 seconds")
      yield* cluster.heal
      yield* Fiber.join(stop)
      yield* expectSurvival
    })
  })

  it("reports the states that no peer has taken within its shutdownTimeout", () => {
    const lists = makeLists({ snapshot: "none" })
    return TestCluster.run(lists.program, ON_ETCD, function* (cluster) {
      yield* begin(lists, cluster)
      yield* cluster.partition(["a"], ["b", "c", "database"])
      yield* cluster.advance("20 seconds")
      expect((yield* timed(cluster, cluster.stop("a"))).tookMs).toBeLessThan(30_000)
      expect(warningsOf(cluster, /lost its state/)).not.toEqual([])
    })
  })

  it("reports no loss of a state that a slow start has fetched", () => {
    const lists = makeLists({ snapshot: "none" })
    return TestCluster.run(lists.program, ON_ETCD, function* (cluster) {
      const expectSurvival = yield* begin(lists, cluster)
      yield* loseLeases(cluster)
      lists.hooks.onInit = () => Effect.sleep("8 seconds")
      yield* cluster.heal
      yield* cluster.eventually(Effect.sync(() => cluster.logs.some((line) => /^a: .*lease in etcd again/.test(line))))
      yield* cluster.stop("a")
      yield* expectSurvival
    })
  })

  it.each(variants(["gossip", "etcd"] as const))("passes on the states that it can't move (%s)", (backend) => {
    const lists = makeLists({ snapshot: "none" })
    return TestCluster.run(lists.program, { backend, database: false }, function* (cluster) {
      const expectSurvival = yield* begin(lists, cluster)
      lists.hooks.onInit = () => Effect.die("a dependency is down")
      yield* cluster.stop("a")
      lists.hooks.onInit = () => Effect.void
      yield* expectSurvival
    })
  })

  it("reports no lost state of a replicated process that was never called", () => {
    const lists = makeLists()
    return TestCluster.run(lists.program, { nodes: ["a"], database: false }, function* (cluster) {
      yield* cluster.client(lists.Lists, "a").register("unused", lists.List, {})
      yield* lists.append(cluster, "a", "used", 1)
      yield* cluster.on("a", Membership.Membership.use(({ leave }) => leave))
      yield* cluster.eventually(Effect.sync(() => lists.eventsOf("StateLost").length > 0))
      expect(lists.eventsOf("StateLost")).toMatchObject([{ ref: { name: "used" } }])
    })
  })
})
