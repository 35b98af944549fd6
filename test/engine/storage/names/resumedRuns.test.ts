/** Tests which durable processes start again by themselves after all nodes have ended. */
import { Effect, Layer, Ref, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../../support.ts"

const protocol = [Rpc.make("Add", { success: Schema.Int }), Rpc.make("Plan"), Rpc.make("PlanSoon")] as const
const Feed = Process.make("Feed", { state: Schema.Int, protocol })
const Import = Process.make("Import", { state: Schema.Int, protocol, idleTimeout: "1 hour" })

const namesOf = (length: number) => Array.from({ length }, (_, index) => `feed-${index}`)

/** `run` ends immediately for the names that begin with "short". */
const feedsOf = ({ initMs = 0, maxResident }: { readonly initMs?: number; readonly maxResident?: number } = {}) => {
  class Feeds extends Sworm.Service<Feeds>()("Feeds", { processes: [Feed, Import], durable: true, maxResident }) {}
  const runs: Array<string> = []
  const inits = { current: 0, most: 0 }
  const init = Effect.gen(function* () {
    inits.most = Math.max(inits.most, ++inits.current)
    yield* Effect.sleep(initMs)
    inits.current--
    return 0
  })
  const run = ({ name }: { readonly name: string }) =>
    Effect.andThen(Effect.sync(() => runs.push(name)), name.startsWith("short") ? Effect.void : Effect.never)
  const Add = (_: void, { state }: Process.Self<number>) => Ref.updateAndGet(state, (count) => count + 1)
  const Live = Layer.provide(Feeds.layer, [
    Feeds.toLayer(Feed, {
      init: () => init,
      run,
      handlers: {
        Add,
        Plan: (_, { timers }) => timers.after("Add", "1 day"),
        PlanSoon: (_, { timers }) => timers.after("Add", "15 minutes")
      }
    }),
    Feeds.toLayer(Import, {
      init: () => init,
      run,
      handlers: { Add, Plan: () => Effect.void, PlanSoon: () => Effect.void }
    })
  ])
  /** Ends all nodes, starts one again, and returns the names whose `run` has begun within 20 seconds. */
  const restartAll = Effect.fnUntraced(function* (cluster: TestCluster.Cluster<Feeds>, how: "kill" | "stop") {
    for (const node of cluster.nodes) yield* cluster[how](node)
    runs.length = 0
    yield* cluster.add("a")
    yield* cluster.advance("20 seconds")
    return runs.toSorted()
  })
  return { Feeds, Live, inits, restartAll, runs }
}

describe.each(TestCluster.backends)("after a restart of all nodes on %s,", { timeout: TIMEOUT_MS }, (backend) => {
  it.each(["kill", "stop"] as const)("processes with `run` resume each time, with their states: %s", (how) => {
    const { Feeds, Live, restartAll } = feedsOf()
    return TestCluster.run(Live, { backend, nodes: ["a", "b"] }, function* (cluster) {
      const feeds = cluster.client(Feeds)
      for (const name of ["deleted", "unused"]) yield* feeds.register(name, Feed, {})
      yield* feeds.ensure(Feed, "used", {}).Add()
      yield* feeds.ensure(Feed, "with a timer", {}).Plan()
      yield* feeds.unregister("deleted")
      for (let restarts = 0; restarts < 2; restarts++) {
        expect(yield* restartAll(cluster, how)).toEqual(["unused", "used", "with a timer"])
      }
      expect([yield* feeds.client(Feed, "used").Add(), yield* feeds.client(Feed, "with a timer").Add()]).toEqual([2, 1])
    })
  })

  it("a process that has fallen asleep through `maxResident` stays asleep, and resumes after its next wake", () => {
    const { Feeds, Live, restartAll } = feedsOf({ maxResident: 1 })
    return TestCluster.run(Live, { backend, nodes: ["a"] }, function* (cluster) {
      const feeds = cluster.client(Feeds)
      for (const name of ["short-1", "short-2"]) yield* feeds.ensure(Feed, name, {}).Add()
      yield* cluster.advance("5 seconds")
      expect(yield* restartAll(cluster, "kill")).toEqual(["short-2"])
      yield* feeds.client(Feed, "short-1").Add()
      yield* cluster.advance("30 seconds")
      expect(yield* restartAll(cluster, "kill")).toEqual(["short-1"])
    })
  })
})

describe("on gossip,", { timeout: TIMEOUT_MS }, () => {
  it("a process with an `idleTimeout` waits for its next message after a restart", () => {
    const { Feeds, Live, restartAll } = feedsOf()
    return TestCluster.run(Live, { nodes: ["a"] }, function* (cluster) {
      yield* cluster.client(Feeds).register("of its type", Import, {})
      yield* cluster.client(Feeds).register("of its registration", Feed, {}, { idleTimeout: "1 hour" })
      expect(yield* restartAll(cluster, "stop")).toEqual([])
    })
  })

  it("many processes resume at a bounded pace, and a call doesn't wait for them", () => {
    const { Feeds, Live, inits, runs } = feedsOf({ initMs: 500 })
    return TestCluster.run(Live, { nodes: ["a"] }, function* (cluster) {
      const feeds = cluster.client(Feeds)
      yield* Effect.forEach(namesOf(1500), (name) => feeds.register(name, Feed, {}), { concurrency: 100 })
      yield* cluster.kill("a")
      runs.length = 0
      yield* cluster.add("a")
      yield* cluster.eventually(Effect.sync(() => expect(inits.current).toBeGreaterThan(0)))
      yield* feeds.client(Feed, "feed-999").Add()
      expect(runs.length).toBeLessThan(750)
      yield* cluster.eventually(Effect.sync(() => expect(runs.length).toBe(1500)))
      expect(inits.most).toBeLessThan(300)
    })
  })

  it.each(["Plan", "PlanSoon"] as const)(
    "two idle instances in a partition don't restart each other: %s",
    (message) => {
      const { Feeds, Live, runs } = feedsOf()
      return TestCluster.run(Live, { nodes: ["a", "b"] }, function* (cluster) {
        yield* cluster.client(Feeds).ensure(Feed, "one", {})[message]()
        yield* cluster.advance("5 seconds")
        yield* cluster.partition(["a"], ["b"])
        // The first audit counts the call as a use of the process.
        yield* cluster.advance("90 seconds")
        runs.length = 0
        yield* cluster.advance("7 minutes")
        expect(runs).toEqual([])
      })
    }
  )

  it.each([10, 100])("the searches for due timers don't read the records of %i running processes", (count) => {
    const { Feeds, Live } = feedsOf()
    return TestCluster.run(Live, { nodes: ["a", "b"] }, function* (cluster) {
      for (const [index, name] of namesOf(count).entries()) {
        yield* cluster.client(Feeds).register(name, Feed, {})
        if (index % 2 === 0) yield* cluster.client(Feeds).client(Feed, name).Plan()
      }
      yield* cluster.advance("10 seconds")
      let recordCount = 0
      cluster.world.stores.observe(({ method, result }) => {
        if (method === "due") recordCount += (result as ReadonlyArray<unknown>).length
      })
      yield* cluster.advance("130 seconds")
      expect(recordCount).toBe(0)
    })
  })
})
