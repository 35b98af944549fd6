// Nightly only.
// A test under `TestClock` ends although work is under way when its layers close. Nobody adjusts the clock then.
import { describe, expect, it } from "@effect/vitest"
import { Effect, Layer, Schema } from "effect"
import { Rpc } from "effect/rpc"
import { TestClock } from "effect/testing"
import { Activity, DurableQueue, Workflow } from "effect/workflow"
import { Process, Sworm } from "@sworm/sworm"
import * as Setup from "@sworm/sworm/setup"
import * as Workflows from "@sworm/sworm/workflow"
import { adjustUntil } from "../../support/testClock.ts"

const declaration = { payload: { id: Schema.String }, idempotencyKey: ({ id }: { readonly id: string }) => id }
const Export = Workflow.make("Export", declaration)
const Uploads = DurableQueue.make({ name: "Uploads", ...declaration })

const node = () => Setup.layer({ database: ":memory:" })

/** Work that records when it begins and ends. */
const recorded = (work: Effect.Effect<void>) => {
  const steps: Array<string> = []
  const note = (step: string) => Effect.sync(() => void steps.push(step))
  const begun = adjustUntil("it has begun", Effect.sync(() => steps.length > 0))
  return { steps, begun, run: Effect.ensuring(Effect.andThen(note("begun"), work), note("ended")) }
}

describe.concurrent("a node's layers close under a TestClock", { timeout: 30_000 }, () => {
  it.effect.each(["an activity", "a job"])("during %s that never ends", (kind) =>
    Effect.gen(function* () {
      const { begun, run, steps } = recorded(Effect.never)
      const step = kind === "a job"
        ? DurableQueue.process(Uploads, { id: "1" })
        : Activity.make({ name: "Upload", execute: run })
      const program = Layer.merge(Export.toLayer(() => step), DurableQueue.worker(Uploads, () => run)).pipe(
        Layer.provideMerge([Workflows.layer(), Workflows.layerQueues]),
        Layer.provide(node())
      )
      yield* Effect.provide(Effect.andThen(Export.execute({ id: "1" }, { discard: true }), begun), program)
      expect(steps).toEqual(["begun", "ended"])
    }))

  it.effect.each(["stop", "a finalizer", "a finalizer of run", "a handler", "stop, in real time,"])(
    "while %s sleeps",
    (place) =>
      Effect.gen(function* () {
        const { run, steps } = recorded(
          place.includes("real") ? TestClock.withLive(Effect.sleep(2500)) : Effect.sleep(500)
        )
        const at = (here: string) => here === place.split(",")[0] ? run : Effect.void
        const Door = Process.make("Door", { state: Schema.Int, protocol: [Rpc.make("Open")] })
        class House extends Sworm.Service<House>()("House", { processes: [Door], durable: true }) {}
        const DoorLayer = House.toLayer(Door, {
          init: () => Effect.as(Effect.addFinalizer(() => at("a finalizer")), 0),
          handlers: { Open: () => Effect.uninterruptible(at("a handler")) },
          run: () => Effect.ensuring(Effect.never, at("a finalizer of run")),
          stop: () => at("stop")
        })
        const open = House.use((house) =>
          Effect.andThen(
            house.register("front", Door, {}),
            Effect.forkChild(house.client(Door, "front").Open(), { startImmediately: true })
          )
        )
        yield* Effect.provide(open, House.layer.pipe(Layer.provide(DoorLayer), Layer.provide(node())))
        expect(steps).toEqual(["begun", "ended"])
      })
  )
})
