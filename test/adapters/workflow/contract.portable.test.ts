// The behaviour of a workflow engine: starts, activities, clocks, failures, interrupts and children.
import { assert, describe } from "@effect/vitest"
import { Cause, Effect, Exit, Fiber, Latch, Layer, Option, Schedule, Schema, Scope } from "effect"
import { Activity, DurableClock, DurableDeferred, Workflow, WorkflowEngine } from "effect/workflow"
import { itVirtual } from "../../support/virtualTime.ts"
import { engines, onBothEngines } from "./engines.ts"
import { KEY, Notes, untilResult, workflowOf } from "./support.ts"

const Flow = workflowOf("Flow")
const Child = workflowOf("Child")
const Approval = DurableDeferred.make("Approval", { success: Schema.String, error: Schema.String })

const approve = (workflow: Workflow.Any, executionId: string, value = "yes") =>
  DurableDeferred.succeed(Approval, {
    token: DurableDeferred.tokenFromExecutionId(Approval, { workflow, executionId }),
    value
  })

const start = Flow.execute(KEY, { discard: true })
const durableSleep = (name: string) => DurableClock.sleep({ name, duration: "2 minutes" })

const isInterrupted = ({ exit }: { readonly exit: Exit.Exit<unknown, unknown> }): boolean =>
  exit._tag === "Failure" && Cause.hasInterruptsOnly(exit.cause)

describe("an execution", () => {
  onBothEngines("starts, is polled, and runs once for a key", function* (notes) {
    yield* Layer.build(Flow.toLayer(({ key }) => notes.step(`work ${key}`)))
    const id = yield* Flow.executionId(KEY)
    assert.isTrue(Option.isNone(yield* Flow.poll(id)))
    assert.deepStrictEqual(yield* Effect.all([Flow.execute(KEY), Flow.execute(KEY)], { concurrency: 2 }), [
      "work one",
      "work one"
    ])
    assert.strictEqual(yield* Flow.execute(KEY), "work one")
    assert.deepStrictEqual((yield* untilResult(Flow, id, "Complete")).exit, Exit.succeed("work one"))
    assert.deepStrictEqual(notes.lines, ["work one"])
  })

  onBothEngines("returns its id with `discard`, and has no result while it runs", function* (notes) {
    const door = yield* Latch.make()
    yield* Layer.build(Flow.toLayer(() => notes.step("work", Effect.as(door.await, "done"))))
    const id = yield* start
    assert.strictEqual(id, yield* Flow.executionId(KEY))
    yield* notes.has("work")
    assert.isTrue(Option.isNone(yield* Flow.poll(id)))
    yield* door.open
    assert.strictEqual(yield* Flow.execute(KEY), "done")
  })

  onBothEngines("preserves dates, bigints and options through their schemas", function* () {
    const Value = Schema.Struct({
      at: Schema.Date,
      big: Schema.BigInt,
      text: Schema.String,
      none: Schema.Option(Schema.Int)
    })
    const value = { at: new Date(5), big: 2n ** 70n, text: 'a\n"\u0000\ud800', none: Option.none() }
    const Echo = Workflow.make("Echo", { payload: Value, success: Value, idempotencyKey: () => "" })
    yield* Layer.build(
      Echo.toLayer((given) =>
        Effect.tap(Activity.make({ name: "echo", success: Value, execute: Effect.succeed(given) }), durableSleep("nap"))
      )
    )
    assert.deepStrictEqual(yield* Echo.execute(value), value)
  })

  onBothEngines("ignores an interrupt and a resume if it doesn't exist or has ended", function* (notes) {
    yield* Layer.build(Flow.toLayer(() => notes.note("body")))
    const id = yield* Flow.executionId(KEY)
    const poke = Effect.andThen(Flow.interrupt(id), Flow.resume(id))
    yield* poke
    assert.strictEqual(yield* Flow.execute(KEY), "body")
    yield* poke
    assert.deepStrictEqual([yield* Flow.execute(KEY), notes.lines], ["body", ["body"]])
  })

  for (const [name, engine] of Object.entries(engines)) {
    itVirtual(
      `interrupts a waiting caller when ${name} shuts down`,
      Effect.fnUntraced(function* () {
        const [notes, scope] = [new Notes(), yield* Scope.make()]
        const layer = Layer.provideMerge(Flow.toLayer(() => notes.step("work", Effect.never)), engine)
        const services = yield* Layer.buildWithScope(layer, scope)
        const caller = yield* Effect.forkChild(Effect.provideContext(Flow.execute(KEY), services))
        yield* notes.has("work")
        yield* Scope.close(scope, Exit.void)
        assert.isTrue(Exit.hasInterrupts(yield* Fiber.await(caller)))
      })
    )
  }
})

