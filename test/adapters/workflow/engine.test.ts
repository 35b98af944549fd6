// The additions of this engine to the contract: lists, retention, limits, and executions that are stuck.
import { assert, describe } from "@effect/vitest"
import { Cause, Effect, Exit, Latch, Layer, Option, Schema, type Scope, Stream, Tracer } from "effect"
import { Activity, DurableClock, DurableDeferred, DurableQueue, Workflow, type WorkflowEngine } from "effect/workflow"
import { Memory, Registry } from "@sworm/sworm"
import * as Workflows from "@sworm/sworm/workflow"
import { statuses } from "../../../adapters/workflow/execution.ts"
import { itVirtual } from "../../support/virtualTime.ts"
import { type Engine, layerSworm } from "./engines.ts"
import { KEY, layerInstantHash, Notes, until, untilResult, workflowOf } from "./support.ts"

const Flow = workflowOf("Flow")
const Child = workflowOf("Child")
const Approval = DurableDeferred.make("Approval", { success: Schema.String })
const start = Flow.execute(KEY, { discard: true })
const HUGE = "x".repeat(600_000)

const approve = (executionId: string, value = "yes") =>
  DurableDeferred.succeed(Approval, {
    token: DurableDeferred.tokenFromExecutionId(Approval, { workflow: Flow, executionId }),
    value
  })

const listed = (status?: Workflows.ExecutionStatus) =>
  Effect.flatMap(Workflows.Executions, ({ list }) => Stream.runCollect(list(Flow, { status })))

const described = (id: string) =>
  Effect.flatMap(Workflows.Executions, ({ describe }) => Effect.map(describe(Flow, id), Option.getOrThrow))

const reasonOf = (id: string) =>
  Effect.andThen(untilResult(Flow, id, "Suspended"), Effect.map(described(id), ({ reason }) => reason))

const defectOf = (exit: Exit.Exit<unknown, unknown>): string => Exit.isFailure(exit) ? Cause.pretty(exit.cause) : ""

type Services = Engine | Layer.Success<ReturnType<typeof layerSworm>>

const onSworm = (
  title: string,
  test: (notes: Notes) => Effect.fn.Return<void, unknown, Services | Scope.Scope>,
  options?: Workflows.WorkflowOptions
): void =>
  itVirtual(title, () => Effect.provide(Effect.scoped(Effect.gen(() => test(new Notes()))), layerSworm(options)))

describe("a list of executions", () => {
  onSworm("shows each with its status, and wakes none", function* (notes) {
    const bodies = {
      Running: notes.step("hang", Effect.never),
      Suspended: DurableDeferred.await(Approval),
      Stuck: notes.step("huge", Effect.succeed(HUGE)),
      Succeeded: Effect.succeed("done"),
      Failed: Effect.fail("no"),
      Interrupted: Effect.interrupt
    }
    yield* Layer.build(Flow.toLayer(({ key }) => bodies[key as keyof typeof bodies]))
    for (const key of Object.keys(bodies)) yield* Flow.execute({ key }, { discard: true })
    yield* approve(yield* Flow.executionId({ key: "NotStarted" }))
    const registry = yield* Registry.Registry
    yield* until(Effect.map(registry.running!("workflow/Flow").count(), (count) => count === 1))
    for (const status of statuses) {
      assert.deepStrictEqual(
        (yield* listed(status)).map(({ id }) => id),
        [yield* Flow.executionId({ key: status })],
        status
      )
    }
    assert.deepStrictEqual([(yield* listed()).length, yield* registry.running!("workflow/Flow").count()], [7, 1])
  }, { finishWithin: 0 })

  onSworm("rejects a status that doesn't exist", function* () {
    assert.include(
      defectOf(yield* Effect.exit(listed("Done" as Workflows.ExecutionStatus))),
      '"Done" is none of NotStarted, Running'
    )
  })
})

