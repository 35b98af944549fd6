/** Tests what `TestCluster` says about a test that fails, is stuck, or makes a mistake. */
import { Data, Effect, Fiber, Layer } from "effect"
import { describe, expect, it, vi } from "vitest"
import * as Setup from "@sworm/sworm/setup"
import { TestCluster } from "@sworm/sworm/testing"
import { TIMEOUT_MS } from "../../engine/support.ts"
import { Counter, countersOf } from "../../support/counters.ts"

const { Counters, Live } = countersOf({ durable: true })

type Test = (cluster: TestCluster.Cluster<InstanceType<typeof Counters>>) => Effect.Effect<unknown, unknown>

const reportOf = (test: Test, options: TestCluster.TestClusterOptions = {}, program = Live): Promise<string> =>
  TestCluster.run(program, options, function* (cluster) {
    yield* test(cluster)
  }).then(() => "The test has passed.", String)

const withHandler = (Add: () => Effect.Effect<number>) =>
  Layer.provide(Counters.layer, Counters.toLayer(Counter, { init: () => Effect.succeed(0), handlers: { Add } }))

const add: Test = (cluster) => cluster.client(Counters).ensure(Counter, "one", {}).Add()

describe("the report of TestCluster", { timeout: TIMEOUT_MS }, () => {
  it("has the failure, the backend, the seed and the history", async () => {
    const test: Test = (cluster) => Effect.map(cluster.kill("b"), () => expect(1).toBe(2))
    expect(await reportOf(test, { seed: 5 })).toMatch(/expected 1 to be 2.*"gossip", seed 5.*Running: a, c.*crash b/s)
  })

  it("says what a stuck test waits for", async () => {
    const report = await reportOf((cluster) =>
      Effect.race(cluster.eventually(Effect.fail("not yet")), cluster.nodeOf(Counters, "nobody"))
    )
    expect(report).toMatch(/^Error: The test is stuck.* 60 virtual seconds.*seed 1/s)
    expect(report).toContain('a node that runs "nobody" of Counters')
    expect(report).toContain("last attempt failed with not yet")
  })

  it("advises a call, and not more time, if nodeOf waits for a process that doesn't run", async () => {
    const report = await reportOf((cluster) => cluster.nodeOf(Counters, "one"), { nodes: ["a"] })
    expect(report).toContain("nodeOf neither starts nor wakes a process")
    expect(report).not.toContain("advance")
  })

  it("has the last result of a condition that never holds", async () => {
    const options = { nodes: ["a"], timeLimit: "5 seconds" } as const
    expect(await reportOf((cluster) => cluster.eventually(Effect.succeed(false)), options)).toContain(
      "the result false"
    )
    const test: Test = (cluster) => cluster.eventually(Effect.succeed({ count: 1 }), ({ count }) => count === 2)
    expect(await reportOf(test, options)).toContain('the result {"count":1}')
  })

  it("counts a sleep towards the time limit, but not `advance`", async () => {
    const options = { nodes: ["a"], timeLimit: "5 seconds" } as const
    expect(await reportOf(() => Effect.sleep("6 seconds"), options)).toContain("stuck")
    expect(await reportOf((cluster) => cluster.advance("6 seconds"), options)).toBe("The test has passed.")
  })

  it("has the fields of an error and of a logged object", async () => {
    class Oops extends Data.TaggedError("Oops")<{ readonly id: number }> {}
    expect(await reportOf(() => Effect.fail({ code: 42 }))).toContain('{"code":42}')
    const test: Test = (cluster) => Effect.andThen(cluster.on("a", Effect.log("order", { id: 7 })), new Oops({ id: 1 }))
    expect(await reportOf(test)).toMatch(/Oops \{"id":1\}.*a: order \{"id":7\}/s)
  })

  it("is printed early if a wait takes much real time, and the stuck test runs its finalizers", async () => {
    const [warn, now] = [vi.spyOn(console, "warn").mockImplementation(() => {}), vi.spyOn(performance, "now")]
    let [realMs, isFinalized] = [0, false]
    now.mockImplementation(() => realMs += 500)
    await reportOf((cluster) =>
      Effect.ensuring(cluster.nodeOf(Counters, "typo"), Effect.sync(() => isFinalized = true))
    )
    const printed = warn.mock.calls.join()
    vi.restoreAllMocks()
    expect(printed).toMatch(/slow or stuck.*seed 1.*Waiting since/s)
    expect(isFinalized).toBe(true)
  })

  it("names a program that has its own backend, or lacks the sworm", async () => {
    const withBackend = Layer.provide(Live, Setup.layer({ database: ":memory:" })) as unknown as typeof Live
    expect(await reportOf(add, { nodes: ["a"] }, withBackend)).toContain('"Counters" has a backend of its own')
    expect(await reportOf((cluster) => cluster.nodeOf(Counters, "one"), {}, Layer.empty as unknown as typeof Live))
      .toContain('No running node provides "Counters"')
  })

  it("says why a node did not start", async () => {
    expect(await reportOf(() => Effect.void, { database: false })).toMatch(/Node "a" did not start.*store/i)
  })

  it("names the call whose node was killed", async () => {
    const test: Test = Effect.fnUntraced(function* (cluster) {
      const call = yield* Effect.forkChild(add(cluster))
      yield* cluster.advance("1 second")
      yield* cluster.kill("a")
      yield* Fiber.join(call)
    })
    expect(await reportOf(test, {}, withHandler(() => Effect.never)))
      .toContain('Node "a" has stopped during Counters.ensure().Add()')
  })

  it("names a node whose code waits for a real timer", async () => {
    const waitsInRealTime = () => Effect.promise(() => new Promise<number>((resolve) => setTimeout(resolve, 0, 1)))
    // The call may also succeed, if the timer fires before the call's virtual timeout. The message is then a warning.
    const warn = vi.spyOn(console, "warn").mockImplementation(() => {})
    const report = await reportOf(add, { nodes: ["a"] }, withHandler(waitsInRealTime))
    expect(report + warn.mock.calls.join()).toContain('Code of node "a" has waited for real I/O or a real timer')
    warn.mockRestore()
  })

  it("suspects real I/O that outlasts a timeout, in a handler and in init", async () => {
    const request = Effect.promise(() => new Promise<number>(() => {}))
    const hint = /^Error: .*\nSomething timed out .* may be real I\/O/
    expect(await reportOf(add, { nodes: ["a"] }, withHandler(() => request))).toMatch(hint)
    const slowInit = Counters.toLayer(Counter, { init: () => request, handlers: { Add: () => request } })
    const register: Test = (cluster) => cluster.client(Counters).register("one", Counter, {})
    for (const test of [add, register]) {
      expect(await reportOf(test, { nodes: ["a"] }, Layer.provide(Counters.layer, slowInit))).toMatch(hint)
    }
  })

  it("names the other causes of a timeout before real I/O", async () => {
    const report = await reportOf(add, { nodes: ["a"] }, withHandler(() => Effect.delay(Effect.succeed(1), "1 hour")))
    expect(report).toMatch(/a fault nor a long Effect\.sleep .* may be real I\/O/)
    expect(report).not.toContain("Use Effect.sleep")
  })

  it("suspects no real I/O behind a promise that resolves by itself", async () => {
    const test: Test = (cluster) => Effect.andThen(add(cluster), Effect.fail("the end"))
    const report = await reportOf(test, {}, withHandler(() => Effect.promise(() => Promise.resolve(1))))
    expect(report).toMatch(/^Error: the end\nBackend/)
  })

  it("names a node whose code never lets time pass", async () => {
    const test: Test = (cluster) => cluster.on("b", Effect.forever(Effect.yieldNow))
    expect(await reportOf(test)).toMatch(/code on "b" loops without ever sleeping.*seed 1/s)
  })

  it.each<[Test, string]>([
    [(cluster) => cluster.kill("x"), 'Node "x" is not running'],
    [(cluster) => cluster.add("a"), 'The name "a" is in use'],
    [(cluster) => cluster.partition(["a"], ["x"]), 'There is no node "x"'],
    [(cluster) => Effect.andThen(cluster.kill("a"), () => add(cluster)), "No node is running"]
  ])("names a mistake of the test: %$", async (test, message) => {
    expect(await reportOf(test, { nodes: ["a"] })).toContain(message)
  })

  it.each([
    [{ backend: "redis" }, /backend.*"gossip"/],
    [{ node: ["a"] }, /node.*nodes/],
    [{ backend: "postgres", database: false }, /database.*"postgres" needs it/]
  ])("rejects the options %j", async (options, message) => {
    expect(await reportOf(() => Effect.void, options as TestCluster.TestClusterOptions)).toMatch(message)
  })
})
