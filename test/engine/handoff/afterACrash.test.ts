/** Tests the handoffs of a sworm with a quorum, while placement still waits for a killed node to stop. */
import { Clock, Duration, Effect, Stream } from "effect"
import { describe, expect, it } from "vitest"
import { Handoff, Placement } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { Counter, countersOf } from "../../support/counters.ts"
import { variants } from "../../support/variants.ts"
import { steer, TIMEOUT_MS } from "../support.ts"

const { Counters, Live } = countersOf({ durable: false, placement: Placement.keepMajority(steer) })
const NAME = "one@d"

/** Runs `leave` two seconds after the kill of other nodes. Returns its duration, and the next count of a process of "d". */
const leaveAfterKill = (
  killed: string,
  settings: TestCluster.TestNodeSettings,
  leave: (cluster: TestCluster.Cluster<InstanceType<typeof Counters>>) => Effect.Effect<unknown, unknown>
) =>
  TestCluster.run(Live, { nodes: [..."abcde"], settings, database: false }, function* (cluster) {
    const counter = cluster.client(Counters, "a").ensure(Counter, NAME, {})
    yield* counter.Add()
    for (const node of killed) yield* cluster.kill(node)
    yield* cluster.advance("2 seconds")
    const sinceMs = yield* Clock.currentTimeMillis
    yield* leave(cluster)
    const tookMs = (yield* Clock.currentTimeMillis) - sinceMs
    return { tookMs, count: yield* Effect.orElseSucceed(counter.Add(), () => undefined) }
  })

describe("just after a crash,", { timeout: TIMEOUT_MS }, () => {
  it.each(variants([6000, 12_000]))(
    "a leaving node waits for a target, if `stopWithin` is %i ms",
    async (stopWithin) => {
      const { count, tookMs } = await leaveAfterKill("e", { stopWithin }, (cluster) => cluster.stop("d"))
      expect(count).toBe(2)
      expect(tookMs).toBeLessThan(1.5 * stopWithin)
    }
  )

  it("a leaving node waits no longer than its `shutdownTimeout`", async () => {
    const { tookMs } = await leaveAfterKill("e", { shutdownTimeout: 1000 }, (cluster) => cluster.stop("d"))
    expect(tookMs).toBeLessThan(1100)
  })

  it("a leaving node doesn't wait if the remaining nodes have no quorum", async () => {
    const { tookMs } = await leaveAfterKill("bce", {}, (cluster) => cluster.stop("d"))
    expect(tookMs).toBeLessThan(100)
  })

  it.each(variants([9000, 10_000, 11_000]))(
    "a leaving node waits for a target that has restarted with its id after %i ms",
    (downMs) =>
      TestCluster.run(Live, { nodes: ["d", "e"], database: false }, function* (cluster) {
        yield* cluster.client(Counters).ensure(Counter, NAME, {}).Add()
        yield* cluster.kill("e")
        yield* cluster.advance(downMs)
        yield* cluster.add("e")
        yield* cluster.stop("d")
        expect(yield* cluster.client(Counters).client(Counter, NAME).Add()).toBe(2)
      })
  )

  it("a drain waits for a target", async () => {
    const drain = Handoff.Handoff.use(({ drain }) => Stream.runCollect(drain({ node: "d" })))
    const { count } = await leaveAfterKill(
      "e",
      {},
      (cluster) =>
        Effect.map(cluster.on("a", drain), (reports) => expect(reports.at(-1)).toMatchObject({ moved: 1, left: 0 }))
    )
    expect(count).toBe(2)
  })
})

describe("a leaving node that has parked its states", { timeout: TIMEOUT_MS }, () => {
  it("waits until a replacement has restored the majority, and has fetched them", () =>
    TestCluster.run(Live, { nodes: ["a", "d"], database: false }, function* (cluster) {
      yield* cluster.client(Counters).ensure(Counter, NAME, {}).Add()
      yield* cluster.kill("a")
      yield* cluster.eventually(Effect.sync(() => cluster.warnings.join().includes("keeps their states")))
      yield* cluster.add("a", { id: "e" })
      yield* cluster.stop("d")
      yield* cluster.add("f")
      expect(yield* cluster.client(Counters).client(Counter, NAME).Add()).toBe(2)
    }))

  it("doesn't wait if the live nodes have no majority", () =>
    TestCluster.run(Live, { nodes: [..."abcd"], database: false }, function* (cluster) {
      yield* cluster.client(Counters).ensure(Counter, NAME, {}).Add()
      for (const node of "ab") yield* cluster.kill(node)
      yield* cluster.eventually(Effect.sync(() => cluster.warnings.join().includes("keeps their states")))
      const [took] = yield* Effect.timed(cluster.stop("d"))
      expect(Duration.toMillis(took)).toBeLessThan(100)
    }))
})