describe("an activity", () => {
  onBothEngines("counts its attempts, and repeats none in a replay", function* (notes) {
    const flaky = Activity.make({
      name: "flaky",
      success: Schema.String,
      error: Schema.String,
      execute: Effect.flatMap(
        Activity.CurrentAttempt,
        (n) => Effect.flatMap(notes.note(`attempt ${n}`), (line) => n < 3 ? Effect.fail(line) : Effect.succeed(line))
      )
    })
    yield* Layer.build(Flow.toLayer(() => Effect.tap(Activity.retry(flaky, { times: 5 }), durableSleep("nap"))))
    assert.strictEqual(yield* Flow.execute(KEY), "attempt 3")
    assert.deepStrictEqual(notes.lines, ["attempt 1", "attempt 2", "attempt 3"])
  })

  onBothEngines("is retried by a schedule of durable clocks", function* (notes) {
    const failing = notes.step("try", Effect.fail("no"))
    yield* Layer.build(
      Flow.toLayer(() => Activity.retry(failing, { times: 2, schedule: Schedule.spaced("2 minutes") }))
    )
    assert.deepStrictEqual([yield* Effect.flip(Flow.execute(KEY)), notes.count("try")], ["no", 3])
  })

  onBothEngines("can sleep on a durable clock", function* (notes) {
    yield* Layer.build(Flow.toLayer(() => notes.step("work", Effect.andThen(durableSleep("nap"), notes.note("woken")))))
    assert.strictEqual(yield* Flow.execute(KEY), "woken")
    assert.deepStrictEqual(notes.lines, ["work", "work", "woken"])
  })

  onBothEngines("finishes beside a branch that suspends", function* (notes) {
    const slow = notes.step("slow", Effect.delay(notes.note("finished"), 5000))
    yield* Layer.build(
      Flow.toLayer(() => Effect.as(Effect.all([durableSleep("nap"), slow], { concurrency: 2 }), "both"))
    )
    assert.deepStrictEqual([yield* Flow.execute(KEY), notes.lines], ["both", ["slow", "finished"]])
  })

  onBothEngines("runs beside hundreds of others and of clocks", function* (notes) {
    const branch = (n: number) => Effect.andThen(notes.step(`work ${n}`), durableSleep(`nap ${n}`))
    const all = Effect.forEach(Array.from({ length: 200 }, (_, n) => n), branch, { concurrency: "unbounded" })
    yield* Layer.build(Flow.toLayer(() => Effect.as(all, "all")))
    assert.deepStrictEqual([yield* Flow.execute(KEY), notes.lines.length], ["all", 200])
  })
})