describe("the description of an execution", () => {
  onSworm("has its steps, and what it waits for", function* (notes) {
    const door = yield* Latch.make()
    yield* Layer.build(Layer.merge(
      Child.toLayer(() => Effect.succeed("child")),
      Flow.toLayer(Effect.fnUntraced(function* (key) {
        yield* Effect.ignore(Activity.retry(notes.step("flaky", Effect.fail("no")), { times: 1 }))
        yield* Child.execute(key)
        yield* notes.step("slow", Effect.as(door.await, ""))
        yield* Effect.all([DurableDeferred.await(Approval), DurableClock.sleep({ name: "nap", duration: "1 hour" })], {
          concurrency: 2
        })
        return "done"
      }))
    ))
    const id = yield* start
    yield* notes.has("slow")
    assert.deepStrictEqual((yield* described(id)).pending, [{ kind: "activity", name: "slow" }])
    yield* door.open
    yield* untilResult(Flow, id, "Suspended")
    const { pending, steps } = yield* described(id)
    assert.deepStrictEqual(steps.map(({ attempt, kind, name, outcome }) => [kind, name, attempt, outcome]), [
      ["activity", "flaky", 1, "failed"],
      ["activity", "flaky", 2, "failed"],
      ["child", `Child/${yield* Child.executionId(KEY)}`, undefined, "succeeded"],
      ["activity", "slow", 1, "succeeded"]
    ])
    assert.deepStrictEqual(pending.map(({ kind, name, untilMs }) => [kind, name, untilMs !== undefined]), [
      ["deferred", "Approval", false],
      ["clock", "nap", true]
    ])
  })
})

describe("a finished execution", () => {
  onSworm("leaves memory, is kept for keepFor, and is then removed", function* (notes) {
    yield* Layer.build(Flow.toLayer(() => notes.step("work")))
    const id = yield* start
    yield* Flow.execute(KEY)
    const registry = yield* Registry.Registry
    yield* until(Effect.map(registry.running!("workflow/Flow").count(), (count) => count === 0))
    yield* Effect.sleep("100 seconds")
    assert.deepStrictEqual([yield* Flow.execute(KEY), notes.lines], ["work", ["work"]])
    yield* until(Effect.map(listed(), ({ length }) => length === 0))
    assert.isTrue(Option.isNone(yield* Flow.poll(id)))
    assert.deepStrictEqual([yield* Flow.execute(KEY), notes.lines], ["work", ["work", "work"]])
  }, { keepFor: "2 minutes" })

  onSworm("doesn't run again for a parent that outlives it", function* (notes) {
    const children = Effect.andThen(
      Child.execute({ key: "awaited" }),
      Child.execute({ key: "discarded" }, { discard: true })
    )
    const body = Effect.tap(children, DurableClock.sleep({ name: "nap", duration: "3 minutes" }))
    yield* Layer.build(Layer.merge(Child.toLayer(({ key }) => notes.step(key)), Flow.toLayer(() => body)))
    yield* Flow.execute(KEY)
    assert.deepStrictEqual(notes.lines, ["awaited", "discarded"])
  }, { keepFor: "1 minute" })
})

describe("a value that can't be stored", () => {
  const Mail = DurableQueue.make({ name: "Mail", payload: { key: Schema.String }, idempotencyKey: () => "" })
  const cases: ReadonlyArray<
    readonly [string, Effect.Effect<unknown, string, Engine | WorkflowEngine.WorkflowInstance>, string]
  > = [
    ["a large result of an activity", new Notes().step("big", Effect.succeed(HUGE)), 'the activity "big" takes 600'],
    [
      "a result that is not JSON",
      Activity.make({ name: "odd", success: Schema.Any, execute: Effect.succeed(1n) }),
      "odd"
    ],
    ["a large payload of a child", Child.execute({ key: HUGE }), 'payload of "Child" takes'],
    ["a large item of a queue", DurableQueue.process(Mail, { key: HUGE }), "an item of the queue"],
    ["a large result of the workflow", Effect.void, "the result of the workflow takes"]
  ]
  for (const [title, step, reason] of cases) {
    onSworm(`makes an execution stuck, and starts no compensation: ${title}`, function* (notes) {
      yield* Layer.build(Flow.toLayer(() => notes.undoable("first").pipe(Effect.andThen(step), Effect.as(HUGE))))
      assert.include(yield* reasonOf(yield* start), reason)
      assert.deepStrictEqual(notes.lines, ["first"])
    })
  }

  onSworm("can be fixed before a resume, or the execution interrupted", function* (notes) {
    let result = HUGE
    const body = Effect.andThen(notes.undoable("first"), notes.step("big", Effect.sync(() => result)))
    yield* Layer.build(Flow.toLayer(() => body))
    const [one, other] = [yield* start, yield* Flow.execute({ key: "other" }, { discard: true })]
    assert.isTrue((yield* untilResult(Flow, one, "Suspended")).failed)
    yield* untilResult(Flow, other, "Suspended")
    result = "small"
    yield* Effect.andThen(Flow.resume(one), Flow.interrupt(other))
    assert.strictEqual(yield* Flow.execute(KEY), "small")
    yield* untilResult(Flow, other, "Complete")
    assert.strictEqual(notes.count("undo first"), 1)
  })

  onSworm("is rejected immediately outside a workflow", function* () {
    yield* Layer.build(Flow.toLayer(() => DurableDeferred.await(Approval)))
    assert.include(defectOf(yield* Effect.exit(Flow.execute({ key: HUGE }))), 'Invalid payload of "Flow": it takes')
    assert.include(
      defectOf(yield* Effect.exit(approve(yield* start, HUGE))),
      'Invalid result of the deferred "Approval"'
    )
    assert.include(defectOf(yield* Effect.exit(approve("x".repeat(600)))), "is refused")
  })
})

