/** Tests what a slow shutdown logs, and that the wait for calls of `Setup.start` doesn't prolong it. */
import { expect, it } from "@effect/vitest"
import { Clock, Effect, Fiber, FiberSet, Layer, Scope } from "effect"
import { Rpc } from "effect/rpc"
import { TestClock } from "effect/testing"
import { Memory, Process, Sworm } from "@sworm/sworm"
import { TestCluster } from "@sworm/sworm/testing"
import { makeNodeShutdown } from "../../../adapters/setup/nodeShutdown.ts"
import { makeLeaveBudget } from "../../../src/handoff/leaveBudget.ts"
import { type DrainingNode, NodeDrains } from "../../../src/util/serverDrains.ts"
import { logged } from "../../support/logged.ts"
import { stub, times } from "../../support/stubs.ts"
import { forkNow } from "../../support/testClock.ts"
import { makeWorld } from "../../support/world.ts"
import { steer } from "../support.ts"

const SHUTDOWN_TIMEOUT_MS = 20_000

const Job = Process.make("Job", { protocol: [Rpc.make("Hang")], shutdownTimeout: "1 minute" })
class Jobs extends Sworm.Service<Jobs>()("Jobs", { processes: [Job], durable: false, placement: steer }) {}
const Live = Layer.provide(
  Jobs.layer,
  Jobs.toLayer(Job, {
    init: () => Effect.void,
    stop: (_, { name }) => name.startsWith("stuck") ? Effect.never : Effect.void,
    handlers: { Hang: () => Effect.never }
  })
)

it("a slow shutdown logs the process and the message for which it waits, and a quick one logs no wait", () =>
  TestCluster.run(Live, {}, function* (cluster) {
    const waits = () => cluster.logs.filter((line) => line.includes("The shutdown waits"))
    const jobs = cluster.client(Jobs, "a")
    for (const name of ["stuck@b", "idle@c"]) yield* jobs.register(name, Job, {})
    yield* cluster.stop("c")
    expect(waits()).toEqual([])
    yield* jobs.cast(Job, "stuck@b", "Hang")
    yield* cluster.advance("100 millis")
    yield* Effect.forkScoped(cluster.stop("b"))
    yield* cluster.advance("6 seconds")
    expect(waits()).toEqual([
      'b: The shutdown waits for the handoff of "stuck@b" of "Jobs" (it is handling "Hang"), for at most 15 more seconds'
    ])
  }))

for (const callMs of [0, 2000, Infinity]) {
  it.effect(`with stuck steps and a call of ${callMs} ms, a node closes within ten seconds after its timeout`, () =>
    Effect.gen(function* () {
      const clock = yield* Clock.Clock
      const scope = Scope.makeUnsafe()
      const shutdown = yield* makeNodeShutdown(scope)
      const withinBudget = makeLeaveBudget(stub({
        parts: {
          nowMs: () => clock.currentTimeMillisUnsafe(),
          options: { shutdownTimeoutMs: SHUTDOWN_TIMEOUT_MS },
          waitedForCallsMs: shutdown.forLayers.waitedForCallsMs
        }
      }))
      const limitsMs: Array<number> = []
      const stuckStep = withinBudget(
        () => "a step",
        (limitMs) => Effect.andThen(Effect.sync(() => limitsMs.push(limitMs)), Effect.never)
      )
      yield* Scope.addFinalizer(scope, Effect.interruptible(Effect.all(times(8, () => stuckStep))))
      if (callMs > 0) yield* FiberSet.run(shutdown.callFibers, Effect.sleep(callMs))
      const closing = yield* forkNow(logged(Effect.andThen(shutdown.run, Clock.currentTimeMillis)).effect)
      yield* TestClock.adjust("1 minute")
      expect(yield* Fiber.join(closing)).toBeLessThan(SHUTDOWN_TIMEOUT_MS + 10_000)
      // Only the overtime shrinks, and the second step gets a third of it.
      expect(limitsMs.slice(0, 2)).toEqual([SHUTDOWN_TIMEOUT_MS, (9000 - Math.min(callMs, 5000)) / 3])
    }))
}

it("the handoff of a stuck process ends earlier if its node has waited for calls", async () => {
  const timeShutdown = async (waitedMs: number): Promise<number> => {
    const drains: DrainingNode = { servers: new Set(), drainIfClosing: Effect.void, waitedForCallsMs: () => waitedMs }
    const { form, pass, run, world } = makeWorld({
      seed: 1,
      node: (id, seeds) =>
        Live.pipe(
          Layer.provideMerge(Memory.layerNode({ id, seeds, preset: "wan", shutdownTimeout: SHUTDOWN_TIMEOUT_MS })),
          Layer.provide(Layer.succeed(NodeDrains)(drains))
        )
    })
    await form(["a", "b"])
    await run(
      "a",
      Jobs.use((jobs) => Effect.andThen(jobs.register("stuck@b", Job, {}), jobs.cast(Job, "stuck@b", "Hang")))
    )
    await pass(100)
    const leaving = world.leave("b")!
    await pass(60_000, () => leaving.exit !== undefined)
    return world.timeline.nowMs - leaving.sinceMs
  }
  const tookMs = await timeShutdown(5000)
  expect(5000 + tookMs).toBeLessThan(SHUTDOWN_TIMEOUT_MS + 10_000)
  expect(tookMs).toBeLessThan(await timeShutdown(0) - 1000)
})
