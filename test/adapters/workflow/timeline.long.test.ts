// The timeline of an execution: durations, attempts, children, and values without their secrets.
import { assert, it } from "@effect/vitest"
import { Effect, Layer, Redacted, Schedule, Schema } from "effect"
import { Activity, DurableClock, DurableDeferred, DurableQueue, Workflow } from "effect/workflow"
import { KEY, Notes, untilResult, workflowOf } from "./support.ts"
import { timeline } from "./timelines.ts"
import { backends, Cluster } from "./world.ts"

const same = assert.deepStrictEqual
const [Flow, Child] = [workflowOf("Flow"), workflowOf("Child")]
const notes = new Notes()
const Card = Schema.Struct({ key: Schema.String, pin: Schema.Redacted(Schema.String) })
const cardOf = (key: string) => ({ key, pin: Redacted.make("hunter2") })
const shown = (key: string): string => JSON.stringify({ key, pin: "<redacted>" })

it.each(backends)(
  "a timeline has each step's duration and attempts, across a restart: %s",
  async (backend) => {
    const flaky = Effect.flatMap(
      Activity.CurrentAttempt,
      (n) => n < 3 ? Effect.fail(`busy ${n}`) : Effect.succeed("paid")
    )
    const program = Layer.merge(
      Child.toLayer(() => notes.step("Pack", Effect.delay(Effect.succeed("packed"), 4000))),
      Flow.toLayer(Effect.fnUntraced(function* (key) {
        yield* notes.undoable("Reserve")
        yield* Activity.retry(notes.step("Charge", Effect.delay(flaky, 2000)), { schedule: Schedule.spaced(1000) })
        yield* Child.execute(key)
        return yield* Effect.as(DurableClock.sleep({ name: "Wait", duration: "1 day" }), "done")
      }))
    )
    const cluster = await new Cluster(() => program, { backend }).form("a")
    const id = await cluster.get("a", Flow.execute(KEY, { discard: true }))
    const look = (afterMs: number, node = "a") => cluster.get(node, Effect.delay(timeline("Flow", id), afterMs))
    const current = async (afterMs: number) =>
      (await look(afterMs)).current.map(({ attempts, kind, outcome }) => `${kind} ${attempts} ${outcome}`)
    same(await current(4000), ["activity 2 running"])
    same(await current(6000), ["child 1 running"])
    same(await current(6000), ["clock 1 waiting"])
    await cluster.restart("b")
    await cluster.get("b", Effect.andThen(Flow.interrupt(id), untilResult(Flow, id, "Complete")))
    const { steps } = await look(0, "b")
    same(
      steps.map(({ attempts, endMs, isCompensation, name, outcome, startMs }) =>
        `${name.split("/")[0]} ${outcome} ${attempts} ${
          endMs && Math.round((endMs - startMs) / 1000)
        } ${isCompensation}`
      ),
      [
        "Reserve succeeded 1 0 false",
        "Charge succeeded 3 8 false",
        "Child succeeded 1 4 false",
        "Wait abandoned 1 undefined false",
        "undo Reserve succeeded 1 0 true"
      ]
    )
    same([steps[1]!.error?.text, steps[1]!.result?.text], ['"busy 2"', '"paid"'])
  }
)

it("a timeline shows the values of all kinds of steps without their secrets, and only on request", async () => {
  const typed = { payload: Card, success: Card, error: Card, idempotencyKey: ({ key }: typeof Card.Type) => key }
  const [Outer, Inner] = [Workflow.make("Outer", typed), Workflow.make("Inner", typed)]
  const Jobs = DurableQueue.make({ name: "Jobs", ...typed })
  const pause = DurableClock.sleep({ name: "Pause", duration: 1000, inMemoryThreshold: 1 })
  const program = Layer.mergeAll(
    Inner.toLayer((card) => Effect.as(card.key === "slow" ? pause : Effect.void, card)),
    DurableQueue.worker(Jobs, Effect.succeed),
    Outer.toLayer(Effect.fnUntraced(function* () {
      yield* Activity.make({ name: "Good", success: Card, execute: Effect.succeed(cardOf("good")) })
      yield* Effect.ignore(Activity.make({ name: "Bad", error: Card, execute: Effect.fail(cardOf("bad")) }))
      for (const key of ["quick", "slow"]) yield* Inner.execute(cardOf(key))
      yield* DurableQueue.process(Jobs, cardOf("job"))
      yield* DurableDeferred.into(Effect.succeed(cardOf("own")), DurableDeferred.make("Own", { success: Card }))
      yield* Effect.exit(Activity.make({ name: "Dead", execute: Effect.die(cardOf("dead")) }))
      return yield* Effect.fail(cardOf("end"))
    }))
  )
  const cluster = await new Cluster(() => program).form("a", "b")
  await cluster.get("a", Effect.exit(Outer.execute(cardOf("one"))))
  for (const node of ["a", "b"]) {
    const { error, payload, steps } = await cluster.get(node, timeline("Outer", "one"))
    const texts = [payload, ...steps.map((step) => step.result ?? step.error), error].map((value) => value?.text)
    same(texts, ["one", "good", "bad", "quick", "slow", "job", "own", "dead", "end"].map(shown))
  }
  assert.notInclude(JSON.stringify(await cluster.get("a", timeline("Outer", "one", { showsValues: false }))), "pin")
})

it("a timeline has the step at which an execution is stuck, on any page, until a resume", async () => {
  const Halting = Flow.annotate(Workflow.SuspendOnFailure, true)
  let isBroken = true
  const execute = Effect.suspend(() => isBroken ? Effect.fail(cardOf("").pin) : Effect.void)
  const program = Halting.toLayer(Effect.fnUntraced(function* () {
    for (let n = 0; n < 100; n++) yield* notes.step(`${n}`)
    yield* Effect.orDie(Activity.make({ name: "Ship", error: Card.fields.pin, execute }))
    return "x".repeat(5000)
  }))
  const cluster = await new Cluster(() => program).form("a")
  const id = await cluster.get(
    "a",
    Effect.tap(Flow.execute(KEY, { discard: true }), (id) => untilResult(Flow, id, "Suspended"))
  )
  await cluster.restart("b")
  const [first, second] = [
    await cluster.get("b", timeline("Flow", id)),
    await cluster.get("b", timeline("Flow", id, { from: 100 }))
  ]
  same([first.count, first.steps.length, first.current[0]?.name], [101, 100, "Ship"])
  same(second.steps.map(({ error, outcome }) => [outcome, error?.text]), [["failed", '"<redacted>"']])
  assert.notInclude(JSON.stringify([second, cluster.warnings]), "hunter2")
  isBroken = false
  await cluster.get("b", Effect.andThen(Flow.resume(id), untilResult(Flow, id, "Complete")))
  const { current, result } = await cluster.get("b", timeline("Flow", id))
  same([current, result!.isCut], [[], true])
  same((await cluster.get("b", timeline("Flow", id, { whole: result!.id }))).result!.text!.length, 5002)
})