describe("an execution", () => {
  onSworm("is stuck after a defect if CaptureDefects is false", function* () {
    yield* Layer.build(Flow.annotate(Workflow.CaptureDefects, false).toLayer(() => Effect.die("boom")))
    assert.include(yield* reasonOf(yield* start), "CaptureDefects is off: boom")
  })

  onSworm("finishes the compensations of a failure although an interrupt arrives", function* (notes) {
    const door = yield* Latch.make()
    const slowToUndo = Workflow.withCompensation(
      notes.step("second"),
      () => Effect.andThen(notes.note("undoing"), door.await)
    )
    yield* Layer.build(
      Flow.toLayer(() => Effect.all([notes.undoable("first"), slowToUndo]).pipe(Effect.andThen(Effect.fail("no"))))
    )
    const id = yield* start
    yield* notes.has("undoing")
    yield* Flow.interrupt(id)
    yield* Effect.delay(door.open, 100)
    assert.deepStrictEqual([yield* Effect.flip(Flow.execute(KEY)), notes.count("undo first")], ["no", 1])
  })

  onSworm("enqueues no job after its interrupt", function* (notes) {
    const queue = DurableQueue.make({
      name: "Mails",
      payload: { key: Schema.String },
      idempotencyKey: ({ key }) => key
    })
    const door = yield* Latch.make()
    const body = notes.step("charge", Effect.as(door.await, "")).pipe(Effect.tap(DurableQueue.process(queue, KEY)))
    yield* Layer.build(
      Layer.merge(Flow.toLayer(() => body), DurableQueue.worker(queue, () => Effect.asVoid(notes.note("mail"))))
    )
    const id = yield* Effect.tap(start, notes.has("charge"))
    yield* Effect.andThen(Flow.interrupt(id), door.open)
    assert.isTrue(Exit.hasInterrupts((yield* untilResult(Flow, id, "Complete")).exit))
    assert.isTrue(Option.isNone(yield* Effect.timeoutOption(notes.has("mail"), "5 seconds")))
  })

  onSworm("continues the trace of its caller", function* () {
    const traceId = Effect.map(Effect.orDie(Effect.currentSpan), (span) => span.traceId)
    const step = Activity.make({ name: "traced", success: Schema.String, execute: traceId })
    yield* Layer.build(
      Flow.toLayer(() => Effect.andThen(DurableClock.sleep({ name: "nap", duration: "2 minutes" }), step))
    )
    const caller = Tracer.externalSpan({ traceId: "a".repeat(32), spanId: "b".repeat(16) })
    assert.strictEqual(yield* Effect.withParentSpan(Flow.execute(KEY), caller), caller.traceId)
  })
})

describe("the workflow layers", () => {
  const FlowLive = Flow.toLayer(() => Effect.succeed(""))
  const refusalOf = <E>(layer: Layer.Layer<never, E>) =>
    Effect.map(Effect.exit(Effect.scoped(Layer.build(layer))), defectOf)

  itVirtual(
    "reject a backend without a store",
    Effect.fnUntraced(function* () {
      for (const app of [Layer.provide(FlowLive, Workflows.layer()), Workflows.layerQueues]) {
        assert.match(
          yield* refusalOf(Layer.provide(app, [Memory.layer, layerInstantHash])),
          /has no store. Use Setup.layer/
        )
      }
    })
  )

  itVirtual(
    "reject a keepFor that is short or no duration, and two workflows of one name",
    Effect.fnUntraced(function* () {
      for (const keepFor of ["5 seconds", "soon", NaN]) {
        assert.include(yield* refusalOf(layerSworm({ keepFor: keepFor as number })), "Invalid keepFor")
      }
      const twice = Layer.merge(FlowLive, Flow.toLayer(() => Effect.succeed("other")))
      assert.include(yield* refusalOf(Layer.provide(twice, layerSworm())), "this node has it already")
    })
  )
})
