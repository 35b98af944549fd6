// The behaviour of a workflow engine: races, deferreds and queues.
import { assert, describe } from "@effect/vitest"
import { Effect, Latch, Layer, Schema } from "effect"
import { Activity, DurableClock, DurableDeferred, DurableQueue, type WorkflowEngine } from "effect/workflow"
import { onBothEngines } from "./engines.ts"
import { KEY, untilResult, workflowOf } from "./support.ts"

const Flow = workflowOf("Flow")
const start = Flow.execute(KEY, { discard: true })

const deferredOf = (name: string) => DurableDeferred.make(name, { success: Schema.String })
const awaited = (name: string) => DurableDeferred.await(deferredOf(name))

const signal = Effect.fnUntraced(function* (name: string, value: string = name) {
  const token = yield* DurableDeferred.tokenFromPayload(deferredOf(name), { workflow: Flow, payload: KEY })
  yield* DurableDeferred.succeed(deferredOf(name), { token, value })
})

type Branch = Effect.Effect<string, string, WorkflowEngine.WorkflowEngine | WorkflowEngine.WorkflowInstance>

const race = (...effects: readonly [Branch, ...Array<Branch>]) =>
  DurableDeferred.raceAll({ name: "race", success: Schema.String, error: Schema.String, effects })

const clock: Branch = Effect.as(DurableClock.sleep({ name: "limit", duration: "5 minutes" }), "clock")

describe("a race of activities", () => {
  onBothEngines(
    "is won by the first success, interrupts the losers, and has the same winner in a replay",
    function* (notes) {
      const activities = Activity.raceAll("race", [
        notes.step("fails", Effect.fail("no")),
        notes.step("slow", Effect.onInterrupt(Effect.delay(Effect.succeed("slow"), 9000), () => notes.note("cut"))),
        notes.step("fast", Effect.delay(Effect.succeed("fast"), 1000))
      ])
      yield* Layer.build(
        Flow.toLayer(() => Effect.tap(Effect.tap(activities, (won) => notes.note(`won ${won}`)), clock))
      )
      assert.strictEqual(yield* Flow.execute(KEY), "fast")
      assert.deepStrictEqual(notes.lines.filter((line) => line !== "won fast").sort(), ["cut", "fails", "fast", "slow"])
      assert.isAbove(notes.count("won fast"), 1)
    }
  )
})

describe("a deferred", () => {
  onBothEngines("keeps its first value, also one from before the start", function* () {
    yield* Layer.build(Flow.toLayer(() => awaited("early")))
    yield* Effect.andThen(signal("early", "first"), signal("early", "second"))
    assert.strictEqual(yield* Flow.execute(KEY), "first")
  })

  onBothEngines("wins a race against a running branch", function* (notes) {
    yield* Layer.build(Flow.toLayer(() => race(awaited("signal"), notes.step("hang", Effect.never))))
    yield* start
    yield* notes.has("hang")
    yield* signal("signal")
    assert.strictEqual(yield* Flow.execute(KEY), "signal")
  })

  onBothEngines("loses a race against a running branch, and changes nothing later", function* (notes) {
    const winner = race(awaited("late"), notes.step("work", Effect.delay(Effect.succeed("work"), 1000)))
    yield* Layer.build(Flow.toLayer(() => Effect.tap(winner, awaited("end"))))
    yield* untilResult(Flow, yield* start, "Suspended")
    yield* Effect.andThen(signal("late"), signal("end"))
    assert.deepStrictEqual([yield* Flow.execute(KEY), notes.lines], ["work", ["work"]])
  })

  onBothEngines("wins a race against a durable clock", function* () {
    yield* Layer.build(Flow.toLayer(() => race(clock, awaited("signal"))))
    yield* untilResult(Flow, yield* start, "Suspended")
    yield* signal("signal")
    assert.strictEqual(yield* Flow.execute(KEY), "signal")
  })

  onBothEngines("loses a race against a durable clock", function* () {
    yield* Layer.build(Flow.toLayer(() => race(awaited("signal"), clock)))
    assert.strictEqual(yield* Flow.execute(KEY), "clock")
  })

  onBothEngines("wins against another one, also in a replay in which both are done", function* (notes) {
    const winner = Effect.tap(race(awaited("left"), awaited("right")), notes.step("decided"))
    yield* Layer.build(Flow.toLayer(() => Effect.tap(winner, awaited("end"))))
    yield* untilResult(Flow, yield* start, "Suspended")
    yield* signal("right")
    yield* notes.has("decided")
    yield* Effect.andThen(signal("left"), signal("end"))
    assert.strictEqual(yield* Flow.execute(KEY), "right")
  })

  onBothEngines("can be awaited after another one in the same branch of a race", function* (notes) {
    const both = awaited("first").pipe(Effect.andThen(notes.step("between")), Effect.andThen(awaited("second")))
    yield* Layer.build(Flow.toLayer(() => race(both, clock)))
    yield* untilResult(Flow, yield* start, "Suspended")
    yield* signal("first")
    yield* notes.has("between")
    yield* signal("second")
    assert.strictEqual(yield* Flow.execute(KEY), "second")
  })

  onBothEngines("is not missed while the execution is suspending", function* (notes) {
    const door = yield* Latch.make()
    yield* Layer.build(
      Flow.toLayer(() => Effect.ensuring(awaited("signal"), Effect.andThen(notes.note("unwinds"), door.await)))
    )
    const id = yield* start
    yield* notes.has("unwinds")
    // effect's engine answers only after the run has ended
    yield* Effect.raceFirst(Effect.forkDetach(signal("signal")).pipe(Effect.andThen(Effect.never)), Effect.sleep(1000))
    yield* door.open
    yield* untilResult(Flow, id, "Complete")
  })

  onBothEngines("is completed by another branch of its own execution", function* (notes) {
    const giving = DurableDeferred.into(
      notes.step("give", Effect.delay(Effect.succeed("own"), 1000)).pipe(Effect.orDie),
      deferredOf("own")
    )
    yield* Layer.build(Flow.toLayer(() => Effect.map(Effect.all([awaited("own"), giving], { concurrency: 2 }), String)))
    assert.deepStrictEqual([yield* Flow.execute(KEY), notes.lines], ["own,own", ["give"]])
  })
})

describe("a queue", () => {
  const Mail = DurableQueue.make({
    name: "Mail",
    payload: { key: Schema.String },
    success: Schema.String,
    error: Schema.String,
    idempotencyKey: ({ key }) => key
  })

  onBothEngines("brings the result and the failure of its worker to the workflow", function* (notes) {
    const work = ({ key }: typeof KEY) =>
      Effect.andThen(notes.note(key), key === "bad" ? Effect.fail("bounced") : Effect.succeed(`sent ${key}`))
    const body = (payload: typeof KEY) => Effect.tap(DurableQueue.process(Mail, payload), clock)
    yield* Layer.build(Layer.merge(DurableQueue.worker(Mail, work, { concurrency: 2 }), Flow.toLayer(body)))
    assert.strictEqual(yield* Flow.execute(KEY), "sent one")
    assert.strictEqual(yield* Effect.flip(Flow.execute({ key: "bad" })), "bounced")
    assert.deepStrictEqual(notes.lines, ["one", "bad"])
  })
})
