/** Tests each way in which `TestCluster` changes a cluster, on each backend. */
import { Clock, Effect, Layer, Ref, Stream } from "effect"
import { describe, expect, it } from "vitest"
import { Membership, Supervisor } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { Counter, countersOf } from "../../support/counters.ts"
import { variants } from "../../support/variants.ts"

const { Counters, Live } = countersOf({ durable: true })

const members = Membership.Membership.use(({ members }) => members)

describe.each(variants(TestCluster.backends, "etcd"))("TestCluster on %s", { timeout: TIMEOUT_MS }, (backend) => {
  it("keeps a durable state through a kill, a stop, and the loss of all nodes", () =>
    TestCluster.run(Live, { backend }, function* (cluster) {
      const counter = cluster.client(Counters).ensure(Counter, "one", {})
      yield* counter.Add()
      const first = yield* cluster.nodeOf(Counters, "one")
      yield* cluster.kill(first)
      expect(yield* counter.Add()).toBe(2)
      expect(yield* cluster.nodeOf(Counters, "one")).not.toBe(first)
      yield* cluster.stop(yield* cluster.nodeOf(Counters, "one"))
      expect(yield* counter.Add()).toBe(3)
      yield* cluster.kill(cluster.nodes[0]!)
      expect(cluster.nodes).toEqual([])
      yield* cluster.restart("a")
      expect(yield* counter.Add()).toBe(4)
    }))

  it("deploys another version, to which the states are handed off", () => {
    const { Counters, Live } = countersOf({ durable: false })
    const Next = Layer.provide(
      Counters.layer,
      Counters.toLayer(Counter, {
        init: () => Effect.succeed(0),
        handlers: { Add: (_, { state }) => Ref.updateAndGet(state, (count) => count + 10) }
      })
    )
    return TestCluster.run(Live, { backend, nodes: ["a"] }, function* (cluster) {
      const counter = cluster.client(Counters).ensure(Counter, "one", {})
      yield* counter.Add()
      yield* cluster.deploy(Next)
      expect([yield* counter.Add(), cluster.nodes]).toEqual([11, ["a"]])
    })
  })

  it("fails over from a node that is cut off, and heals", () =>
    TestCluster.run(Live, { backend }, function* (cluster) {
      const addOn = (node: string) => cluster.client(Counters, node).ensure(Counter, "one", {}).Add()
      yield* addOn("a")
      const host = yield* cluster.nodeOf(Counters, "one")
      const others = cluster.nodes.filter((node) => node !== host)
      yield* cluster.partition([host], [...others, "database"])
      expect(yield* Effect.isFailure(addOn(host))).toBe(true)
      expect(yield* addOn(others[0]!)).toBe(2)
      yield* cluster.heal
      expect(yield* addOn(host)).toBe(3)
    }))

  it("repeats the history of a seed, and varies it with another seed", async () => {
    const historyOf = (seed: number) =>
      TestCluster.run(Live, { backend, seed }, function* (cluster) {
        yield* cluster.client(Counters).ensure(Counter, "one", {}).Add()
        yield* cluster.stop("a")
        return `${cluster.world.trace.hash} ${yield* Clock.currentTimeMillis}`
      })
    const history = await historyOf(7)
    expect(await historyOf(7)).toBe(history)
    expect(await historyOf(8)).not.toBe(history)
  })
})

describe("TestCluster", { timeout: TIMEOUT_MS }, () => {
  it("simulates the differences of the backends: only gossip continues on both sides of a partition", async () => {
    const { Counters, Live } = countersOf({ durable: false })
    const servesAlone = (backend: TestCluster.BackendName) =>
      TestCluster.run(Live, { backend, nodes: ["a", "b"], database: backend === "postgres" }, function* (cluster) {
        yield* cluster.partition(["a"], ["b", "database"])
        yield* cluster.advance("15 seconds")
        return yield* Effect.isSuccess(cluster.client(Counters, "a").ensure(Counter, "one", {}).Add())
      })
    expect([await servesAlone("gossip"), await servesAlone("etcd"), await servesAlone("postgres")])
      .toEqual([true, false, false])
  })

  it("gives each node its own program, settings and id", () => {
    const programOf = (node: string) => node === "web" ? Counters.layerClient : Live
    return TestCluster.run(programOf, { nodes: ["web", "a"] }, function* (cluster) {
      yield* cluster.client(Counters, "web").ensure(Counter, "one", {}).Add()
      expect(yield* cluster.nodeOf(Counters, "one")).toBe("a")
      yield* cluster.add("b", { id: "b-1", settings: { labels: { zone: "east" } } })
      expect(yield* cluster.on("b", members)).toMatchObject([{ id: "a" }, { id: "b-1", labels: { zone: "east" } }, {}])
    })
  })

  it("builds the effects of a client while its node is down, and keeps each node's log", () =>
    TestCluster.run(Live, {}, function* (cluster) {
      const counters = cluster.client(Counters, "c")
      yield* cluster.kill("c")
      const add = counters.ensure(Counter, "one", {}).Add()
      yield* cluster.add("c")
      expect(yield* add).toBe(1)
      yield* cluster.on("c", Effect.andThen(Effect.log("fine"), Effect.logWarning("odd")))
      expect([cluster.logs.slice(-2), cluster.warnings.at(-1)]).toEqual([["c: fine", "c: odd"], "c: odd"])
    }))

  it("runs the streams of a client on the node", () =>
    TestCluster.run(Live, {}, function* (cluster) {
      const counters = cluster.client(Counters)
      yield* Effect.forkScoped(Effect.delay(counters.register("one", Counter, {}), "5 seconds"))
      const changes = yield* Stream.runCollect(Stream.take(counters.watch({ name: "one" }), 2))
      expect(changes.map(({ _tag }) => _tag)).toEqual(["Present", "Registered"])
    }))

  it("runs a program that wraps a service", () => {
    const requests: Array<string> = []
    const Logged = Layer.effect(Supervisor.Supervisor)(Supervisor.Supervisor.useSync((inner) => ({
      ...inner,
      start: (request) => Effect.tap(inner.start(request), Effect.sync(() => requests.push(request.name)))
    })))
    return TestCluster.run(Layer.provide(Live, Logged), {}, function* (cluster) {
      yield* cluster.client(Counters, "c").register("one", Counter, {})
      yield* cluster.kill("a")
      yield* cluster.client(Counters, "b").register("two", Counter, {})
      expect([requests, cluster.warnings.filter((line) => line.includes("backend"))]).toEqual([["one", "two"], []])
    })
  })
})