describe("compensations", () => {
  const twoSteps = (notes: Notes) => Effect.andThen(notes.undoable("first"), notes.undoable("second"))
  const UNDONE = ["first", "second", "undo second", "undo first"]

  onBothEngines("run after a failure, the last first, and not at a suspension", function* (notes) {
    yield* Layer.build(Flow.toLayer(() => Effect.andThen(twoSteps(notes), DurableDeferred.await(Approval))))
    const id = yield* start
    yield* untilResult(Flow, id, "Suspended")
    assert.deepStrictEqual(notes.lines, ["first", "second"])
    const token = DurableDeferred.tokenFromExecutionId(Approval, { workflow: Flow, executionId: id })
    yield* DurableDeferred.fail(Approval, { token, error: "refused" })
    assert.deepStrictEqual([yield* Effect.flip(Flow.execute(KEY)), notes.lines], ["refused", UNDONE])
  })

  onBothEngines("run after an interrupt of a suspended execution", function* (notes) {
    yield* Layer.build(Flow.toLayer(() => Effect.andThen(twoSteps(notes), DurableDeferred.await(Approval))))
    const id = yield* start
    yield* untilResult(Flow, id, "Suspended")
    yield* Flow.interrupt(id)
    assert.isTrue(isInterrupted(yield* untilResult(Flow, id, "Complete")))
    assert.deepStrictEqual(notes.lines, UNDONE)
  })

  onBothEngines("wait for the activity that runs at an interrupt, and no other begins", function* (notes) {
    const door = yield* Latch.make()
    const slow = notes.step("slow", Effect.andThen(door.await, notes.note("finished")))
    yield* Layer.build(
      Flow.toLayer(() => Effect.all([notes.undoable("first"), slow]).pipe(Effect.andThen(notes.step("next"))))
    )
    const id = yield* start
    yield* notes.has("slow")
    yield* Flow.interrupt(id)
    yield* door.open
    assert.isTrue(isInterrupted(yield* untilResult(Flow, id, "Complete")))
    assert.deepStrictEqual(notes.lines, ["first", "slow", "finished", "undo first"])
  })

  onBothEngines("run after interruptUnsafe, which ends a running activity", function* (notes) {
    const hanging = notes.step("hang", Effect.onInterrupt(Effect.never, () => notes.note("cut")))
    yield* Layer.build(Flow.toLayer(() => Effect.andThen(notes.undoable("first"), hanging)))
    const id = yield* start
    yield* notes.has("hang")
    yield* (yield* WorkflowEngine.WorkflowEngine).interruptUnsafe(Flow, id)
    yield* notes.has("undo first")
    assert.deepStrictEqual(notes.lines, ["first", "hang", "cut", "undo first"])
  })
})

describe("finalizers", () => {
  onBothEngines("of a suspended run wait for the end, and follow those of the last run", function* (notes) {
    let runs = 0
    yield* Layer.build(Flow.toLayer(Effect.fnUntraced(function* () {
      const run = ++runs
      yield* Scope.addFinalizer(yield* Workflow.scope, notes.note(`closed ${run}`))
      return yield* DurableDeferred.await(Approval)
    })))
    const id = yield* start
    yield* untilResult(Flow, id, "Suspended")
    assert.deepStrictEqual(notes.lines, [])
    yield* approve(Flow, id)
    yield* untilResult(Flow, id, "Complete")
    assert.deepStrictEqual(notes.lines, ["closed 2", "closed 1"])
  })

  onBothEngines("of the workflow see an interrupt, and those of the body don't", function* (notes) {
    const noteIf = (line: string) =>
      Effect.flatMap(WorkflowEngine.WorkflowInstance, ({ interrupted }) => interrupted ? notes.note(line) : Effect.void)
    yield* Layer.build(
      Flow.toLayer(() =>
        Workflow.addFinalizer((exit) => Exit.isFailure(exit) ? Effect.asVoid(noteIf("workflow")) : Effect.void).pipe(
          Effect.andThen(DurableDeferred.await(Approval)),
          Effect.ensuring(noteIf("body"))
        )
      )
    )
    const id = yield* start
    yield* untilResult(Flow, id, "Suspended")
    yield* Flow.interrupt(id)
    yield* untilResult(Flow, id, "Complete")
    assert.deepStrictEqual(notes.lines, ["workflow"])
  })
})

