// Nightly only.
/** Users' tests, on the TestClock and in the simulation. */
import { expect, it } from "@effect/vitest"
import { Clock, Effect, Fiber, Layer, Metric, Schema, Stream } from "effect"
import { TestClock } from "effect/testing"
import { DurableClock, Workflow } from "effect/workflow"
import { vi } from "vitest"
import { Simulation } from "@sworm/sworm/testing"
import * as Setup from "../../../adapters/setup/mod.ts"
import * as Workflows from "../../../adapters/workflow/mod.ts"
import { Index, Memory, Process, SnapshotStore, Sworm } from "../../../mod.ts"
import { Account, Bank, Live } from "./bank.ts"

const DAY_MS = 24 * 60 * 60_000
/** One task that ticks every ten minutes would need 4,320. */
const MAX_SLEEPS = 4000
const keyed = { payload: { id: Schema.String }, idempotencyKey: ({ id }: { id: string }) => id }
const InMemory = Setup.layer({ database: ":memory:" })

/** Runs a test that is given an effect which lets a month pass, and limits the sleeps in it. */
const withMonth = <E, R>(test: (month: Effect.Effect<void>) => Effect.Effect<void, E, R>) =>
  Clock.clockWith((clock) => {
    const sleep = vi.spyOn(clock, "sleep")
    return test(Effect.gen(function* () {
      for (let day = 1; day <= 30; day++) {
        yield* TestClock.adjust(DAY_MS)
        expect(sleep.mock.calls.length, `sleeps until day ${day}`).toBeLessThan(MAX_SLEEPS)
      }
      expect(sleep).toHaveBeenCalled()
    }))
    // A node isn't idle while a room has connections, and the killed nodes of other tests leave theirs in the shared gauge.
  }).pipe(Effect.provideService(Metric.MetricRegistry, new Map()))

for (
  const [on, node] of [["the setup", InMemory], [
    "layerTest",
    Layer.provide(Memory.layerTest, SnapshotStore.layerMemory)
  ]] as const
) {
  const App = Layer.provide(Live, node)

  it.effect(`an idle month needs few clock wake-ups on ${on}`, () => withMonth(Effect.provide(App)))

  it.effect(
    `a month with a sleeping process and its timer needs few clock wake-ups on ${on}`,
    () =>
      withMonth((month) =>
        Effect.gen(function* () {
          const ada = (yield* Bank).ensure(Account, "ada", {})
          yield* ada.Later({ ms: 29 * DAY_MS })
          yield* month
          expect(yield* ada.Balance()).toBe(1)
        }).pipe(Effect.provide(App))
      ),
    20_000
  )

  it.effect(`a month with a workflow needs few clock wake-ups on ${on}`, () => {
    const Trial = Workflow.make("Trial", keyed)
    const TrialLayer = Trial.toLayer(() => DurableClock.sleep({ name: "trial", duration: "29 days" }))
    return withMonth((month) =>
      Effect.gen(function* () {
        const id = yield* Trial.execute({ id: "1" }, { discard: true })
        yield* month
        expect(yield* Trial.poll(id)).toMatchObject({ value: { _tag: "Complete" } })
      }).pipe(Effect.provide(TrialLayer.pipe(Layer.provideMerge(Workflows.layer()), Layer.provide(node))))
    )
  }, 20_000)

  it.effect(`a month with an index needs few clock wake-ups on ${on}`, () => {
    const Box = Process.make("Box", { state: Schema.Int, protocol: [] })
    const bySize = Index.of(Box, "bySize", (size) => [size])
    class Boxes extends Sworm.Service<Boxes>()("Boxes", { processes: [Box], durable: true }) {}
    const BoxLayer = Boxes.toLayer(Box, { init: () => Effect.succeed(1), handlers: {} })
    return withMonth((month) =>
      Effect.gen(function* () {
        yield* (yield* Boxes).register("one", Box, {})
        yield* month
        expect(yield* Index.count(Boxes, bySize)).toBe(1)
      }).pipe(Effect.provide(Boxes.layer.pipe(Layer.provide(BoxLayer), Layer.provide(node))))
    )
  }, 20_000)

  it.effect(
    `unregister after a send returns while the TestClock stands still, on ${on}`,
    () =>
      Effect.gen(function* () {
        const bank = yield* Bank
        yield* bank.register("bob", Account, {})
        yield* bank.ensure(Account, "ada", {}).Give({ to: "bob" })
        while ((yield* bank.client(Account, "bob").Balance()) === 0) yield* TestClock.adjust(1)
        for (const name of ["ada", "bob"]) yield* bank.unregister(name)
        expect(yield* Stream.runCount(bank.list())).toBe(0)
      }).pipe(Effect.provide(App)),
    20_000
  )
}

it.effect(
  "a call warns once that it waits for a TestClock that stands still",
  ({ onTestFinished }) =>
    Effect.gen(function* () {
      const warn = vi.spyOn(console, "warn")
      vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] })
      onTestFinished(() => void vi.useRealTimers().restoreAllMocks())
      const call = yield* Effect.forkChild((yield* Bank).ensure(Account, "ada", {}).Wait({ ms: 1000 }), {
        startImmediately: true
      })
      yield* TestClock.adjust(1)
      vi.advanceTimersByTime(3000)
      expect(warn).not.toHaveBeenCalled()
      vi.advanceTimersByTime(9000)
      expect(warn.mock.calls).toEqual([[expect.stringMatching(/waits while the TestClock.*TestClock\.adjust/)]])
      yield* TestClock.adjust(2000)
      yield* Fiber.join(call)
    }).pipe(Effect.provide(Layer.provide(Live, InMemory))),
  20_000
)

it("a workflow with children runs the same way for the same seed", async () => {
  const [Parent, Child] = [Workflow.make("Parent", keyed), Workflow.make("Child", keyed)]
  const App = Layer.merge(
    Parent.toLayer(() => Effect.forEach([..."abcde"], (id) => Child.execute({ id }), { discard: true })),
    Child.toLayer(() => Effect.void)
  ).pipe(Layer.provideMerge(Workflows.layer()))
  const history = async () => {
    const world = new Simulation.World({
      seed: 1,
      node: (id, seeds, _, stores) =>
        App.pipe(Layer.provide(Memory.layerNode({ id, seeds })), Layer.provide(stores.layer))
    })
    world.start("a", [])
    await world.timeline.pass(5000)
    const running = world.run("a", Parent.execute({ id: "1" }))!
    await world.timeline.pass(600_000, () => running.exit !== undefined)
    expect(running.exit?._tag).toBe("Success")
    return [running.endedMs, world.trace.hash]
  }
  const first = await history()
  expect([await history(), await history()]).toEqual([first, first])
})
