/** Tests that a node which leaves or is drained gives up its vote, so that its end stops no other node. */
import { Effect, Fiber, Layer, Option, Ref, Schema, Scope, Stream } from "effect"
import { Rpc } from "effect/rpc"
import { describe, expect, it } from "vitest"
import { Handoff, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { Method } from "../../../../src/messaging/requests/table.ts"
import { msgpack } from "../../../../src/protocol/wire/codec.ts"
import { Channel } from "../../../../src/protocol/wire/wire.ts"
import { timed } from "../../appendOnlyLists.ts"
import { steer, TIMEOUT_MS } from "../../support.ts"
import { add, Live as OtherLive, startWith } from "./votesFixtures.ts"

const Report = Process.make("Report", {
  state: Schema.Int,
  protocol: [Rpc.make("Work", { payload: { seconds: Schema.Int }, success: Schema.Int })]
})
class Reports extends Sworm.Service<Reports>()("Reports", { processes: [Report], durable: false, placement: steer }) {}
const Live = Layer.provide(
  Reports.layer,
  Reports.toLayer(Report, {
    init: () => Effect.succeed(0),
    handlers: {
      Work: ({ seconds }, { state }) => Effect.delay(Ref.updateAndGet(state, (count) => count + 1), seconds * 1000)
    }
  })
)

type Cluster = TestCluster.Cluster<Reports>

const run = (nodes: string, body: (cluster: Cluster) => Generator<Effect.Effect<unknown, unknown>, void, never>) =>
  TestCluster.run(
    (node) => node === "w" ? Reports.layerClient : Live,
    { database: false, nodes: [] },
    function* (cluster) {
      yield* startWith(cluster, nodes)
      yield* Effect.gen(() => body(cluster))
    }
  )

const work = (cluster: Cluster, node: string, name: string, seconds = 0) =>
  cluster.client(Reports, node).ensure(Report, name, {}).Work({ seconds })

const drain = (cluster: Cluster, node: string, deadline?: number) =>
  cluster.on(
    node,
    Handoff.Handoff.use(({ drain }) => Effect.map(Stream.runLast(drain({ deadline })), Option.getOrThrow))
  )

const countVoterRequests = ({ world }: Cluster): () => number => {
  let count = 0
  world.network.trace(({ body, channel }) => {
    if (channel !== Channel.request) return
    const messages = (msgpack.decode(body) as ReadonlyArray<ReadonlyArray<unknown>>).slice(1)
    count += messages.filter(([, , method]) => method === Method.voters.number).length
  })
  return () => count
}

/** Begins the shutdown of a node, which a call keeps waiting for 8 seconds, and so beyond `stopWithin`. Returns the fiber of that call. */
const stopSlowly = Effect.fnUntraced(function* (cluster: Cluster, node: string, caller: string) {
  const call = yield* Effect.forkDetach(Effect.option(work(cluster, caller, `slow@${node}`, 9)))
  yield* cluster.advance("1 second")
  yield* Effect.forkDetach(Effect.exit(cluster.stop(node)))
  return call
})

describe("a leaving host", { timeout: TIMEOUT_MS }, () => {
  it("stops no other node if it is killed during its shutdown", () =>
    run("ab", function* (cluster) {
      yield* work(cluster, "b", "one@a")
      yield* stopSlowly(cluster, "a", "b")
      yield* Effect.andThen(cluster.advance("1 second"), cluster.kill("a"))
      yield* cluster.advance("1 minute")
      expect(yield* work(cluster, "b", "one@a")).toBe(2)
    }))

  it("gives up its vote in a sworm that closes only after a slow one", () => {
    const program = Layer.provideMerge(Live, OtherLive)
    return TestCluster.run(program, { database: false, nodes: [] }, function* (cluster) {
      yield* startWith(cluster, "ab")
      yield* add(cluster, "b", "one@a")
      yield* stopSlowly(cluster, "a", "b")
      yield* Effect.andThen(cluster.advance("1 second"), cluster.kill("a"))
      expect(yield* add(cluster, "b", "one@a")).toBe(2)
    })
  })

  it("finishes a long call without a vote", () =>
    run("ab", function* (cluster) {
      expect(yield* Effect.flatMap(stopSlowly(cluster, "a", "b"), Fiber.join)).toEqual(Option.some(1))
      expect(yield* work(cluster, "b", "slow@a")).toBe(2)
    }))

  it("is awaited by the failover of its processes, although it has no vote", () =>
    run("ab", function* (cluster) {
      yield* work(cluster, "b", "slow@a")
      yield* stopSlowly(cluster, "a", "a")
      yield* cluster.advance("1 second")
      cluster.world.network.partition(["a"], ["b"])
      const { result, tookMs } = yield* timed(cluster, work(cluster, "b", "slow@a"))
      expect(result).toBe(2)
      expect(tookMs).toBeGreaterThan(6000)
    }))

  it("keeps its vote against a voter that has just crashed", () =>
    run("abc", function* (cluster) {
      yield* work(cluster, "c", "one@a")
      yield* cluster.kill("a")
      yield* cluster.stop("b")
      expect(yield* work(cluster, "c", "one@a")).toBe(2)
    }))

  it("outvotes a crashed voter even if no host stays, so that a single later host runs", () =>
    run("wabc", function* (cluster) {
      yield* work(cluster, "w", "one@c")
      yield* cluster.kill("c")
      yield* Effect.forEach("ab", (node) => cluster.stop(node), { concurrency: "unbounded" })
      yield* cluster.add("d")
      expect(yield* work(cluster, "w", "new@d")).toBe(1)
    }))

  it("passes its vote to a caller if no host stays, so that its kill blocks no later host", () =>
    run("wabc", function* (cluster) {
      yield* stopSlowly(cluster, "c", "w")
      yield* Effect.forEach("ab", (node) => cluster.stop(node), { concurrency: "unbounded" })
      yield* Effect.andThen(cluster.advance("1 second"), cluster.kill("c"))
      yield* Effect.andThen(cluster.advance("30 seconds"), cluster.add("d"))
      expect(yield* work(cluster, "w", "new@d")).toBe(1)
    }))

  it("waits for no dead voter if no other member is left to remember it", () =>
    run("ab", function* (cluster) {
      yield* Effect.andThen(cluster.kill("b"), cluster.advance("3 seconds"))
      expect((yield* timed(cluster, cluster.stop("a"))).tookMs).toBeLessThan(1000)
    }))
})

describe("a drained host", { timeout: TIMEOUT_MS }, () => {
  it("can be switched off together with all other old hosts, as soon as the drains have ended", () =>
    run("abcdef", function* (cluster) {
      const names = [..."abcdef"].flatMap((node) => [1, 2, 3].map((number) => `${number}@${node}`))
      const workOnAll = Effect.forEach(names, (name) => work(cluster, "d", name), { concurrency: "unbounded" })
      yield* workOnAll
      const proposals = countVoterRequests(cluster)
      const reports = yield* Effect.forEach("abc", (node) => drain(cluster, node), { concurrency: "unbounded" })
      expect(reports.map(({ duties, left }) => [left, duties])).toEqual([[0, []], [0, []], [0, []]])
      // Each of the three changes takes three requests to each of five members.
      expect(proposals()).toBeLessThanOrEqual(3 * 3 * 5)
      for (const node of "abc") yield* cluster.kill(node)
      expect(yield* workOnAll).toEqual(names.map(() => 2))
    }))

  it("holds no replica once its drain has ended", () =>
    run("abcde", function* (cluster) {
      const names = [..."0123456789"].map((number) => `${number}@b`)
      const workOnAll = Effect.forEach(names, (name) => work(cluster, "e", name), { concurrency: "unbounded" })
      yield* workOnAll
      yield* drain(cluster, "a")
      for (const node of "ab") yield* cluster.kill(node)
      yield* cluster.advance("30 seconds")
      expect(yield* workOnAll).toEqual(names.map(() => 2))
    }))

  it("remains the third voter beside two others, and reports that", () =>
    run("abc", function* (cluster) {
      yield* work(cluster, "b", "one@a")
      expect((yield* drain(cluster, "c")).duties).toMatchObject([{ sworm: "Reports", kind: "vote", isPassing: false }])
      yield* cluster.kill("a")
      expect(yield* work(cluster, "b", "one@a")).toBe(2)
    }))

  it("reports the replicas that no other node can take", () =>
    run("ab", function* (cluster) {
      yield* work(cluster, "b", "one@a")
      expect((yield* drain(cluster, "a")).duties).toEqual([
        { sworm: "Reports", kind: "replicas", isPassing: false, detail: `no other node can be the replica of "one@a"` }
      ])
    }))

  it("reports a vote that it couldn't pass on before the deadline", () =>
    run("abcd", function* (cluster) {
      yield* cluster.kill("b")
      const { result, tookMs } = yield* timed(cluster, drain(cluster, "a", 2000))
      expect(result.duties).toMatchObject([{ kind: "vote", isPassing: true }])
      expect(tookMs).toBeGreaterThanOrEqual(2000)
    }))

  it("votes again once it is uncordoned", () =>
    run("ab", function* (cluster) {
      yield* drain(cluster, "a")
      yield* cluster.on("a", Handoff.Handoff.use(({ uncordon }) => uncordon()))
      expect(yield* work(cluster, "b", "one@a")).toBe(1)
      yield* Effect.andThen(cluster.advance("1 second"), cluster.kill("b"))
      expect(yield* work(cluster, "a", "one@a")).toBe(2)
    }))

  it("serves its adoptions without a vote", () =>
    run("ab", function* (cluster) {
      const handlers = { Work: () => Effect.succeed(7) }
      const adopt = Reports.use((reports) =>
        Scope.provide(reports.adopt("socket", Report, handlers), Scope.makeUnsafe())
      )
      yield* cluster.on("a", adopt)
      yield* Effect.andThen(drain(cluster, "a"), cluster.advance("30 seconds"))
      expect(yield* cluster.client(Reports, "b").client(Report, "socket").Work({ seconds: 0 })).toBe(7)
    }))
})