describe("a failure", () => {
  onBothEngines("caused by `interruptUnsafe` survives a replay that could succeed", function* () {
    let runs = 0
    yield* Layer.build(Flow.toLayer(() => ++runs === 1 ? DurableDeferred.await(Approval) : Effect.succeed("replayed")))
    const id = yield* start
    yield* untilResult(Flow, id, "Suspended")
    yield* (yield* WorkflowEngine.WorkflowEngine).interruptUnsafe(Flow, id)
    assert.isTrue(isInterrupted(yield* untilResult(Flow, id, "Complete")))
  })

  onBothEngines("suspends with SuspendOnFailure, until a resume", function* (notes) {
    const Patient = Flow.annotate(Workflow.SuspendOnFailure, true)
    let isBroken = true
    const fragile = notes.step(
      "fragile",
      Effect.suspend(() => isBroken ? Effect.fail("broken") : Effect.succeed("mended"))
    )
    yield* Layer.build(Patient.toLayer(() => Effect.andThen(notes.undoable("first"), fragile)))
    const id = yield* Patient.execute(KEY, { discard: true })
    const { cause, failed } = yield* untilResult(Patient, id, "Suspended")
    assert.deepStrictEqual([failed, Cause.pretty(cause!).includes("broken")], [true, true])
    isBroken = false
    yield* Patient.resume(id)
    assert.deepStrictEqual([yield* Patient.execute(KEY), notes.lines], ["mended", ["first", "fragile", "fragile"]])
  })

  onBothEngines("caused by a defect that isn't JSON ends the execution", function* (notes) {
    const defect: Record<string, unknown> = { big: 1n }
    defect["self"] = defect
    yield* Layer.build(
      Flow.toLayer(() => Effect.andThen(notes.undoable("first"), notes.step("dies", Effect.die(defect))))
    )
    assert.isTrue(Exit.hasDies(yield* Effect.exit(Flow.execute(KEY))))
    assert.deepStrictEqual(notes.lines, ["first", "dies", "undo first"])
  })
})

describe("a child", () => {
  const awaiting = (notes: Notes) =>
    Child.toLayer(() => Effect.andThen(notes.undoable("child"), DurableDeferred.await(Approval)))

  onBothEngines("suspends its parent, and wakes it", function* (notes) {
    yield* Layer.build(
      Layer.merge(awaiting(notes), Flow.toLayer((key) => Effect.map(Child.execute(key), (is) => `child: ${is}`)))
    )
    const id = yield* start
    yield* untilResult(Flow, id, "Suspended")
    yield* approve(Child, yield* Child.executionId(KEY))
    assert.deepStrictEqual((yield* untilResult(Flow, id, "Complete")).exit, Exit.succeed("child: yes"))
  })

  onBothEngines("is interrupted with its parent, unless it is detached", function* (notes) {
    const detached = Child.execute({ key: "detached" }, { discard: true, detached: true })
    yield* Layer.build(
      Layer.merge(awaiting(notes), Flow.toLayer((key) => Effect.andThen(detached, Child.execute(key))))
    )
    const id = yield* start
    yield* untilResult(Flow, id, "Suspended")
    yield* Flow.interrupt(id)
    assert.isTrue(isInterrupted(yield* untilResult(Child, yield* Child.executionId(KEY), "Complete")))
    yield* approve(Child, yield* Child.executionId({ key: "detached" }))
    assert.deepStrictEqual([yield* Child.execute({ key: "detached" }), notes.count("undo child")], ["yes", 1])
  })

  onBothEngines("passes its error to a parent that has many other children", function* (notes) {
    const child = Child.toLayer(({ key }) =>
      Effect.andThen(durableSleep("nap"), notes.step(key, key === "7" ? Effect.fail("seven") : undefined))
    )
    const keys = Array.from({ length: 20 }, (_, n) => `${n}`)
    const all = Effect.forEach(keys, (key) => Effect.catch(Child.execute({ key }), Effect.succeed), { concurrency: 20 })
    yield* Layer.build(Layer.merge(child, Flow.toLayer(() => Effect.map(all, (results) => results.join()))))
    assert.deepStrictEqual([yield* Flow.execute(KEY), notes.lines.length], [keys.with(7, "seven").join(), 20])
  })
})
